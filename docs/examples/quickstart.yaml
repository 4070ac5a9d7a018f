# The example that `make run` starts with. Every key is described in
# docs/reference/configuration.md. Send SIGHUP to apply changed queues.
listen: 127.0.0.1:8085
data_dir: sluice-data

log:
  level: info

# The full name of a queue is projects/demo/locations/local/queues/NAME.
project: demo

queues:
  # At most ten requests a second reach the target, three at the same time.
  - name: orders
    rate_limits:
      max_dispatches_per_second: 10
      max_concurrent_dispatches: 3
    retry_config:
      max_attempts: 5
      min_backoff: 1s
      max_backoff: 60s
      max_doublings: 4

  # Paused: tasks are accepted and kept, and sent once somebody resumes the queue.
  - name: nightly
    state: PAUSED

# The README's examples use these topics and subscriptions.
topics:
  - name: demo-signups
  - name: demo-payments
  - name: demo-failed

subscriptions:
  - name: demo-welcome
    topic: demo-signups

  # After five failed deliveries, a message moves to the topic demo-failed.
  - name: demo-billing
    topic: demo-payments
    enable_exactly_once_delivery: true
    dead_letter_policy:
      dead_letter_topic: demo-failed
      max_delivery_attempts: 5

  # Keeps the dead letters, so that you can list and redrive them.
  - name: demo-failed
    topic: demo-failed
