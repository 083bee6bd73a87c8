# shellcheck shell=bash
# The tasks that .ci/run and .ci/long name. Each runs in its own shell, and fails with its first failed command.
. .ci/machine.sh
. .ci/test-machine.sh
. .ci/missing-prerequisites.sh

# needs TASK...: runs those of the tasks that have not passed in this run, so that each task also works alone.
needs() {
  local name
  for name; do
    [ ! -e "$PACT_CI_DIRECTORY/$name.passed" ] || continue
    [ "$(type -t "$name")" = function ] || { echo "unknown task $name: .ci/run names the tasks" && exit 2; }
    ("$name")
    touch "$PACT_CI_DIRECTORY/$name.passed"
  done
}

host_packages() {
  command -v micromamba >/dev/null || { echo 'the system tests need MinIO: install micromamba on this host' && exit 1; }
  local packages=(
    python3 shellcheck
    ca-certificates debian-archive-keyring iproute2 mmdebstrap systemd-container
    bindfs createrepo-c curl dnf dnf-plugins-core gnupg rpm
    clustershell disorderfs dnsmasq-base openssh-client rsync
  )
  command -v go >/dev/null || packages+=(golang-go)
  provide packages "${packages[@]}"
}

# Checks

lint() {
  needs host_packages
  CI=true npm run --silent lint
}

types() { npm run --silent typecheck; }

build() { npm run --silent build -- --output-logs=errors-only; }

verify() {
  needs build
  npm run --silent verify -- --rest
}

# The README's two commands and its tour

first_start() {
  needs host_packages
  new_machine pristine user
  as_user '.ci/first-start.sh .'
}

quick_tests() {
  needs first_start
  new_machine pristine user
  offline as_user 'npm test'
}

# Consensus

simulator() { npm run --silent sim -- --seeds 200; }

# The test scripts of etcd-io/raft are not a part of this repository.
conformance() {
  local scripts=${PACT_RAFT_SCRIPTS:-../shared/raft-conformance}
  if [ -z "${PACT_RAFT_SCRIPTS-}" ] && [ ! -e "$scripts" ]; then
    echo 'not run: PACT_RAFT_SCRIPTS must name a checkout of etcd-io/raft'
    return
  fi
  npm run --silent conformance -- --dir "$scripts"
  npm run --silent conformance -- --dir "$scripts" --exact
}

# Members as processes

system_tests() { on_test_machine 'npm run test:system'; }

soak() { on_test_machine 'node scripts/test.mjs soak --seed 703 --steps 40 --shorten 60'; }

# One fault of each kind, with the server's usual election timeout, because the host is busy.
chaos() {
  needs host_packages
  node scripts/test.mjs chaos --target server --faults 11 --tick-ms 160
}

# Compute nodes in containers

cluster() { node scripts/test.mjs cluster --essential; }

# A bad change that would fail the whole queue, and a good one. The bad one comes first, because its revert needs no repair.
campaign() { node scripts/test.mjs campaign --only bad-task-prolog,good-epilog --clusters 1 --short; }

images() {
  needs host_packages
  env --unset=NODE_EXTRA_CA_CERTS node scripts/test.mjs images
}

# The ways to install

release() {
  needs host_packages build
  npm run --silent release -- --fast | tee "$PACT_CI_DIRECTORY/printed"
}

deb() {
  needs release
  local root
  root=$(copy_of systemd)
  scripts/check-release.sh "$root"
}

install_git() {
  needs host_packages
  new_machine git install-git
  as_user '.ci/installs.sh git .'
}

install_tarballs() {
  needs release
  new_machine pristine install-tarballs
  machine_options=(--bind-ro="$PWD/release" --bind-ro="$PACT_CI_DIRECTORY/printed:/printed")
  as_user '.ci/installs.sh tarballs /printed'
}

published() { publish_dry_run --essential; }

# The temporary files stay in memory, because a disk takes long to delete many small files.
publish_dry_run() {
  needs build
  # shellcheck disable=SC2016
  TMPDIR=$(mktemp -d -p "$PACT_CI_DIRECTORY") unshare --mount sh -c \
    'mount -t tmpfs tmpfs "$TMPDIR" && npm run --silent release -- --dry-run "$@"' sh "$@"
}

# The suites of .ci/long

long_system() { on_test_machine 'node scripts/test.mjs long'; }

# Six of these seeds each find one of the injected bugs. tests/test/soak.test.ts names what else they must contain.
long_soak() {
  on_test_machine 'node scripts/test.mjs soak --seed 703,1726,623,558,34,36,241,253,374,2444 --steps 40 --shorten 60'
}

long_chaos() {
  needs host_packages
  node scripts/test.mjs chaos --faults 11 --tick-ms 160
}

long_replicas() {
  needs host_packages
  node scripts/test.mjs replicas
}

long_kubernetes() {
  needs host_packages
  node scripts/test.mjs kubernetes
}

long_images() {
  needs host_packages
  node scripts/test.mjs long-images
}

long_undo() { node scripts/test.mjs undo --changes 32; }

long_cluster() { node scripts/test.mjs cluster; }

long_campaign() { node scripts/test.mjs campaign --cases --clusters 3 --short; }

long_slurm() { node scripts/test.mjs slurm; }

long_takeover() { node scripts/test.mjs takeover; }

long_linux() {
  needs host_packages
  node scripts/test.mjs linux
}

long_stock_linux() {
  needs release
  local root
  root=$(copy_of cloud-init)
  systemctl --quiet --root="$root" enable systemd-networkd
  tests/stock-linux/check.sh "$root"
}

# Each of these commands is expected to fail, and `expect` reads its status.
long_prerequisites() {
  needs first_start
  new_machine pristine prerequisites
  missing_before_installation "$machine" || exit
  new_machine pristine user
  offline failed_starts
}

failed_starts() { missing_after_installation "$machine" || exit; }

# The tests of the published packages also need the binary of zstd-napi.
long_published() {
  needs test_machine
  publish_dry_run
}

long_newest_tools() { PACT_NEWEST_TOOLS=1 long_published; }
