# shellcheck shell=bash
# The table of suites. Sourced by .ci/selection.sh.
#
# run       its command. The functions are in .ci/commands.sh
# host      the Debian packages that it needs on this host
# machine   those that it needs on the user's machine
# uses      what .ci/run prepares for it: a `debian` to boot, a `user` with a fresh clone, the installed `workspace` of
#           this host, `minio`, and zstd-napi as `user-zstd` or `host-zstd`
# after     a suite whose files it needs
# folder    it is skipped if this folder is missing
# tests     the paths of its test files. The system suites of one run share one command
# inputs    the other paths that select it with --changed. A path matches by its beginning, and can contain *

server=apps/journal-server
src=$server/src
parts=$server/src/server
tests=$server/test

# A change of these paths selects every suite.
everything=(.ci/ .npmrc package.json pnpm- tsconfig tsup.base.ts turbo.json scripts/lib/workspace.mjs)
# A change of these paths selects all system suites, unless one of them names the file.
whole_server=("$server/" 'packages/*/src/' 'packages/*/package.json' proto/ vitest.config.ts scripts/test.mjs scripts/lib/ tests/launcher/ tests/support/programs.ts)
shared_inputs "${everything[*]}" "${whole_server[*]}"

packaging="scripts/release.mjs scripts/lib/release-tree.mjs */package.json */tsup.config.ts */bundle.ts $server/bin/"
raft='packages/raft-core/src/ packages/raft-grpc/src/ packages/wal-storage/src/'

suite verify run=verify_checkout uses=workspace host=shellcheck inputs='*'

suite prerequisites run='missing_before_installation new' uses='debian user' \
  inputs='scripts/start.mjs scripts/require-node.cjs'
suite first-start run='machine_run new user pact-journal/.ci/first-start.sh pact-journal' uses=user \
  inputs="README.md pact-journal scripts/start.mjs scripts/lib/launch.mjs scripts/readme-tour.ts scripts/lib/tour.ts apps/pact-node/ packages/journal-cli/src/ $src/dev/ apps/examples/slurm-site/"
suite failed-starts run='missing_after_installation new' uses='debian user' after=first-start \
  inputs="scripts/start.mjs $src/dev/"
suite quick run="tests_there 'npm test'" uses=user tests='apps/ packages/ scripts/ tests/' \
  inputs='*.md proto/ surface/ pact-journal vitest.config.ts'

suite system-auth run=system_tests uses=user machine='curl faketime openssl swtpm tpm2-tools wget' \
  tests="apps/pact-node/test/clock.test.ts $tests/auth/ $tests/server/secrets/ packages/journal-auth/" \
  inputs="apps/pact-node/ $parts/enrollment/ $parts/secrets/ packages/journal/src/effect/ $parts/rollouts/ packages/outgoing-http/"
suite system-backup run=system_tests uses='user minio' \
  tests="$tests/backup/ $tests/rust-journal/ $tests/server/data-protection/ $tests/server/history/" \
  inputs="packages/journal-backup/ packages/outgoing-http/ $parts/data-protection/ $parts/history/ $parts/index/"
suite system-boots run=system_tests uses=user \
  machine='cloud-init cpio curl golang-go network-manager nginx-light openssl python3 systemd util-linux zstd' \
  tests="apps/pact-node/test/connections.test.ts $tests/node/ $tests/server/manual-changes.test.ts $tests/server/rollouts/ $tests/server/boots/ packages/boot-files/ packages/host-capture/" \
  inputs="apps/bench/src/power-cut/ apps/pact-node/ packages/boot-stream/ packages/overlay-builder/ $parts/boots/ $parts/fleet/ $parts/rollouts/ $server/deploy/pact- apps/examples/slurm-site/ docs/guides/"
suite system-cli run=system_tests uses=user machine='ansible-core clustershell curl git openssl' \
  tests="$tests/cli/ $tests/dev/ packages/journal-cli/ packages/site-config/" \
  inputs="$src/dev/ packages/journal/src/effect/ $parts/rollouts/ apps/examples/slurm-site/ docs/getting-started/ docs/guides/ docs/reference/"
suite system-console run=system_tests uses=user machine=chromium \
  tests="$tests/console/" inputs="apps/console/ $parts/console/ $parts/fleet/ $src/dev/demo/"
suite system-deploy run=system_tests uses=user machine='curl faketime haproxy openssl python3 systemd' \
  tests="$tests/deploy/" inputs="$server/deploy/ docs/getting-started/ docs/operations/"
suite system-members run=system_tests uses=user machine=faketime \
  tests="$tests/server/access/ $tests/server/clock/ $tests/server/lifecycle/ $tests/server/queries/ $tests/server/raft/ $tests/server/rpc/ $tests/server/services/ $tests/stored/" \
  inputs="$raft packages/journal/src/ $parts/index/"
