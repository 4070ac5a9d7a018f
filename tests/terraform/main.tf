# SPDX-License-Identifier: Apache-2.0
# What terraform_test.py applies. The provider block is that of docs/operations/terraform.md.

variable "changed" {
  description = "Selects the second value of each setting that can change in place."
  type        = bool
}

data "google_project" "this" {}

locals {
  account      = "caller@shop.iam.gserviceaccount.com"
  pubsub_agent = "serviceAccount:service-${data.google_project.this.number}@gcp-sa-pubsub.iam.gserviceaccount.com"
  # The provider does not import labels, so the configuration that is imported has none.
  labels = var.changed ? {} : { team = "shop" }
}

# --- Queues ---

resource "google_cloud_tasks_queue" "plain" {
  name     = "plain"
  location = "europe-west1"
}

resource "google_cloud_tasks_queue" "limited" {
  name     = "limited"
  location = "europe-west1"
  rate_limits {
    max_dispatches_per_second = var.changed ? 54 : 2.5
    max_concurrent_dispatches = var.changed ? 30 : 3
  }
  retry_config {
    max_attempts       = var.changed ? -1 : 5
    max_retry_duration = var.changed ? "3600s" : "4s"
    min_backoff        = var.changed ? "0.500s" : "2s"
    max_backoff        = "30s"
    max_doublings      = 3
  }
  stackdriver_logging_config {
    sampling_ratio = var.changed ? 1 : 0.25
  }
}

resource "google_cloud_tasks_queue" "oidc" {
  name     = "oidc"
  location = "europe-west1"
  http_target {
    http_method = var.changed ? "PUT" : "POST"
    uri_override {
      scheme                    = "HTTPS"
      host                      = "worker.shop.invalid"
      port                      = 8443
      uri_override_enforce_mode = var.changed ? "ALWAYS" : "IF_NOT_EXISTS"
      path_override {
        path = "/work"
      }
      query_override {
        query_params = "from=queue"
      }
    }
    header_overrides {
      header {
        key   = "X-Shop"
        value = var.changed ? "2" : "1"
      }
    }
    header_overrides {
      header {
        key   = "Sluice-Flow-Control"
        value = var.changed ? "ordered" : "rate=5/s concurrency=2"
      }
    }
    oidc_token {
      service_account_email = local.account
      audience              = var.changed ? "worker" : null
    }
  }
}

resource "google_cloud_tasks_queue" "oauth" {
  name     = "oauth"
  location = "europe-west1"
  http_target {
    oauth_token {
      service_account_email = local.account
    }
  }
}

# --- Schemas and topics ---

resource "google_pubsub_schema" "avro" {
  name = "order"
  type = "AVRO"
  definition = jsonencode({
    type   = "record"
    name   = "Order"
    fields = concat([{ name = "id", type = "string", default = "" }], var.changed ? [{ name = "note", type = "string", default = "" }] : [])
  })
}

resource "google_pubsub_schema" "proto" {
  name       = "refund"
  type       = "PROTOCOL_BUFFER"
  definition = "syntax = \"proto3\";\nmessage Refund {\n  string id = 1;\n}\n"
}

resource "google_pubsub_topic" "orders" {
  name                       = "orders"
  labels                     = local.labels
  message_retention_duration = var.changed ? "172800s" : "86400s"
  message_storage_policy {
    allowed_persistence_regions = ["europe-west1"]
  }
  schema_settings {
    schema   = google_pubsub_schema.avro.id
    encoding = var.changed ? "BINARY" : "JSON"
  }
}

resource "google_pubsub_topic" "dead" {
  name = "dead"
}

resource "google_pubsub_topic" "ingested" {
  name = "ingested"
  ingestion_data_source_settings {
    cloud_storage {
      bucket     = "shop-incoming"
      match_glob = var.changed ? "**.csv" : "**.txt"
      text_format {
        delimiter = ";"
      }
    }
  }
}

# --- Subscriptions ---

resource "google_pubsub_subscription" "plain" {
  name  = "plain"
  topic = google_pubsub_topic.dead.id
}

resource "google_pubsub_subscription" "pulled" {
  name                         = "pulled"
  topic                        = google_pubsub_topic.orders.id
  labels                       = local.labels
  filter                       = "attributes.region = \"north\""
  enable_message_ordering      = true
  enable_exactly_once_delivery = var.changed
  retain_acked_messages        = !var.changed
  ack_deadline_seconds         = var.changed ? 60 : 20
  message_retention_duration   = var.changed ? "86400s" : "1200s"
  expiration_policy {
    ttl = var.changed ? "" : "300000s"
  }
  retry_policy {
    minimum_backoff = var.changed ? "0.5s" : "10s"
  }
  dead_letter_policy {
    dead_letter_topic     = google_pubsub_topic.dead.id
    max_delivery_attempts = var.changed ? 20 : 5
  }
}

