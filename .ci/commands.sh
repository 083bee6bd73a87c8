# shellcheck shell=bash
# The commands of the suites, and their preparations. Sourced by .ci/run.

. .ci/steps.sh
. .ci/machine.sh
. .ci/missing-prerequisites.sh

# A real S3 server from conda-forge, because Debian has none. Later versions no longer need Content-MD5.
TEST_S3_SERVER='minio-server=2024.12.18.13.15.44'
ZSTD_BINARY=packages/zstd/node_modules/zstd-napi/build/Release/binding.node
INSTALL="node --input-type=module --eval \
  \"import { ensureInstalled } from './scripts/lib/workspace.mjs'; await ensureInstalled({ nativeZstd: false });\""
checkout=$machines/new/home/user/pact-journal

# A partial run has a cache, and a commit with the uncommitted changes. The whole run has neither.
cache=
working_commit=

begin_partial_run() {
  cache=${XDG_CACHE_HOME:-$HOME/.cache}/pact-journal/ci
  mkdir -p "$cache" || return
  [ -n "$(git status --porcelain)" ] || return 0
  local -x GIT_INDEX_FILE=$results/index
  git read-tree HEAD && git add --all &&
    working_commit=$(git -c user.name=CI -c user.email=ci@localhost commit-tree -p HEAD \
      -m 'ci: test the uncommitted changes' "$(git write-tree)")
}

# cached KEY PATH COMMAND... copies PATH from the cache, or else lets the command create it.
cached() {
  local kept=$cache/$1 path=$2
  shift 2
  if [ -n "$cache" ] && [ -e "$kept" ]; then
    echo "using $kept"
    mkdir -p "${path%/*}" && cp -aT "$kept" "$path"
  else
    "$@" || return
    if [ -n "$cache" ] && [ -n "$(ls -A "$path" 2>/dev/null)" ]; then
      cp -aT "$path" "$kept.$$" && { mv -T "$kept.$$" "$kept" || rm -rf "$kept.$$"; }
    fi
  fi
}

key_of() { cat /etc/os-release "$@" | sha256sum | cut -c 1-16; }
zstd_key() { grep '^  zstd-napi@' pnpm-lock.yaml | key_of - scripts/build-native.mjs; }

host_programs() {
  local packages
  mapfile -t packages < <(wanted host | if command -v go >/dev/null; then grep -vx golang-go; else cat; fi)
  if uses debian || uses user; then packages+=(debian-archive-keyring debootstrap systemd-container); fi
  [ "${#packages[@]}" != 0 ] || return 0
  apt-get update -qq && apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
}

host_dependencies() { eval "$INSTALL"; }

# To save time, the whole run lints only the files that have changed since the newest release.
verify_checkout() {
  local options=(--changed)
  [ -z "$cache" ] || options=()
  npm run --silent verify -- "${options[@]}"
}

# Copies the binary that was compiled for the system tests. Compiles another one only if this host cannot load it.
# A binary that the checkout already has stays, because benchmarks need its full speed.
host_zstd() {
  ! node --eval 'require(process.argv[1])' "$PWD/$ZSTD_BINARY" 2>/dev/null || return 0
  if node --eval 'require(process.argv[1])' "$checkout/$ZSTD_BINARY" 2>/dev/null; then
    install -D "$checkout/$ZSTD_BINARY" "$ZSTD_BINARY.new" && mv "$ZSTD_BINARY.new" "$ZSTD_BINARY"
  else
    cached "host-zstd-$(zstd_key)" "$ZSTD_BINARY" node scripts/build-native.mjs
  fi
}

# The project as a new user has it, on a machine that has nothing but Node and npm.
user_machine() {
  local home=$machines/$1/home/user
  machine_copy "$1" && machine_add_node "$1" || return
  git clone --quiet --no-hardlinks . "$home/pact-journal" || return
  [ -z "$working_commit" ] || git -C "$home/pact-journal" reset --quiet --hard "$working_commit" || return
  chown -R 1000:1000 "$home"
}

new_machine() {
  cached "debian-$(key_of .ci/machine.sh /etc/ssl/certs/ca-certificates.crt)" "$machines/debian" machine_create || return
  if uses user; then user_machine new; fi
}

# install_there MACHINE PACKAGE...
install_there() {
  machine_run "$1" root sh -c "apt-get update -qq && DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq --no-install-recommends ${*:2}" >/dev/null
}

