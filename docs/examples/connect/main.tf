# SPDX-License-Identifier: Apache-2.0
# A queue and a topic on a server of docs/guides/connect.md.

variable "server" {
  description = "The URL of the server."
  type        = string
}

variable "token" {
  description = "A token with the role operator; any text if access control is off."
  type        = string
  sensitive   = true
}

provider "google" {
  project                     = "local"
  access_token                = var.token
  universe_domain             = "sluice.invalid"
  cloud_tasks_custom_endpoint = "${var.server}/v2/"
  pubsub_custom_endpoint      = "${var.server}/v1/"
}

resource "google_cloud_tasks_queue" "reports" {
  name     = "reports"
  location = "local"
  rate_limits {
    max_dispatches_per_second = 5
  }
}

resource "google_pubsub_topic" "invoices" {
  name = "invoices"
}
