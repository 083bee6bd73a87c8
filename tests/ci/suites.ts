/**
 * The suites of CI, and the tasks that prepare them. Each is the turbo task `ci:NAME` of this package, and
 * tests/turbo.jsonc has their dependencies. inputs.ts has the files that they read.
 * Within a lane, the one that is listed first goes first, so list long suites early.
 */
import { existsSync } from 'node:fs';
import { builtRelease } from '../../scripts/lib/built-release.ts';
import { LOWER_LEVEL_RELEASE, NEWEST_RELEASE } from '../../scripts/lib/release-setup.ts';
import { capture, quoted, root } from '../../scripts/lib/workspace.mjs';
import { SYSTEM_SUITES } from '../../scripts/testing/suite-files.ts';
import { installPackages } from '../cluster/debian.ts';
import { SYSTEMS } from '../linux/systems.ts';
import { debianRoot, debianWith, ROOT_TOOLS } from '../support/debian-root.ts';
import { changedTests } from '../support/scheduled.ts';
import type { Lane } from './lanes.ts';
import { asUser, copyOf, home, machine, offline } from './machines.ts';
import { inRun, setting } from './run-directory.ts';
import { bundleProgram, compileZstd, installPrograms, onTestMachine } from './test-machine.ts';

export interface Suite {
  readonly lane: Lane;
  /**
   * No other suite with real servers runs at the same time. This is for a suite that can use both cores, and whose servers
   * and clients keep working while a test waits: each delay also raises its CPU time.
   */
  readonly runsAlone?: boolean;
  /** Prepares what the suite needs, and returns its shell command. */
  readonly command: () => string;
  /** The Debian packages that it needs on this host. */
  readonly packages?: readonly string[];
  /**
   * A `preparation` runs only for another suite. A `long` suite runs by name, with `--long`, or in its `turn`. A suite
   * of `changes` runs only the changed files of a long one.
   */
  readonly kind?: 'preparation' | 'long' | 'changes';
  /** A long suite can have a turn without a slice of the cluster, if it is short enough, and uses no program that changes every day. */
  readonly turn?: number;
  /** A whole run also takes the suite if one of these test files has changed since the last landing. */
  readonly ownFiles?: RegExp;
  /** A whole run leaves the suite out if it takes this long one, which has all of its tests. */
  readonly partOf?: string;
  /** Returns the reason why it cannot run on this host, if there is one. */
  readonly obstacle?: () => string | undefined;
}

const npm = (script: string) => (): string => `npm run --silent ${script}`;
/** Node parses these certificates at each start. This is for suites in which Node downloads nothing. */
const WITHOUT_EXTRA_CA = 'env --unset=NODE_EXTRA_CA_CERTS';
const pristine = (user: string): string => machine(debianRoot(), home(user));
const withSystemd = (): string => debianWith(['systemd', 'systemd-sysv', 'dbus']);
const PREREQUISITES = '. .ci/machine.sh && . .ci/missing-prerequisites.sh';

/** Two suites run side by side in the lane `members`. */
const WORKERS = '--maxWorkers=2';
const LINT_TOOLS = ['golang-go', 'python3', 'shellcheck'];
const IMAGE_TOOLS = ['bindfs', 'createrepo-c', 'curl', 'dnf', 'dnf-plugins-core', 'gnupg', 'rpm'];
const CLUSTER_TOOLS = ['clustershell', 'dnsmasq-base', 'openssh-client', 'rsync'];

/** The test scripts of etcd-io/raft are not a part of this repository. */
const RAFT_SCRIPTS = process.env['PACT_RAFT_SCRIPTS'] ?? '';

const conformance = (options: string): Suite => ({
  lane: 'background',
  command: npm(`conformance -- --dir ${quoted(RAFT_SCRIPTS)} ${options}`),
  obstacle: () =>
    existsSync(RAFT_SCRIPTS) ? undefined : 'PACT_RAFT_SCRIPTS must name a checkout of etcd-io/raft',
});

/** The temporary files stay in memory, because a disk takes long to delete many small files. */
const publishDryRun = (options = ''): string =>
  `TMPDIR=$(mktemp -d -p ${quoted(inRun())}) unshare --mount sh -c \
    'mount -t tmpfs tmpfs "$TMPDIR" && npm run --silent release -- --dry-run ${options}'`;

const systemTests = (name: string): Suite => ({
  lane: 'members',
  command: () => onTestMachine(`npm run test:system -- --suite=${name} ${WORKERS}`),
});

const UPGRADE_TEST = /\/test\/upgrade\/[^/]+\.test\.ts$/u;

