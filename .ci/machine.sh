# shellcheck shell=bash
# The machines on which CI tries the project as a user would. Each is a Debian image, and a home directory with a clone.
# They need root and systemd-nspawn.

CHECKOUT=/home/user/pact-journal

# More options for systemd-nspawn.
machine_options=()

provide() { node tests/support/provide.ts "$@"; }

# Prints a commit with the files of the working tree, so that a run includes uncommitted changes. No branch or index changes.
working_commit() (
  [ -n "$(git status --porcelain)" ] || exec git rev-parse HEAD
  export GIT_INDEX_FILE=$PACT_CI_DIRECTORY/index-$BASHPID
  git read-tree HEAD
  git add --all
  git -c user.name=CI -c user.email=ci@localhost commit-tree -p HEAD -m 'ci: test the uncommitted changes' "$(git write-tree)"
)

# new_machine IMAGE HOME: sets $machine. Machines with the same HOME share their clone, which the first one creates.
new_machine() {
  local home=$PACT_CI_DIRECTORY/homes/$2 commit image
  if [ ! -e "$home" ]; then
    commit=$(working_commit)
    mkdir -p "$home"
    # This checkout can borrow its objects from another one, which the machine does not see.
    git clone --quiet --no-hardlinks --dissociate . "$home/pact-journal"
    git -C "$home/pact-journal" reset --quiet --hard "$commit"
    # The user gets only this host's source of packages, and none of its build settings.
    grep -sE 'registry|_auth' ~/.npmrc >"$home/.npmrc" || true
    chown -R 1000:1000 "$home"
  fi
  image=$(provide image "$1")
  machine=$(mktemp -d "$PACT_CI_DIRECTORY/machine-XXXXXX")
  ln -s "$image" "$machine/root"
  ln -s "$home" "$machine/home"
}

# machine_run MACHINE COMMAND...: runs a command there as an unprivileged user, with a clean environment. Only changes in the
# home directory outlive the command.
machine_run() {
  local machine=$1
  shift
  # shellcheck disable=SC2016
  systemd-nspawn --quiet --directory="$(realpath "$machine/root")" --volatile=overlay --machine="pact-ci-$BASHPID" \
    --hostname=new --register=no --keep-unit --as-pid2 --pipe --chdir=/home/user \
    --bind="$(realpath "$machine/home"):/home/user" --bind-ro="$PACT_CI_HOST_NODE:/usr/bin/node" \
    --bind-ro="${PACT_CI_HOST_NPM%/bin/*}:/usr/lib/node_modules/npm" --setenv=LANG=C.UTF-8 \
    --setenv=NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "${machine_options[@]}" sh -ec '
      for name in npm npx; do ln -s ../lib/node_modules/npm/bin/$name-cli.js /usr/bin/$name; done
      useradd --uid 1000 --shell /bin/bash user
      exec setpriv --reuid=1000 --regid=1000 --clear-groups \
        env --unset=NOTIFY_SOCKET HOME=/home/user USER=user LOGNAME=user "$@"' sh "$@"
}

# as_user SCRIPT: runs a script in the clone on $machine.
as_user() { machine_run "$machine" bash -c "cd $CHECKOUT && $1"; }

# offline COMMAND...: runs a function in a new network namespace, so that tasks do not take each other's ports. It has
# loopback and one other address, but no route to any other host.
offline() {
  unshare --net bash -eo pipefail -c "$(declare -p machine machine_options CHECKOUT; declare -f)"'
    ip link set lo up
    ip link add eth0 up type veth peer name peer0
    ip link set peer0 up
    ip address add 198.18.0.1/32 dev eth0
    "$@"' bash "$@"
}

# copy_of IMAGE: prints the directory of a copy, for a script that changes it.
copy_of() {
  local image
  image=$(provide image "$1") && cp -a --one-file-system "$image" "$PACT_CI_DIRECTORY/$1" && echo "$PACT_CI_DIRECTORY/$1"
}
