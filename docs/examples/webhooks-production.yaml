# A server that sends signed webhooks to customers. docs/guides/production.md explains it.
# It runs as it is in a folder on your machine. Change the five settings marked CHANGE before you install it.

listen: 127.0.0.1:8085                 # CHANGE to ":8085" to serve other machines
data_dir: ./data                       # CHANGE to /var/lib/sluice
project: webhooks

tls:
  cert: ./tls.crt
  key: ./tls.key
http:
  allowed_hosts: [sluice.example.com]  # CHANGE to the name by which clients reach this server

access:
  tokens: ./tokens
  bindings:
    # The application creates tasks in one queue.
    - role: sender
      members: [serviceAccount:app]
      resources: [projects/webhooks/locations/local/queues/hooks]
    # Your settings page changes a customer's URL, secret and limits.
    - role: keyAdmin
      members: [serviceAccount:settings]
      resources: [projects/webhooks/locations/local/queues/hooks]
    # Changing a URL needs this role as well.
    - role: roles/iam.serviceAccountUser
      members: [serviceAccount:settings]
      resources: [projects/webhooks]
    # Support finds and resends webhooks, but cannot delete or redirect them.
    - role: support
      members: [group:support]
      resources: [projects/webhooks]
    - role: operator
      members: [group:ops]
    - role: admin
      members: [group:admins]
    - role: monitor
      members: [serviceAccount:prometheus]

dispatch:
  signing_secrets: ./signing-secrets   # not part of any backup, so keep a copy
  public_only: true                    # customers' URLs cannot reach private addresses
  allow: ["127.0.0.1:9000"]            # CHANGE: remove this exception for the test receiver

queues:
  - name: hooks
    preset: webhooks
    no_retry: [410]                    # give up at once if the customer responds with 410 Gone
    user_agent: Shop-Webhooks/1
    tombstone_ttl: 9d                  # refuse a second task for the same event for this long

backup:
  to: ./backups                        # CHANGE to s3://BUCKET/sluice or gs://BUCKET/sluice
  interval: 1m
