# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Checks of the Debian package. Each runs with `set -e`.

property() { systemctl show sluice --value -p "$1"; }
start_service() { systemctl reset-failed; systemctl restart sluice; service_ready || { service_log; false; }; }
is_protected() {
  [ "$(property ProtectSystem)" = strict ]
  [ "$(property PrivateTmp,NoNewPrivileges,RestrictSUIDSGID,RemoveIPC,ProtectHome | sort -u)" = yes ]
  fails sudo -u user ls /var/lib/sluice/
}
has_queue() { curl -sf "http://127.0.0.1:8085/v2/projects/local/locations/local/queues/$1" >/dev/null; }

# Leaves the package installed and stopped, without data.
clear_service() {
  [ -e /usr/bin/sluice ] || dpkg -i /share/sluice.deb >/dev/null
  systemctl stop sluice
  rm -rf /var/lib/{,private/}sluice{,-backups}
  printf '%s\n' 'data_dir: /var/lib/sluice' 'queues: [{name: mail}]' 'topics: [{name: orders}]' \
    'subscriptions: [{name: worker, topic: orders, ackDeadlineSeconds: 600}]' >/etc/sluice/sluice.yaml
}

# Puts the service's data on a new file system, also after a boot
readonly DISK=/srv/disk
use_second_disk() {
  clear_service
  if mountpoint -q $DISK; then umount $DISK; fi
  if ! grep -q $DISK /etc/fstab; then
    cp -af /dev/vdb /disk # without udev, systemd would wait forever for a device in /dev
    echo "/disk $DISK auto defaults" >>/etc/fstab
  fi
  mkdir -p $DISK /etc/systemd/system/sluice.service.d
  printf '[Service]\nReadWritePaths=%s\n' $DISK >/etc/systemd/system/sluice.service.d/disk.conf
  systemctl enable -q sluice # also reloads the units
  sed -i "s,/var/lib,$DISK," /etc/sluice/sluice.yaml
  wipefs -qa /disk
  mkfs.ext4 -q /disk
  mount $DISK
  chmod 777 $DISK
}

check_service_works() {
  dpkg -i /share/sluice.deb
  service_ready
  systemctl is-enabled sluice
  [ "$(ps -o user= "$(property MainPID)")" = sluice ]
  is_protected
  echo 'queues: [{name: reloaded}]' >>/etc/sluice/sluice.yaml
  systemctl reload sluice
  within 10 has_queue reloaded
  start_receiver
  sudo -u user sluice tasks create reloaded http://localhost:9000/slow/7
  within 10 grep /slow/7 received
  start_service # waits for the attempt
  sluice tasks history reloaded | grep -i completed
  kill -KILL "$(property MainPID)"
  sleep 1
  service_ready
  [ "$(grep -c /slow/7 received)" = 1 ]
}

check_service_stays_down_for_codes_2_and_4() {
  clear_service
  start_service
  systemctl stop sluice
  dd if=/dev/urandom of="$(printf '%s\n' /var/lib/sluice/log/*.log | head -1)" count=64 conv=notrunc status=none
  systemctl start sluice || true
  within 20 systemctl is-failed sluice
  [ "$(property ExecMainStatus) $(property NRestarts)" = '4 0' ]
  echo 'lisen: x' >>/etc/sluice/sluice.yaml
  systemctl start sluice || true
  within 20 systemctl is-failed sluice
  [ "$(property ExecMainStatus) $(property NRestarts)" = '2 0' ]
}

# Leaves the service stopped, with an empty data directory, and a backup that has the queue `before`.
lose_the_data() {
  clear_service
  start_service
  sluice queues create before
  sluice backup /var/lib/sluice-backups/monday
  systemctl stop sluice
  rm -r /var/lib/sluice/*
}

check_service_starts_after_cp() {
  lose_the_data
  cp -a /var/lib/sluice-backups/monday/. /var/lib/sluice/
  start_service
  has_queue before
}

check_service_starts_after_restore() {
  lose_the_data
  sudo -u sluice sluice restore /var/lib/sluice-backups/monday /var/lib/sluice
  start_service
  has_queue before
}

# Needs a running service whose backup `monday` has the queue `before`.
restore_as_printed() {
  sluice queues create after
  sed s/monday/mnoday/ /share/restore-recipe | fails sh
  has_queue after
  sh /share/restore-recipe
  service_ready
  has_queue before
  fails has_queue after
  ls /var/lib/sluice/old-*/store/CURRENT
}

check_service_starts_and_is_restored_on_a_disk_of_its_own() {
  clear_service
  truncate -s 600M own.img
  mkfs.ext4 -qF own.img
  mount --mkdir own.img /var/lib/sluice
  trap 'systemctl stop sluice; umount /var/lib/sluice' EXIT
  start_service
  sluice queues create before
  sluice backup /var/lib/sluice-backups/monday
  restore_as_printed
}

check_service_survives_an_early_reload() {
  clear_service
  systemctl reset-failed
  systemctl start sluice
  systemctl reload sluice
  ready 20
}

check_service_reports_an_invalid_file_but_still_gets_the_signal() {
  clear_service
  start_service
  echo 'lisen: x' >>/etc/sluice/sluice.yaml
  fails systemctl reload sluice
  within 10 eval 'service_log | grep reload_refused'
  has_queue mail
}

check_service_waits_for_a_late_address() {
  clear_service
  printf '%s\n' 'listen: [127.0.0.1:8085, 192.0.2.1:8085]' 'allow_plaintext_remote: true' >>/etc/sluice/sluice.yaml
  systemctl start sluice
  within 60 eval 'property NRestarts | grep -v "^[0-5]$"'
  ip address add 192.0.2.1/32 dev lo
  within 20 has_queue mail
}

check_service_returns_after_a_full_disk() {
  use_second_disk
  start_service
  python3 /share/client.py write full 2>&- | head -20 | sed s/confirmed/found/ >confirmed
  fallocate -l 2G $DISK/filler 2>&- || true # another program takes all the space
  sleep 45 # until the server next writes to its store
  if is_listening; then echo 'restarting the service'; systemctl restart --no-block sluice; sleep 12; fi
  service_log 12
  rm $DISK/filler
  ready 40
  python3 /share/client.py read >found
  [ "$(grep -cxFf found confirmed)" = 20 ]
}
