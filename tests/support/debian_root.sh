# SPDX-License-Identifier: Apache-2.0
#
# New roots of Debian, for scripts that source this file. They need root and debootstrap.

can_make_roots() { [ "$(id -u)" -eq 0 ] && command -v debootstrap >/dev/null; }

# inside ROOT COMMAND...   its mounts and processes end with it
# If `compiler_cache` names a folder, that folder appears inside as /var/cache/ccache.
inside() {
  local certificates=/etc/ssl/certs/ca-certificates.crt
  # Not chroot: inside one, tests could not create user namespaces.
  unshare --pid --fork --kill-child --mount sh -ec '
    mount --rbind "$0" "$0"
    mount --rbind /dev "$0/dev"
    mount --rbind /sys "$0/sys"
    mount -t proc proc "$0/proc"
    if [ -n "$1" ]; then mount --mkdir --bind "$1" "$0/var/cache/ccache"; fi
    shift
    cd "$0"
    pivot_root . mnt
    umount --lazy /mnt
    exec "$@"' "$1" "${compiler_cache:-}" \
    env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root PIP_CERT=$certificates NODE_EXTRA_CA_CERTS=$certificates \
    SSL_CERT_FILE=$certificates "${@:2}"
}

# add_micromamba ROOT   Debian's compilers are too old, so tools/bootstrap needs it to install newer ones
add_micromamba() { cp --dereference "$(command -v micromamba)" "$1/usr/local/bin"; }

# make_bare_root RELEASE ROOT REPOSITORY   adds only git, make, certificates, and the repository as /origin.git
make_bare_root() {
  local file
  debootstrap --variant=minbase --include=git,make,ca-certificates "$1" "$2"
  # Like an installed system and the official image, the root gets Debian's updates. Like the image, it starts no services.
  sed -i -E 'p; s/ ([a-z]+) main$/ \1-updates main/p; s/ ([a-z]+)-updates/-security \1-security/' "$2/etc/apt/sources.list"
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$2/usr/sbin/policy-rc.d"
  echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/no-sync"
  # How this machine reaches the packages.
  { grep -lE '^ *Acquire' /etc/apt/apt.conf.d/* || true; } | xargs -r cp -t "$2/etc/apt/apt.conf.d/"
  for file in /etc/hosts /etc/pip.conf /usr/local/share/ca-certificates; do
    if [ -e $file ]; then cp --recursive --dereference --parents $file "$2"; fi
  done
  inside "$2" update-ca-certificates
  git clone --quiet --bare --no-hardlinks --dissociate "$3" "$2/origin.git"
}
