# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Functions for the scripts of the container image.

readonly server=/usr/libexec/sluice

say() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }

refuse() {
  say "$@"
  exit 2
}

is_port() { [[ $1 =~ ^[0-9]{1,5}$ ]] && ((10#$1 <= 65535)); }

# is_true NAME VALUE   a switch as Go reads it
is_true() {
  case $2 in
    1 | t | T | true | True | TRUE) return 0 ;;
    '' | 0 | f | F | false | False | FALSE) return 1 ;;
  esac
  refuse "$1: \"$2\" is neither true nor false"
}

is_host_name() { [[ $1 != localhost && $1 != *:* && $1 =~ [^0-9.] ]]; }

# listen_address HOST PORT   prints a value for --listen. In Java and Go, 0.0.0.0 includes IPv6.
listen_address() {
  local host=${1#\[} addresses
  host=${host%\]}
  is_port "$2" || refuse "the port \"$2\" is not a number from 0 to 65535"
  if is_host_name "$host"; then # such as the container's own
    addresses=$(getent ahostsv4 "$host" || getent ahosts "$host") ||
      refuse "the host \"$host\" has no address; write 0.0.0.0 to listen on all addresses"
    host=${addresses%% *}
  fi
  case $host in
    0.0.0.0 | ::) host= ;;
    *:*) host=[$host] ;;
  esac
  echo "$host:$((10#$2))"
}

# add_listener ADDRESS   appends it to SLUICE_LISTEN, unless that has its port
add_listener() {
  if [[ $1 == *:0 || $SLUICE_LISTEN, != *:${1##*:},* ]]; then export SLUICE_LISTEN=$SLUICE_LISTEN,$1; fi
}

# issuer_port URL   fails unless it is http://HOST[:PORT]
issuer_port() {
  [[ $1 =~ ^http://([^]/:[]+|\[[^]/]+\])(:([0-9]+))?$ ]] && echo "${BASH_REMATCH[3]:-80}"
}

# run_emulator READY_MESSAGE   replaces this process with a server in memory on SLUICE_LISTEN
run_emulator() {
  unset SLUICE_DATA_DIR
  export SLUICE_READY_MESSAGE=${SLUICE_READY_MESSAGE:-$1} SLUICE_ALLOW_REMOTE_RESET=${SLUICE_ALLOW_REMOTE_RESET:-true}
  exec "$server" serve --in-memory --allow-plaintext-remote
}

# Prints HOST:PORT of the server in this container, or fails. The kernel's tables know it however it was configured,
# and need no writable file.
local_address() {
  local pid sockets='' found words
  for pid in $(pidof sluice); do sockets+=$(ls -l "/proc/$pid/fd" 2>/dev/null); done
  # State 0A is LISTEN. An address is HOST:PORT in hexadecimal; IPv4, the shorter one, is preferred.
  found=$({ echo "$sockets"; cat /proc/net/tcp /proc/net/tcp6 2>/dev/null; } | awk '
    $NF ~ /^socket:/ { is_ours[$NF] = 1 }
    $4 == "0A" && ("socket:[" $10 "]") in is_ours { print length($2), $2 }' | sort | head -n 1)
  [ -n "$found" ] || return 1
  found=${found#* }
  # The bytes of each word of four are in reverse order.
  words=$(sed -E 's/(..)(..)(..)(..)/\4\3\2\1/g' <<<"${found%:*}")
  case $words in
    00000000) printf 127.0.0.1 ;;
    ????????) printf %d.%d.%d.%d "0x${words:0:2}" "0x${words:2:2}" "0x${words:4:2}" "0x${words:6:2}" ;;
    *[1-9A-F]*) printf '[%s]' "$(sed -E 's/..../:&/g; s/^://' <<<"$words")" ;;
    *) printf '[::1]' ;;
  esac
  echo ":$((16#${found#*:}))"
}
