# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Checks of an upgrade from the package of 0.6.0, whose service has a dynamic user. Each runs with `set -e`.

install_package() {
  dpkg --force-confold -i "/share/$1.deb"
  service_ready || { service_log; false; }
}

forget_installation() {
  dpkg --purge sluice >/dev/null 2>&1
  umount -q /var/lib/private/sluice /var/lib/private || true
  userdel sluice 2>/dev/null || true
  rm -rf /var/lib/{,private/}sluice{,-backups} /etc/systemd/system/sluice.service{,.d}
}
begin_without_package() { forget_installation; trap forget_installation EXIT; }

add_work() {
  sluice queues create before
  sluice tasks create before http://127.0.0.1:9000/ --id waiting --delay 24h
  sluice backup /var/lib/sluice-backups/monday
}
has_work() {
  has_queue before/tasks/waiting
  sluice restore --verify /var/lib/sluice-backups/monday
}

check_upgrade_and_the_way_back_keep_the_work_before_and_after_the_switch() {
  begin_without_package
  install_package old
  add_work
  getent passwd sluice # libnss-systemd finds the dynamic user
  install_package new | grep 'To switch'
  has_work
  is_protected
  restore_as_printed
  for package in old new; do install_package $package; has_work; done
  sh /share/switch-recipe
  fails sh /share/switch-recipe
  service_ready
  has_work
  dpkg --purge sluice
  grep ^sluice: /etc/passwd
  install_package new
  [ "$(property DynamicUser)" = no ]
  for package in old new; do install_package $package; has_work; done
}

check_upgrade_keeps_a_disk_at_or_below_the_private_folder() {
  for place in /var/lib/private /var/lib/private/sluice; do
    begin_without_package
    install -d -m 700 /var/lib/private
    mount --mkdir -t tmpfs -o mode=700 tmpfs $place
    install_package old
    add_work
    if [ $place = /var/lib/private ]; then dpkg --purge sluice; fi # so that only the data tells of the old version
    install_package new
    has_work
    # Half a switch must not let the service start empty.
    systemctl stop sluice
    useradd --system sluice
    systemctl revert sluice
    fails systemctl start sluice
    [ -L /var/lib/sluice ]
  done
}

check_upgrade_keeps_access_to_data_elsewhere() {
  begin_without_package
  install_package old
  use_second_disk
  start_service
  add_work
  install_package new
  has_work
  sluice queues create after
}

check_upgrade_leaves_an_operators_own_unit_alone() {
  begin_without_package
  dpkg --unpack /share/old.deb
  sed s/DynamicUser=yes/User=user/ /usr/lib/systemd/system/sluice.service >/etc/systemd/system/sluice.service
  dpkg --configure sluice
  service_ready
  add_work
  install_package new
  has_work
  [ "$(property User) $(property DynamicUser)" = 'user no' ]
}