# install_s3_server MACHINE. The program is one static file.
install_s3_server() {
  command -v micromamba >/dev/null || { echo 'The system tests need MinIO: install micromamba on this host.'; return 1; }
  micromamba create --quiet --yes --prefix "$machines/minio" --override-channels --channel conda-forge "$TEST_S3_SERVER" &&
    install "$machines/minio/bin/minio" "$machines/$1/usr/bin/minio"
}

in_checkout() { machine_run new user bash -c "cd pact-journal && $1"; }

# Installs the programs that tests compare this project with, or hold it against.
test_programs() {
  local packages
  mapfile -t packages < <(wanted machine)
  if machines_are_isolated && [ "${#packages[@]}" != 0 ]; then install_there new "${packages[@]}" || return; fi
  if uses minio; then install_s3_server new || return; fi
  in_checkout "$INSTALL" || return
  if uses user-zstd; then
    # No test measures its speed, and the usual level takes much longer to compile.
    cached "user-zstd-$(zstd_key)" "$checkout/$ZSTD_BINARY" in_checkout 'CFLAGS=-O1 node scripts/build-native.mjs'
  fi
}

# Runs a command in the user's checkout. A skipped test is a failure.
tests_there() {
  local log=$machines/tests status
  in_checkout "$1" | tee "$log"
  status=${PIPESTATUS[0]}
  if machines_are_isolated && grep -q '^skipped: ' "$log"; then
    echo 'Tests were skipped: make them system tests, and add what they need to their suite in .ci/suites.sh.'
    return 1
  fi
  return "$status"
}

# The whole run names no paths, so it cannot miss a file.
system_tests() {
  local only=
  [ -z "$cache" ] || only=" -- $(wanted tests system- | sed 's/^/--under=/' | xargs)"
  # What a test would have to be root for.
  local machine_options=(--tmpfs=/run/systemd '--tmpfs=/small:size=256k,mode=1777' --setenv=PACT_TEST_SMALL_DISK=/small
    --tmpfs=/disks/{1,2,3}':size=12m,nr_inodes=1000,mode=1777' --setenv=PACT_TEST_SMALL_DISKS=/disks)
  tests_there "npm run test:system$only"
}

# The upgrade tests build the earlier release there, and the undo judge uses it too.
built_releases() { echo "${cache:-$machines}/built-releases"; }

upgrade_tests() {
  install -d -o 1000 -g 1000 "$(built_releases)" || return
  local machine_options=(--bind="$(built_releases):/releases" --setenv=PACT_BUILT_RELEASES=/releases)
  tests_there 'npm run test:upgrade'
}

undo_judge() { PACT_BUILT_RELEASES=$(built_releases) npm run --silent test:undo -- --changes 32; }

# A machine that has only Node, npm and git, and a clone that was never built.
installer_machine() { [ -d "$machines/installer" ] || { user_machine installer && install_there installer git; }; }

install_from_git() { installer_machine && machine_run installer user pact-journal/.ci/installs.sh git pact-journal; }

install_from_tarballs() {
  installer_machine || return
  local machine_options=(--bind-ro="$PWD/release")
  install -m 644 "$results/release" "$machines/installer/home/user/printed" || return
  machine_run installer user pact-journal/.ci/installs.sh tarballs printed
}

build_release() { npm run --silent release | tee "$results/release"; }

# Prepares the machines that the next two functions boot.
machines_to_boot() {
  machine_copy managed && install_there managed systemd systemd-sysv dbus 2>/dev/null || return
  is_selected stock-linux || return 0
  cp -a --one-file-system "$machines/managed" "$machines/stock" || return
  { install_there stock cloud-init curl iproute2 procps &&
    machine_run stock root systemctl enable systemd-networkd; } >/dev/null 2>&1
}

# The packages that `npm run release` has built, on a machine that has systemd and no Node.
install_packages() { scripts/check-release.sh "$machines/managed"; }

# An unmodified Debian that the journal configures through cloud-init.
stock_linux() { tests/stock-linux/check.sh "$machines/stock"; }

# Runs a command with its temporary files in memory, because a disk takes long to delete many small files.
in_memory() {
  TMPDIR=$(mktemp -d -p "$results") unshare --mount sh -c "mount -t tmpfs tmpfs \"\$TMPDIR\" && exec \"\$@\"" sh "$@"
}