/** Returns the command that runs the upgrade tests, or only these files, from the release with a lower feature level. */
function olderUpgrade(files: readonly string[] = []): string {
  builtRelease(LOWER_LEVEL_RELEASE);
  const filters = files.map((file) => quoted(`--under=${file}`)).join(' ');
  return onTestMachine(`PACT_RELEASE=${LOWER_LEVEL_RELEASE} npm run test:upgrade -- ${WORKERS} ${filters}`);
}

/** The groups of tests/cluster/groups.ts, which would take each task long to load. */
const CLUSTER_GROUPS = ['guide', 'busy', 'nodes', 'signs', 'sessions', 'rollouts', 'updates', 'site'];

/** Returns one long suite for each argument of a script, so that an interruption loses only one part. */
const inParts = (
  name: string,
  parts: readonly string[],
  script: string,
  packages: readonly string[],
): Record<string, Suite> =>
  Object.fromEntries(
    parts.map((part) => [
      `${name}-${part.replace('+', '-')}`,
      {
        lane: 'containers',
        kind: 'long',
        packages,
        command: () => `PACT_TEST_SLOW=1 npm run --silent ${script} -- ${part}`,
      },
    ]),
  );

/** Installs what these suites need on this host. */
export function installFor(names: readonly string[]): void {
  const packages = new Set(names.flatMap((name) => SUITES[name]?.packages ?? []));
  if (capture('go', ['version']).code === 0) packages.delete('golang-go');
  if (packages.size > 0) installPackages([...packages]);
}

/** These suites, with their preparations, give the early verdict. Together they must end within 20 minutes on two cores. */
export const FIRST_STAGE: readonly string[] = [
  ...['debian', 'test-programs', 'zstd', 'bundle', 'build'],
  ...['lint', 'types', 'verify', 'first-start', 'quick'],
  ...[
    'simulator',
    'conformance',
    'conformance-exact',
    'system-simulations',
    'system-stored',
    'system-rollout',
  ],
];

