# Builds the manual as a web site. `make manual` writes it to build/manual; any warning fails the build.
site_name: Sluice
site_dir: build/manual
strict: true
use_directory_urls: false # so that the site also works from a folder
theme:
  name: readthedocs
  highlightjs: false # it would be loaded from another site
plugins:
  - search
hooks:
  - tools/mkdocs_links.py
markdown_extensions:
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # the same anchors as on GitHub
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
# The navigation has only what users need. The pages for developers are built too, and internals/README.md lists them.
not_in_nav: |
  /adr/
  /format/
  /internals/
  /dependencies.md
  /glossary.md
  /releasing.md
nav:
  - Start:
      - Overview: README.md
      - concepts.md
      - guides/connect.md
      - guides/testing.md
  - Tasks and jobs:
      - guides/webhooks.md
      - guides/delayed-tasks.md
      - guides/sending-again.md
      - reference/jobs.md
      - guides/customer-webhooks.md
      - reference/keys.md
      - reference/signatures.md
      - clients/sink.md
      - guides/sink.md
      - guides/call-an-api.md
  - Messages:
      - guides/reliable-messaging.md
      - guides/pushes.md
      - guides/worker.md
      - clients/consumer.md
  - Running a server:
      - guides/production.md
      - repository/SECURITY.md
      - operations/packages.md
      - operations/README.md
      - operations/console.md
      - operations/backups.md
      - guides/erase-a-person.md
      - operations/troubleshooting.md
      - operations/upgrading.md
      - repository/CHANGELOG.md
      - operations/upgrade-steps.md
  - Reference:
      - reference/configuration.md
      - reference/server-options.md
      - reference/sink-options.md
      - reference/limits.md
      - reference/cli.md
      - reference/history.md
      - reference/results.md
      - operations/deliveries.md
      - reference/access.md
      - reference/permissions.md
      - reference/metrics.md
      - reference/server-metrics.md
      - reference/log-events.md
      - operations/audit.md
      - reference/admin-api.md
      - reference/admin-calls.md
      - reference/rest.md
      - reference/differences-tasks.md
      - reference/fields-tasks.md
      - reference/errors.md
      - reference/pubsub.md
      - reference/fields-pubsub.md
      - examples/pubsub/README.md
  - Migration and special tests:
      - guides/migrate.md
      - reference/jobs-from-google.md
      - operations/terraform.md
      - guides/virtual-time.md
      - operations/emulator-images.md
  - Repairs:
      - guides/bad-deploy.md
      - guides/move-tasks.md
      - operations/failing-tasks.md
      - operations/damage.md
      - operations/sink-recovery.md
  - Special sources and workers:
      - guides/filter-and-replay.md
      - guides/outbox.md
      - clients/outbox.md
      - clients/sink-streams.md
      - clients/flink.md
      - clients/workqueue.md
      - clients/workqueue-grpc.md
      - clients/processes.md
      - guides/cpp.md
      - C++ libraries: repository/lib/README.md
  - Larger installations:
      - operations/kubernetes.md
      - operations/proxy.md
      - operations/buckets.md
      - operations/disposable-disk.md
      - operations/cluster.md
      - operations/cluster-changes.md
      - reference/postgresql.md
      - reference/kafka.md
      - operations/capacity.md
      - operations/performance.md
      - operations/shards.md
