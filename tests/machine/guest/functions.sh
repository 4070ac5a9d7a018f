# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Every script in the guest begins with this.
export HOME=~ DEBIAN_FRONTEND=noninteractive SYSTEMD_PAGER='' NO_GCE_CHECK=true AWS_EC2_METADATA_DISABLED=true
cd || exit

# within SECONDS COMMAND...   repeats the command until it succeeds
within() {
  local end=$((SECONDS + $1))
  until "${@:2}" >/dev/null 2>&1; do ((SECONDS < end)) || return 1; sleep 1; done
}
is_listening() { (: <"/dev/tcp/127.0.0.1/${1:-8085}") 2>/dev/null; }
ready() { within "${1:-90}" is_listening; }
# Like ready, but fails as soon as systemd has stopped restarting the service.
service_ready() { within 120 eval 'is_listening || systemctl is-failed sluice' && is_listening; }
container_ready() { within "${1:-120}" curl -sf http://127.0.0.1:8085/readyz; }
service_log() { journalctl -u sluice -o cat -n "${1:-8}"; }
start_receiver() { is_listening 9000 || { setsid python3 /share/client.py receive >received 2>&1 & within 30 is_listening 9000; }; }

fails() { ! "$@"; } # unlike a bare `!`, this ends a script with `set -e`

for part in service upgrade image memory; do
  # shellcheck source=/dev/null
  . "/share/$part.sh"
done
