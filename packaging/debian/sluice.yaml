# The settings of the service; `sluice serve --help` describes them.
# `systemctl reload sluice` applies changed queues, topics and subscriptions, `restart` the rest.
listen: 127.0.0.1:8085
data_dir: /var/lib/sluice

# The group ssl-cert must be able to read these files.
# tls:
#   cert: /etc/sluice/tls.crt
#   key: /etc/sluice/tls.key

# queues:
#   - name: mail
#     rate_limits:
#       max_dispatches_per_second: 10
