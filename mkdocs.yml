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
  - Guides:
      - guides/delayed-tasks.md
      - guides/webhooks.md
      - guides/call-an-api.md
      - guides/customer-webhooks.md
      - guides/webhooks-in-production.md
      - guides/sending-again.md
      - guides/reliable-messaging.md
      - guides/pushes.md
      - guides/worker.md
      - guides/sink.md
      - guides/outbox.md
      - guides/connect.md
      - guides/testing.md
      - guides/migrate.md
      - guides/move-tasks.md
      - guides/production.md
      - guides/erase-a-person.md
  - Operations:
      - operations/README.md
      - operations/troubleshooting.md
      - operations/upgrading.md
      - repository/CHANGELOG.md
      - repository/SECURITY.md
      - operations/packages.md
      - operations/backups.md
      - operations/console.md
      - operations/deliveries.md
      - operations/sink-recovery.md
      - operations/proxy.md
      - operations/terraform.md
      - operations/cluster.md
      - operations/shards.md
      - operations/kubernetes.md
      - operations/capacity.md
      - operations/performance.md
  - Reference:
      - reference/configuration.md
      - reference/limits.md
      - reference/cli.md
      - reference/keys.md
      - reference/signatures.md
      - reference/results.md
      - reference/history.md
      - reference/erasure.md
      - reference/jobs.md
      - reference/access.md
      - reference/admin-api.md
      - reference/rest.md
      - reference/metrics.md
      - reference/log-events.md
      - reference/errors.md
      - reference/differences-tasks.md
      - reference/fields-tasks.md
      - reference/pubsub.md
      - reference/fields-pubsub.md
      - reference/postgresql.md
      - reference/kafka.md
      - examples/pubsub/README.md
      - Clients:
          - clients/sink.md
          - clients/outbox.md
          - clients/flink.md
          - clients/consumer.md
          - clients/workqueue.md
          - C++ libraries: repository/lib/README.md
