# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Checks under a memory limit that the kernel enforces. Each runs with `set -e`.

# small_container SUBSCRIPTIONS
small_container() {
  clear_docker
  start_receiver
  run_image --memory "256m" --cpus 0.8 --no-healthcheck --add-host outside:host-gateway -e SLUICE_QUEUES=mail \
    -e "SLUICE_TOPICS=orders:$(seq -s : -f sub%g "$1")" sluice
  read -r id SERVER_HOST < <(docker inspect -f '{{.Id}} {{.NetworkSettings.IPAddress}}' one)
  export SERVER_HOST TARGET=http://outside:9000/slow/5
  while cat "/sys/fs/cgroup/system.slice/docker-$id.scope/memory.stat"; do sleep 0.25; done >samples 2>&- &
}

has_survived() {
  awk '$1 ~ /^(anon|file|sock)$/ && $2 > peak[$1] { peak[$1] = $2 }
    END { for (kind in peak) printf "%s: %d MiB at most\n", kind, peak[kind] / 2^20 }' samples
  docker inspect -f '{{.State.Status}}, killed for memory: {{.State.OOMKilled}}' one | tee outcome
  grep -q running outcome
}

check_memory_with_slow_subscribers() {
  small_container 60
  python3 /share/client.py flood 2 8
  timeout 25 python3 /share/client.py stream 60 2>&- || true
  has_survived
}

check_memory_of_the_service() {
  clear_docker
  clear_service
  start_receiver
  systemctl set-property --runtime sluice "MemoryMax=256M"
  trap 'systemctl set-property --runtime sluice MemoryMax=infinity' EXIT
  start_service
  python3 /share/client.py flood 8 37
  grep -E '^(anon|file|sock) ' /sys/fs/cgroup/system.slice/sluice.service/memory.stat
  [ "$(property NRestarts)" = 0 ]
  sluice backup /var/lib/sluice-backups/large
  kill -KILL "$(property MainPID)"
  sleep 15
  is_listening
  [ "$(property NRestarts)" = 1 ]
}