resource "google_pubsub_subscription" "pushed" {
  name  = "pushed"
  topic = google_pubsub_topic.orders.id
  push_config {
    push_endpoint = "https://worker.shop.invalid/${var.changed ? "new" : "old"}"
  }
}

resource "google_pubsub_subscription" "signed" {
  name  = "signed"
  topic = google_pubsub_topic.orders.id
  push_config {
    push_endpoint = "https://worker.shop.invalid/"
    attributes    = { x-goog-version = "v1" }
    oidc_token {
      service_account_email = local.account
      audience              = var.changed ? "worker" : null
    }
    no_wrapper {
      write_metadata = var.changed
    }
  }
}

# Google's module for Pub/Sub produces such a version. The provider sends it only to a server that
# has returned the attribute.
resource "google_pubsub_subscription" "odd_version" {
  name  = "odd-version"
  topic = google_pubsub_topic.orders.id
  push_config {
    push_endpoint = "https://worker.shop.invalid/"
    attributes    = { x-goog-version = "other" }
  }
}

resource "google_pubsub_subscription" "push_then_pull" {
  name  = "push-then-pull"
  topic = google_pubsub_topic.orders.id
  dynamic "push_config" {
    for_each = var.changed ? [] : ["https://worker.shop.invalid/"]
    content {
      push_endpoint = push_config.value
    }
  }
}

resource "google_pubsub_subscription" "bigquery" {
  name  = "bigquery"
  topic = google_pubsub_topic.orders.id
  bigquery_config {
    table            = "shop.sales.orders"
    use_topic_schema = true
    write_metadata   = var.changed
  }
}

resource "google_pubsub_subscription" "storage" {
  name  = "storage"
  topic = google_pubsub_topic.orders.id
  cloud_storage_config {
    bucket          = "shop-archive"
    filename_prefix = var.changed ? "new-" : "old-"
    max_bytes       = 1000000
    avro_config {
      write_metadata = true
    }
  }
}

# --- Policies ---

resource "google_cloud_tasks_queue_iam_member" "enqueuer" {
  name   = google_cloud_tasks_queue.plain.id
  role   = "roles/cloudtasks.enqueuer"
  member = "serviceAccount:${local.account}"
}

resource "google_cloud_tasks_queue_iam_binding" "viewers" {
  name    = google_cloud_tasks_queue.limited.id
  role    = "roles/cloudtasks.viewer"
  members = var.changed ? ["user:zoe@shop.example", "group:all@shop.example"] : ["user:zoe@shop.example"]
}

resource "google_pubsub_topic_iam_member" "forwarder" {
  topic  = google_pubsub_topic.dead.id
  role   = "roles/pubsub.publisher"
  member = local.pubsub_agent
}

resource "google_pubsub_subscription_iam_member" "forwarder" {
  subscription = google_pubsub_subscription.pulled.id
  role         = "roles/pubsub.subscriber"
  member       = local.pubsub_agent
}

resource "google_pubsub_schema_iam_member" "viewer" {
  schema = google_pubsub_schema.proto.id
  role   = "roles/pubsub.viewer"
  member = "domain:shop.example"
}

data "google_iam_policy" "orders" {
  binding {
    role    = "roles/pubsub.viewer"
    members = ["user:zoe@shop.example", "user:ann@shop.example"]
  }
  binding {
    role    = var.changed ? "roles/pubsub.editor" : "roles/pubsub.publisher"
    members = ["serviceAccount:${local.account}"]
  }
}

resource "google_pubsub_topic_iam_policy" "orders" {
  topic       = google_pubsub_topic.orders.id
  policy_data = data.google_iam_policy.orders.policy_data
}

# --- Jobs ---

resource "google_cloud_scheduler_job" "request" {
  name             = "request"
  region           = "europe-west1"
  schedule         = var.changed ? "every monday 09:00" : "30 3 * * *"
  time_zone        = "Europe/Berlin"
  attempt_deadline = "320s"
  retry_config {
    retry_count = 2
  }
  http_target {
    http_method = "POST"
    uri         = "https://shop.test/nightly"
    body        = base64encode("{}")
    headers     = { X-Team = "shop" }
    oidc_token {
      service_account_email = local.account
    }
  }
}

resource "google_cloud_scheduler_job" "message" {
  name     = "message"
  region   = "europe-west1"
  schedule = "0 4 * * *"
  paused   = var.changed
  pubsub_target {
    topic_name = google_pubsub_topic.dead.id
    attributes = { kind = "tick" }
  }
}

resource "google_cloud_scheduler_job" "app_engine" {
  name     = "app-engine"
  region   = "europe-west1"
  schedule = "every 12 hours"
  app_engine_http_target {
    http_method  = "GET"
    relative_uri = var.changed ? "/clean" : "/tidy"
    app_engine_routing {
      service = "worker"
    }
  }
}
