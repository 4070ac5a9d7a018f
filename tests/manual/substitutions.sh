# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Replaces what would build the server or download something, in the shell that runs a page. manual_test.py sets the
# variables MANUAL_*. All other commands run as written.

export PATH="$MANUAL_TOFU/bin:$PATH"
export CMAKE_BUILD_PARALLEL_LEVEL=1

# Clients must not look for Google's metadata server or for updates.
export NO_GCE_CHECK=true METADATA_SERVER_DETECTION=none CLOUDSDK_CORE_CHECK_GCE_METADATA=false \
  CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK=true CLOUDSDK_CORE_DISABLE_USAGE_REPORTING=true \
  CHECKPOINT_DISABLE=1 npm_config_update_notifier=false

make() {
  if [ "$1" = -C ] && [ "$2" = "$MANUAL_CLONE" ]; then shift 2; else [ "$PWD" = "$MANUAL_CLONE" ]; fi
  grep -q "^$1:" "$MANUAL_CLONE/Makefile"
  case $1 in
    server | test) ;; # the first is done, and the second runs this test
    run) command make -C "$MANUAL_CLONE" --assume-old=server "$@" ;;
    flink-example)
      "$MANUAL_SOURCE/flink/run" example ${2:+"${2#ARGS=}"} --build "$MANUAL_BUILD" --repository "$MANUAL_DEPS/flink/repository"
      ;;
    *) echo "substitutions.sh has no rule for make $1" && return 1 ;;
  esac
}

# The libraries are those of the build under test.
cmake() {
  case "$1 $2" in
    "--build $MANUAL_CLONE/build") ;;
    "--install $MANUAL_CLONE/build") command cmake --install "$MANUAL_BUILD" "${@:3}" ;;
    *) command cmake "$@" ;;
  esac
}

# A new environment gets the packages of .deps/venv from its first `pip install`.
python3() {
  if [ "${1:-} ${2:-}" = "-m venv" ]; then
    "$MANUAL_PYTHON" "$@" --without-pip
  elif [ "$BASHPID" != $$ ]; then
    exec python3 "$@" # so that $! is the program
  else
    command python3 "$@"
  fi
}

pip() {
  local site=("${VIRTUAL_ENV:?}"/lib/*/site-packages) installed=("$MANUAL_DEPS"/venv/lib/*/site-packages)
  echo "${installed[0]}" >"${site[0]}/deps.pth"
  [ -e "$VIRTUAL_ENV/bin/pytest" ] || sed "1s,.*,#!$VIRTUAL_ENV/bin/python," "$MANUAL_DEPS/venv/bin/pytest" |
    install /dev/stdin "$VIRTUAL_ENV/bin/pytest"
  if [ "$*" = "install $MANUAL_CLONE" ]; then # the temporary clone has no sources, and its server is a script
    [ "$SLUICE_BINARY" = "$MANUAL_CLONE/build/sluice" ]
    local -x SLUICE_BINARY=$MANUAL_SERVER
    set -- install --no-build-isolation "$MANUAL_SOURCE"
  fi
  "$VIRTUAL_ENV/bin/python" -m pip "$@" --no-index --quiet --disable-pip-version-check
}

# Packages of the registry become links into .deps.
npm() {
  local package folder
  if [[ $1 != install || $* == *"$MANUAL_CLONE"* ]]; then
    npm_config_offline=true command npm "$@"
    return
  fi
  for package in "${@:2}"; do
    folder=$MANUAL_DEPS/npm/node_modules/$package
    [ -d "$folder" ] || folder=$MANUAL_DEPS/node/node_modules/$package
    mkdir -p "$(dirname "node_modules/$package")"
    ln -s "$(realpath -e "$folder")" "node_modules/$package"
  done
}

# The modules, and the flags for their compiled form, are those of tests/conformance/go.
export GOMODCACHE=$MANUAL_DEPS/go/cache GOCACHE=$MANUAL_DEPS/go/build GOPROXY=off GOTOOLCHAIN=local GOWORK=off
go() {
  case "$1 ${2:-}" in
    "mod tidy") cp "$MANUAL_SOURCE"/tests/conformance/go/go.{mod,sum} . ;;
    run\ *) command go run "-gcflags=all=-l -dwarf=false" -ldflags=-w "${@:2}" ;;
    *) command go "$@" ;;
  esac
}

# Each dependency of pom.xml must be among the jars of tests/conformance/java, in the same version.
mvn() {
  local jar
  [ "$*" = "-q dependency:copy-dependencies" ]
  sed -n '/<dependencies>/,$s,.*<\(artifactId\|version\)>\(.*\)</.*,\2,p' pom.xml | paste -d- - - |
    while read -r jar; do ls "$MANUAL_DEPS/java/lib/$jar.jar"; done
  mkdir target
  ln -s "$MANUAL_DEPS/java/lib" target/dependency
}

# conda-forge installs the provider under the name of Terraform's registry.
tofu() {
  if [ "$1" = init ]; then
    mkdir "$HOME/plugins"
    cp -rs "$MANUAL_TOFU/plugins/registry.terraform.io" "$HOME/plugins/registry.opentofu.org"
    set -- "$@" "-plugin-dir=$HOME/plugins"
  fi
  command tofu "$@"
}
