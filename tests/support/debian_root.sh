# SPDX-License-Identifier: Apache-2.0
#
# New roots of Debian, for scripts that source this file. They need root and debootstrap.

can_make_roots() { [ "$(id -u)" -eq 0 ] && command -v debootstrap >/dev/null; }

# inside ROOT COMMAND...   its mounts and processes end with it
inside() {
  local certificates=/etc/ssl/certs/ca-certificates.crt
  # Not chroot: inside one, tests could not create user namespaces.
  unshare --pid --fork --kill-child --mount sh -ec '
    mount --rbind "$0" "$0"
    mount --rbind /dev "$0/dev"
    mount --rbind /sys "$0/sys"
    mount -t proc proc "$0/proc"
    cd "$0"
    pivot_root . mnt
    umount --lazy /mnt
    exec "$@"' "$1" \
    env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root PIP_CERT=$certificates NODE_EXTRA_CA_CERTS=$certificates \
    "${@:2}"
}

# make_bare_root RELEASE ROOT REPOSITORY   adds only git, make, certificates, and the repository as /origin.git
make_bare_root() {
  local file
  debootstrap --variant=minbase --include=git,make,ca-certificates "$1" "$2"
  # How this machine reaches the packages.
  { grep -lE '^ *Acquire' /etc/apt/apt.conf.d/* || true; } | xargs -r cp -t "$2/etc/apt/apt.conf.d/"
  for file in /etc/hosts /etc/pip.conf /usr/local/share/ca-certificates; do
    if [ -e $file ]; then cp --recursive --dereference --parents $file "$2"; fi
  done
  inside "$2" update-ca-certificates
  git clone --quiet --bare --no-hardlinks "$3" "$2/origin.git"
}
