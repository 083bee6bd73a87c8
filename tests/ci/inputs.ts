/**
 * The inputs of each suite. They decide which suites a change selects, and how long a pass counts. If in doubt, add an
 * input: a missed one is worse than a needless run.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';
import { filesOfWorkspace, SYSTEM_SUITES, type SuiteName } from '../../scripts/testing/suite-files.ts';
import { References } from './references.ts';

interface Inputs {
  /** Its test files, as a suite of vitest or as the beginning of their paths. references.ts adds the helpers, packages and pages that they name. */
  readonly tests?: readonly (SuiteName | `tests/${string}`)[];
  /** The packages that it runs without importing them. Each brings its dependencies. */
  readonly packages?: readonly string[];
  /** The pages and other files that it reads, unless its tests name them. */
  readonly files?: readonly RegExp[];
}

/** All suites depend on the settings in the root, on the scripts and CI itself, and on the helpers that those import. */
const TOOLING =
  /^(?!.*\.md$|\.ci\/landed\.json$|scripts\/test\/)(?:[^/]+$|(?:\.ci|proto|scripts)\/|tests\/(?:[^/]+$|ci\/|launcher\/|support\/|cluster\/debian\.ts$))/u;

/** `pact-journal init` writes the site in `examples`. */
const PROGRAMS = ['journal-server', 'pact-node', 'examples'];
const README = /^README\.md$/u;
/** The console contains the runbooks. */
const WITH_CONSOLE: Inputs = {
  packages: [...PROGRAMS, 'console'],
  files: [/^docs\/operations\/runbooks\.md$/u],
};
/** A release only copies the other pages of the manual. */
const RELEASE: Inputs = { ...WITH_CONSOLE, files: [...(WITH_CONSOLE.files ?? []), README] };
/** The examples in the packages' own pages run too. */
const PUBLISHED: Inputs = {
  ...WITH_CONSOLE,
  files: [
    ...(RELEASE.files ?? []),
    /^(?:CHANGELOG\.md$|\.changeset\/|apps\/examples\/|(?:apps|packages)\/[^/]+\/[^/]+\.md$)/u,
  ],
};

const running = (...tests: NonNullable<Inputs['tests']>): Inputs => ({ tests, packages: PROGRAMS });

/** A key with `*` stands for all parts of a long suite. A suite without an entry, such as `lint` or `quick`, reads every file. */
const INPUTS: Readonly<Record<string, Inputs>> = {
  types: { files: [/(?<!\.md)$/u] },
  simulator: { packages: ['raft-core'] },
  conformance: { packages: ['raft-core'] },
  'conformance-exact': { packages: ['raft-core'] },

  ...Object.fromEntries(SYSTEM_SUITES.map((name) => [name, running(name)])),
  'system-simulations': { tests: ['system-simulations'], packages: ['examples'] },
  // The commands in CONTRIBUTING.md run a benchmark, and tests of two packages.
  'system-libraries': {
    tests: ['system-libraries'],
    packages: [...PROGRAMS, 'bench'],
    files: [/^(?:surface\/|packages\/(?:raft-core|journal-state)\/test\/)/u],
  },
  // A test builds the benchmark's load generator.
  'system-boots': { ...running('system-boots'), files: [/^apps\/bench\/src\/power-cut\/generator\//u] },
  'system-console': { ...WITH_CONSOLE, tests: ['system-console'] },
  'system-deploy': { ...WITH_CONSOLE, tests: ['system-deploy'] },
  'slow-deploy': { ...WITH_CONSOLE, tests: ['system-deploy'] },
  'system-turn': { ...WITH_CONSOLE, tests: ['system-slow'] },
  'system-slow': { ...WITH_CONSOLE, tests: ['system-slow'] },
  upgrade: running('upgrade'),
  'older-upgrade': running('upgrade'),
  'older-upgrade-changed': running('upgrade'),
  soak: running('tests/soak/'),
  chaos: running('tests/chaos/'),
  replicas: { tests: ['tests/replicas/'], packages: ['examples'] },
  kubernetes: { tests: ['tests/kubernetes/'], packages: ['examples'] },

  cluster: running('tests/cluster/'),
  'slow-cluster-*': running('tests/cluster/'),
  images: running('images'),
  'slow-images': running('images'),
  undo: running('tests/undo/'),
  'slow-undo': running('tests/undo/'),
  campaign: running('tests/campaign/'),
  slurm: running('tests/slurm/'),
  takeover: running('tests/takeover/'),
  'linux-*': running('tests/linux/', 'images', 'tests/undo/', 'tests/takeover/'),

  prerequisites: {},
  'first-start': RELEASE,
  'failed-starts': WITH_CONSOLE,
  release: RELEASE,
  packages: RELEASE,
  'stock-linux': { ...RELEASE, tests: ['tests/stock-linux/'] },
  'install-git': WITH_CONSOLE,
  'install-tarballs': PUBLISHED,
  published: PUBLISHED,
  'slow-published': PUBLISHED,
  'newest-tools': PUBLISHED,
};

const entryOf = (suite: string): Inputs | undefined =>
  INPUTS[suite] ?? INPUTS[suite.replace(/(?<=^linux-|^slow-cluster-).*/u, '*')];

function read(file: string): string {
  const path = join(root, file);
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

/** Returns a function that lists the inputs of a suite among `files`, which can include deleted ones. */
export async function inputsAmong(files: readonly string[]): Promise<(suite: string) => ReadonlySet<string>> {
  const suiteOfFile = await filesOfWorkspace();
  const references = new References(files, read);
  return (suite) => {
    const entry = entryOf(suite);
    if (entry === undefined) return new Set(files);
    const { tests = [], packages = [], files: patterns = [] } = entry;
    const isTest = (file: string): boolean =>
      tests.some((name) =>
        name.startsWith('tests/') ? file.startsWith(name) : suiteOfFile.get(file) === name,
      );
    return new Set([
      ...references.reachedFrom(files.filter(isTest), packages),
      ...files.filter((file) => [TOOLING, ...patterns].some((pattern) => pattern.test(file))),
    ]);
  };
}
