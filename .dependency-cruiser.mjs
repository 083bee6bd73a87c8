/**
 * The direction of imports. Arrows point down only:
 *
 *   journal-server -> fleet -> journal -> { journal-cli, host-capture, journal-backup, journal-auth, site-config }
 *                  -> { boot-stream, boot-files, raft-grpc, wal-storage, journal-client }
 *                  -> { overlay-builder, raft-core, journal-proto, rpc-server } -> { journal-state, outgoing-http, zstd } -> utilities
 *
 * raft-core and journal-state know nothing of anybody: the package journal adapts one to the other.
 */

/** Package -> the workspace packages it may import. */
const MAY_IMPORT = {
  'raft-core': [],
  utilities: [],
  'journal-state': [],
  zstd: ['utilities'],
  'rpc-server': ['utilities'],
  'outgoing-http': ['utilities'],
  'journal-proto': ['journal-state', 'utilities'],
  'overlay-builder': ['journal-state', 'zstd', 'utilities'],
  'raft-grpc': ['raft-core', 'utilities'],
  'wal-storage': ['raft-core', 'zstd', 'utilities'],
  raft: ['raft-core', 'raft-grpc', 'wal-storage', 'utilities'],
  'boot-files': ['journal-state', 'zstd', 'utilities'],
  'boot-stream': ['overlay-builder', 'journal-proto', 'journal-state', 'rpc-server', 'zstd', 'utilities'],
  'journal-client': ['journal-proto', 'journal-state', 'utilities'],
  'host-capture': ['boot-files', 'journal-state'],
  'journal-backup': [
    'journal-state',
    'outgoing-http',
    'overlay-builder',
    'raft-core',
    'wal-storage',
    'zstd',
    'utilities',
  ],
  'journal-auth': [
    'boot-stream',
    'journal-proto',
    'journal-state',
    'outgoing-http',
    'raft-grpc',
    'rpc-server',
    'utilities',
  ],
  journal: [
    'boot-files',
    'boot-stream',
    'host-capture',
    'journal-auth',
    'journal-proto',
    'journal-state',
    'overlay-builder',
    'raft-core',
    'raft-grpc',
    'rpc-server',
    'utilities',
    'wal-storage',
  ],
  fleet: [
    'boot-files',
    'boot-stream',
    'host-capture',
    'journal',
    'journal-auth',
    'journal-proto',
    'journal-state',
    'overlay-builder',
    'raft-core',
    'rpc-server',
    'utilities',
  ],
  'site-config': ['boot-files', 'host-capture', 'journal-state'],
  'journal-cli': [
    'boot-files',
    'boot-stream',
    'host-capture',
    'journal-client',
    'journal-proto',
    'journal-state',
    'outgoing-http',
    'rpc-server',
    'site-config',
    'utilities',
  ],
};

const directions = Object.entries(MAY_IMPORT).map(([name, allowed]) => ({
  name: `${name}-imports-only-what-is-below-it`,
  severity: 'error',
  from: { path: `^packages/${name}/src/` },
  to: { path: '^(packages|apps)/', pathNot: [name, ...allowed].map((other) => `^packages/${other}/`) },
}));

const APP = '^apps/journal-server/src/';
/** The parts of the application, from top to bottom. The last one includes the helpers that are in no folder. */
const LAYERS = {
  cli: 'cli/',
  dev: 'dev/',
  server: 'server/',
  loki: 'loki/',
  config: '(config/|[^/]+$)',
};

const layers = Object.entries(LAYERS)
  .slice(1)
  .map(([name, path], at) => ({
    name: `${name}-imports-nothing-above-it`,
    severity: 'error',
    from: { path: APP + path },
    to: {
      path: Object.values(LAYERS)
        .slice(0, at + 1)
        .map((above) => APP + above),
    },
  }));

const SERVER = `${APP}server/`;
/** The folders and files of the server, from top to bottom. */
const SERVER_PARTS = [
  'run server features wiring console loki-export members boots threads',
  'secrets data-protection member metrics history index raft health traces rpc alarms lifecycle',
].flatMap((row) => row.split(' '));

/** Each part imports only itself and those after it. */
const inOrder = (name, base, parts, exceptions = []) => [
  ...parts.map((part, at) => ({
    name: `${name}-${part}-imports-nothing-above-it`,
    severity: 'error',
    from: { path: `${base}${part}[/.]` },
    to: { path: base, pathNot: [`${base}(${parts.slice(at).join('|')})[/.]`, ...exceptions] },
  })),
  {
    name: `each-part-of-${name}-has-a-place-in-the-order`,
    severity: 'error',
    from: {},
    to: { path: base, pathNot: `${base}(${parts.join('|')})[/.]` },
  },
];

const serverFolders = inOrder('server', SERVER, SERVER_PARTS, [`${SERVER}secrets/key-ring[.]ts$`]);

const JOURNAL_PARTS = [
  'index internal start-journal journal-feature create-member commit-checks',
  'boots queries entries services submit member writes effect cluster levels machine rpc observers',
].flatMap((row) => row.split(' '));
const journalOrder = inOrder('journal', '^packages/journal/src/', JOURNAL_PARTS, [
  '^packages/journal/src/member/',
]);

const FLEET_PARTS =
  'internal testing create-fleet rollouts reports delivery contacts enrollment requests host data-files timers';
const fleetOrder = inOrder('fleet', '^packages/fleet/src/', FLEET_PARTS.split(' '));

const NODE = '^apps/pact-node/src/';
/** The folders and files of pact-node, from top to bottom. */
const NODE_PARTS = [
  'start bytecode main commands follow apply signs kinds jobs units hooks slurm sessions',
  'identity journal settings invocation scene bundle state system messages',
].flatMap((row) => row.split(' '));