suite system-monitoring run=system_tests uses=user machine='faketime prometheus util-linux' \
  tests="$tests/loki/ $tests/telemetry/ $tests/server/alarms/" \
  inputs="$src/loki/ $parts/loki-export/ $parts/alarms/ $parts/health/ $parts/metrics/ $parts/traces/ $server/deploy/prometheus/ $server/deploy/grafana/ packages/outgoing-http/ docs/operations/"
suite system-libraries run=system_tests uses='user user-zstd' machine='g++ git make openssl postgresql python3' \
  tests='apps/examples/ packages/raft/ packages/raft-core/ packages/rpc-server/test/ packages/wal-storage/ packages/zstd/ scripts/test/ tests/test/' \
  inputs="$raft CONTRIBUTING.md apps/bench/ scripts/build-native.mjs scripts/fuzz.mjs scripts/prose.mjs tests/readers/"

suite upgrade run=upgrade_tests uses=user machine='curl faketime git openssl systemd' tests="$tests/upgrade/ packages/raft/test/upgrade/" \
  inputs="apps/pact-node/ $server/deploy/pact- proto/ packages/journal-state/src/ packages/journal-client/src/ packages/raft/src/ $raft packages/journal/src/levels/ scripts/lib/release-setup.ts scripts/lib/built-release.ts"

suite conformance run='npm run --silent conformance' uses=workspace folder=../shared/raft-conformance \
  inputs='packages/raft-core/ scripts/conformance.mjs'
suite conformance-exact run='npm run --silent conformance -- --exact' uses=workspace folder=../shared/raft-conformance \
  inputs='packages/raft-core/ scripts/conformance.mjs'
suite simulator run='npm run --silent sim -- --seeds 200' uses=workspace inputs='packages/raft-core/ scripts/sim.mjs'
# One fault of each kind, with the server's usual election timeout, because the machine is busy.
suite chaos run='npm run --silent chaos -- --faults 11 --tick-ms 160' uses=workspace host=golang-go \
  inputs="tests/chaos/ packages/raft/src/ $raft $parts/raft/"
# Six of these seeds each find one of the plants. tests/test/soak.test.ts names what else they must contain.
suite soak run="in_checkout 'npm run --silent soak -- --seed 703,1726,623,558,34,36,241,253,374,2444 --steps 40 --shorten 60'" uses=user machine=git after=first-start \
  inputs="tests/soak/ tests/chaos/ apps/pact-node/src/ packages/journal-backup/src/export/ packages/journal-state/src/ $parts/secrets/ $parts/rollouts/ packages/journal/src/effect/"
suite cluster run='npm run --silent test:cluster' uses='debian workspace' host='clustershell dnsmasq-base iproute2 rsync' \
  inputs="apps/pact-node/ tests/cluster/ scripts/packaging/ apps/examples/slurm-site/ docs/getting-started/first-cluster.md"
suite undo run=undo_judge uses='debian workspace' host=iproute2 \
  inputs="tests/undo/ tests/cluster/ scripts/packaging/ apps/pact-node/ packages/boot-files/src/ $parts/rollouts/"
# Only the vital signs catch the wrong mode of the folder of keys, and the mistake in PAM.
suite campaign run='npm run --silent test:campaign -- --seed 2,3 --harmful 3 --good 2 --nodes 2' uses='debian workspace' host='iproute2 openssh-client' \
  inputs='tests/campaign/ tests/cluster/ tests/undo/member.ts apps/pact-node/ apps/examples/slurm-site/'
suite images run='npm run --silent test:images' uses='debian workspace' host='bindfs createrepo-c curl dnf dnf-plugins-core iproute2 mmdebstrap rpm' \
  tests="$tests/images/" inputs="apps/pact-node/ packages/boot-files/src/ tests/support/packages.ts"

suite release run=build_release uses=workspace host=rpm inputs="$packaging scripts/packaging/"
suite packages run=install_packages uses=debian after=release host=rpm \
  inputs="$packaging scripts/packaging/ scripts/check-release.sh $server/deploy/ apps/pact-node/deploy/ README.md"
suite stock-linux run=stock_linux uses=debian after=release host='dnsmasq-base iproute2' \
  inputs="tests/stock-linux/check.sh docs/guides/stock-linux.md packages/boot-files/src/ $server/deploy/pact-"
suite install-git run=install_from_git uses=debian inputs="$packaging"
suite install-tarballs run=install_from_tarballs uses=debian after=release inputs="$packaging scripts/publish/"
suite published run='in_memory npm run --silent release -- --dry-run' uses='workspace host-zstd' \
  tests=scripts/publish/ inputs="$packaging packages/*/README.md packages/*/src/index.ts scripts/finish-types.mjs scripts/new-version.mjs"