export const SUITES: Readonly<Record<string, Suite>> = {
  lint: {
    lane: 'setup',
    command: () => 'CI=true npm run --silent lint -- --changed',
    packages: LINT_TOOLS,
  },
  types: { lane: 'setup', command: npm('typecheck') },
  debian: {
    lane: 'setup',
    kind: 'preparation',
    packages: [...ROOT_TOOLS, 'iproute2', 'systemd-container'],
    command: () => {
      installFor(setting('SUITES').split(' '));
      return `echo ${quoted(debianRoot())}`;
    },
  },
  'first-start': { lane: 'setup', command: () => asUser(pristine('user'), '.ci/first-start.sh .') },
  'test-programs': { lane: 'setup', kind: 'preparation', command: installPrograms },
  zstd: { lane: 'setup', kind: 'preparation', command: compileZstd },
  bundle: { lane: 'setup', kind: 'preparation', command: bundleProgram },
  // With a low priority, these two would end last, and leave one core idle at the end of the first stage.
  build: { lane: 'setup', kind: 'preparation', command: npm('build -- --output-logs=errors-only') },
  verify: { lane: 'setup', command: npm('verify -- --rest') },
  'earlier-release': {
    lane: 'setup',
    kind: 'preparation',
    command: () => `echo ${quoted(builtRelease(NEWEST_RELEASE))}`,
  },
  'failed-starts': {
    lane: 'setup',
    command: () => offline(`${PREREQUISITES} && missing_after_installation ${pristine('user')}`),
  },

  cluster: {
    lane: 'containers',
    runsAlone: true,
    command: npm('test:cluster -- --essential'),
    packages: CLUSTER_TOOLS,
  },
  upgrade: {
    lane: 'members',
    runsAlone: true,
    command: () => onTestMachine(`npm run test:upgrade -- ${WORKERS}`),
  },
  // Six of these seeds each find one of the injected bugs. tests/test/soak.test.ts names what else they must contain.
  soak: {
    lane: 'members',
    runsAlone: true,
    command: () =>
      onTestMachine(
        'npm run --silent soak -- --seed 703,1726,623,558,34,36,241,253,374,2444 --steps 40 --shorten 60',
      ),
  },
  images: {
    lane: 'containers',
    command: () => `${WITHOUT_EXTRA_CA} npm run --silent test:images`,
    packages: IMAGE_TOOLS,
  },
  undo: { lane: 'containers', command: npm('test:undo -- --changes 12') },
  // One fault of each kind, with the server's usual election timeout, because the host is busy.
  chaos: { lane: 'containers', command: npm('chaos -- --faults 11 --tick-ms 160'), packages: ['golang-go'] },
  // A bad change that would fail the whole queue, and a good one. The bad one comes first, because its revert needs no repair.
  campaign: {
    lane: 'containers',
    command: npm('test:campaign -- --only bad-task-prolog,good-epilog --clusters 1 --short'),
    packages: ['disorderfs', 'dnsmasq-base', 'openssh-client'],
  },
  replicas: {
    lane: 'containers',
    kind: 'long',
    turn: 13,
    ownFiles: /^tests\/replicas\//u,
    command: npm('test:replicas'),
    packages: ['dnsmasq-base', 'golang-go', 'iproute2'],
  },
  packages: {
    lane: 'containers',
    command: () => `scripts/check-release.sh ${copyOf(withSystemd(), 'managed')}`,
  },
  'stock-linux': {
    lane: 'containers',
    packages: ['dnsmasq-base'],
    command: () => {
      const stock = copyOf(debianWith(['cloud-init', 'curl', 'iproute2', 'procps'], withSystemd()), 'stock');
      return `systemctl --quiet --root=${stock} enable systemd-networkd && tests/stock-linux/check.sh ${stock}`;
    },
  },

  quick: { lane: 'members', command: () => offline(asUser(pristine('user'), 'npm test')) },
  published: { lane: 'members', partOf: 'slow-published', command: () => publishDryRun('--essential') },
  'slow-published': {
    lane: 'members',
    kind: 'long',
    turn: 12,
    ownFiles: /^scripts\/publish\//u,
    command: publishDryRun,
  },
  ...Object.fromEntries(SYSTEM_SUITES.map((name) => [name, systemTests(name)])),
  'system-turn': systemTests('system-turn'),
  prerequisites: {
    lane: 'members',
    command: () => `${PREREQUISITES} && missing_before_installation ${pristine('prerequisites')}`,
  },

  release: {
    lane: 'background',
    command: () => `npm run --silent release -- --fast | tee ${quoted(inRun('printed'))}`,
    packages: ['rpm'],
  },
  'install-git': {
    lane: 'background',
    command: () => asUser(machine(debianWith(['git']), home('install-git')), '.ci/installs.sh git .'),
  },
  'install-tarballs': {
    lane: 'background',
    command: () =>
      asUser(pristine('install-tarballs'), '.ci/installs.sh tarballs /printed', [
        `--bind-ro=${root}/release`,
        `--bind-ro=${inRun('printed')}:/printed`,
      ]),
  },
  simulator: { lane: 'background', command: npm('sim -- --seeds 200') },
  conformance: conformance(''),
  'conformance-exact': conformance('--exact'),

  // A changed type can cause a finding in an unchanged file.
  'slow-lint': {
    lane: 'background',
    kind: 'long',
    command: () => 'CI=true npm run --silent lint',
    packages: LINT_TOOLS,
  },
  kubernetes: { lane: 'containers', kind: 'long', command: npm('test:kubernetes'), packages: ['golang-go'] },
  slurm: { lane: 'containers', kind: 'long', command: npm('test:slurm') },
  takeover: {
    lane: 'containers',
    kind: 'long',
    turn: 14,
    ownFiles: /^tests\/takeover\//u,
    command: npm('test:takeover'),
  },
  'slow-images': {
    lane: 'containers',
    kind: 'long',
    command: () => 'PACT_TEST_SLOW=1 npm run --silent test:images',
    packages: IMAGE_TOOLS,
  },
  ...inParts('slow-cluster', CLUSTER_GROUPS, 'test:cluster', CLUSTER_TOOLS),
  ...inParts('linux', Object.keys(SYSTEMS), 'test:linux', IMAGE_TOOLS),
  'slow-undo': { lane: 'containers', kind: 'long', command: npm('test:undo -- --changes 32') },
  'system-slow': { ...systemTests('system-slow'), kind: 'long' },
  'slow-deploy': {
    lane: 'members',
    kind: 'long',
    command: () => onTestMachine(`PACT_TEST_SLOW=1 npm run test:system -- --suite=system-deploy ${WORKERS}`),
  },
  'older-upgrade': {
    lane: 'members',
    kind: 'long',
    turn: 15,
    command: olderUpgrade,
  },
  'older-upgrade-changed': {
    lane: 'members',
    kind: 'changes',
    ownFiles: UPGRADE_TEST,
    partOf: 'older-upgrade',
    command: () => olderUpgrade(changedTests().filter((file) => UPGRADE_TEST.test(file))),
  },
  'newest-tools': {
    lane: 'members',
    kind: 'long',
    command: () => `PACT_NEWEST_TOOLS=1 ${publishDryRun()}`,
  },
};
