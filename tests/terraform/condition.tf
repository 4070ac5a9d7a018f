# SPDX-License-Identifier: Apache-2.0
# A binding with a condition, which Google and strict mode refuse.

resource "google_pubsub_topic" "orders" {
  name = "orders"
}

resource "google_pubsub_topic_iam_member" "temporary" {
  topic  = google_pubsub_topic.orders.id
  role   = "roles/pubsub.publisher"
  member = "user:ann@shop.example"
  condition {
    title      = "until 2040"
    expression = "request.time < timestamp('2040-01-01T00:00:00Z')"
  }
}
