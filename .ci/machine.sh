# shellcheck shell=bash
# Runs commands on the machines that tests/ci/machines.ts has prepared. Needs root and systemd-nspawn.
#
# machine_run MACHINE COMMAND...   runs a command there as an unprivileged user, with a clean environment
#
# The directory MACHINE has the links `root` and `home`. Only changes in the home directory outlive the command. The
# array machine_options has more options for systemd-nspawn.

machine_options=()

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