const nodeOrder = [
  ...inOrder('pact-node', NODE, NODE_PARTS),
  {
    name: 'the-engine-of-pact-node-imports-no-single-kind',
    severity: 'error',
    from: { path: `${NODE}(apply|follow)/` },
    to: { path: `${NODE}kinds/`, pathNot: `${NODE}kinds/(kind|table)[.]ts$` },
  },
  {
    name: 'pact-node-starts-programs-only-through-its-host',
    severity: 'error',
    from: { path: NODE, pathNot: `${NODE}system/` },
    to: { path: '^(node:)?child_process$' },
  },
];

const STATE = '^packages/journal-state/src/';
const STATE_TOP = '(journal-state|staged-journal|file-of-node)[.]ts$';
/** The parts of journal-state, from bottom to top. The first one has the types and helpers that are in no folder. */
const STATE_PARTS = [
  `(?!${STATE_TOP}|index[.]ts$)[^/]+$`,
  ...'parse/ past/ log/ config/ items/ tables/ moment/ policy/ intent/ rollouts/ apply/ effect/ query/ snapshot/'.split(
    ' ',
  ),
  STATE_TOP,
  'import/',
  '(index[.]ts$|internal/|node/|properties/|testing/)',
].map((part) => STATE + part);

const stateOrder = STATE_PARTS.map((path, at) => ({
  name: 'journal-state-folders-import-only-lower-ones',
  severity: 'error',
  from: { path },
  to: { path: STATE, pathNot: STATE_PARTS.slice(0, at + 1) },
}));

const onlyOnNode = '^packages/journal-state/src/node/';

/** Folders without promises, timers, clock, randomness and Node: they may not even import from outside. */
const pure = [
  {
    name: 'raft-core-is-self-contained',
    comment: 'The consensus core imports nothing but its own files.',
    severity: 'error',
    from: { path: '^packages/raft-core/src/core/' },
    to: { pathNot: '^packages/raft-core/src/core/' },
  },
  {
    name: 'raft-core-has-no-dependencies',
    severity: 'error',
    from: { path: '^packages/raft-core/src/' },
    to: { pathNot: ['^packages/raft-core/src/', '^crypto$'] },
  },
  {
    name: 'journal-state-is-pure',
    comment: 'The state machine imports no module of Node that can reach a clock, a file or the network.',
    severity: 'error',
    from: { path: '^packages/journal-state/src/', pathNot: onlyOnNode },
    to: { dependencyTypes: ['core'], pathNot: '^crypto$' },
  },
  {
    name: 'the-decisions-of-pact-node-are-pure',
    comment: 'From the rest of the program, they import only types.',
    severity: 'error',
    from: { path: '^apps/pact-node/src/follow/decide/' },
    to: { path: '^apps/pact-node/src/(?!follow/decide/)', dependencyTypesNot: ['type-only'] },
  },
  {
    name: 'journal-state-works-without-threads',
    comment: 'What needs threads or the console is an entry of its own, on top of the rest.',
    severity: 'error',
    from: { path: '^packages/journal-state/src/', pathNot: onlyOnNode },
    to: { path: onlyOnNode },
  },
];

export default {
  forbidden: [
    ...directions,
    ...layers,
    ...serverFolders,
    ...journalOrder,
    ...fleetOrder,
    ...nodeOrder,
    ...pure,
    ...stateOrder,
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    { name: 'no-missing-modules', severity: 'error', from: {}, to: { couldNotResolve: true } },
    {
      name: 'no-undeclared-dependencies',
      severity: 'error',
      from: { path: '^(packages|apps)/[^/]+/src/' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
    },
    {
      name: 'no-development-dependencies-in-shipped-code',
      severity: 'error',
      from: { path: '^packages/[^/]+/src/', pathNot: '/src/testing/' },
      to: {
        dependencyTypes: ['npm-dev'],
        dependencyTypesNot: ['npm', 'npm-peer', 'type-only'],
      },
    },
    {
      name: 'pact-node-imports-no-other-app',
      severity: 'error',
      from: { path: '^apps/pact-node/src/' },
      to: { path: '^apps/(?!pact-node/)' },
    },
    {
      name: 'pact-node-exports-nothing',
      severity: 'error',
      // The simulated node of a benchmark runs the real decisions. It is never published.
      from: { path: '^apps/(?!pact-node/)[^/]+/src/', pathNot: '^apps/bench/src/rollout/agent\\.ts$' },
      to: { path: '^apps/pact-node/' },
    },
    {
      name: 'nobody-imports-apps',
      severity: 'error',
      from: { path: '^packages/' },
      to: { path: '^apps/' },
    },
    {
      name: 'front-doors-only',
      comment: 'A package is entered through its exports, never by a path into its sources.',
      severity: 'error',
      from: { path: '^(packages|apps)/([^/]+)/(src|test)/' },
      to: {
        path: '^packages/([^/]+)/src/.+/',
        pathNot: [
          '^packages/$2/',
          '/src/[^/]+/index\\.ts$',
          '/src/internal/[^/]+$',
          // The entry point `@pact-journal/journal-state/testing`.
          `${onlyOnNode}testing[.]ts$`,
        ],
      },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // The console runs in browsers. It imports only types from the workspace.
    exclude: { path: ['(^|/)(dist|gen|coverage)/', '^apps/console/'] },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['@pact-journal/source', 'import', 'require', 'node', 'default', 'types'],
      extensions: ['.ts', '.mjs', '.js', '.cjs', '.json'],
    },
  },
};
