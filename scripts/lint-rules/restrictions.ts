/**
 * The rules for purity, clocks, imports and old feature levels. If two overrides match a file and set the same rule, the later one replaces
 * the options of the earlier one.
 */
import type { OxlintOverride } from 'oxlint';
import { SKIPPED_TESTS } from './general.ts';

/** These folders must not depend on time, chance or the machine: the same input always gives the same output. */
const PURE = [
  'packages/raft-core/src/core/**/*.ts',
  'packages/raft/src/coordination/state/**/*.ts',
  'packages/journal-state/src/**/*.ts',
  'apps/pact-node/src/follow/decide/**/*.ts',
];
/** Separate entry points, which no pure file imports. */
const ONLY_ON_NODE = ['packages/journal-state/src/node/**/*.ts'];
const IMPURE_GLOBALS = [
  'process',
  'performance',
  'crypto',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'console',
  'fetch',
  'globalThis',
];

export const RESTRICTIONS: OxlintOverride[] = [
  {
    files: ['{apps,packages}/*/src/**/*.{ts,tsx}'],
    // The coordination library counts its own levels, from 0 to 3.
    excludeFiles: ['packages/journal-state/**', 'packages/raft/src/coordination/**'],
    rules: { 'pact/no-old-levels': 'error' },
  },
  {
    files: ['apps/pact-node/src/**/*.ts'],
    rules: {
      'no-restricted-properties': [
        'error',
        ...SKIPPED_TESTS,
        { object: 'process', property: 'uptime', message: 'The time comes from host.clock.' },
        { object: 'Date', property: 'now', message: 'The time comes from host.clock.' },
      ],
    },
    excludeFiles: ['apps/pact-node/src/system/clock.ts'],
  },
  {
    // Each directory reaches the machine through `Host`, except those that implement it, set it up or connect to the journal.
    files: ['apps/pact-node/src/*/**/*.ts'],
    excludeFiles: ['apps/pact-node/src/{commands,identity,journal,system}/**'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...['setTimeout', 'setInterval', 'performance'].map((name) => ({ name, message: 'Use host.clock.' })),
      ],
      'no-restricted-imports': [
        'error',
        'node:os',
        'node:child_process',
        'node:timers',
        'node:timers/promises',
        'node:dgram',
        'node:dns',
        'node:dns/promises',
        {
          name: 'node:net',
          importNames: ['connect', 'createConnection', 'Socket'],
          message: 'Use host.network.',
        },
      ],
      'pact/no-restricted-syntax': [
        'error',
        {
          selector: 'MemberExpression[object.name="process"][property.name=/^(arch|hrtime)$/]',
          message: 'Use host.kernel.',
        },
        { selector: 'NewExpression[callee.name="Date"][arguments.length=0]', message: 'Use host.clock.' },
        {
          selector: `CallExpression[callee.name=/Sync$|^read|^listFolder$|^statOf$|^targetOf$/]:matches(${[
            'arguments.0.value',
            'arguments.0.quasis.0.value.raw',
          ]
            .map((text) => `[${text}=/^\\x2F/]`)
            .join()})`,
          message: 'A path begins with host.root, host.state, host.run or host.kernel.proc.',
        },
      ],
    },
  },
  {
    // The simulated timers need the real event loop.
    files: ['packages/fleet/src/**/*.ts'],
    excludeFiles: ['packages/fleet/src/testing/simulated-timers.ts'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...['setTimeout', 'setInterval', 'setImmediate', 'performance', 'globalThis'].map((name) => ({
          name,
          message: 'Use host.timers.',
        })),
      ],
      'no-restricted-properties': [
        'error',
        ...SKIPPED_TESTS,
        ...['Date.now', 'process.hrtime', 'process.uptime', 'AbortSignal.timeout'].map((name) => {
          const [object, property] = name.split('.') as [string, string];
          return { object, property, message: 'Use host.timers.' };
        }),
      ],
      'no-restricted-imports': [
        'error',
        'node:timers',
        'node:timers/promises',
        'timers',
        'timers/promises',
        { name: 'node:perf_hooks', importNames: ['performance'], message: 'Use host.timers.' },
        { name: 'node:process', importNames: ['hrtime', 'uptime'], message: 'Use host.timers.' },
        { name: 'node:os', importNames: ['uptime'], message: 'Use host.timers.' },
        { name: '@pact-journal/raft-core', importNames: ['systemClock'], message: 'Use host.timers.' },
        {
          name: '@pact-journal/utilities/internal/timing',
          allowImportNames: ['doubled'],
          message: 'Use timers.ts.',
        },
      ],
      'pact/no-restricted-syntax': [
        'error',
        { selector: 'NewExpression[callee.name="Date"][arguments.length=0]', message: 'Use host.timers.' },
        {
          selector: ':matches(CallExpression, Property, VariableDeclarator) > Identifier[name="Date"]',
          message: 'Use host.timers.',
        },
      ],
    },
  },
  {
    files: PURE,
    excludeFiles: ONLY_ON_NODE,
    rules: {
      'no-restricted-globals': [
        'error',
        ...IMPURE_GLOBALS.map((name) => ({ name, message: 'This folder is pure.' })),
      ],
      'no-restricted-properties': [
        'error',
        ...SKIPPED_TESTS,
        { object: 'Math', property: 'random', message: 'Chance comes in as a seeded generator.' },
        ...['allocUnsafe', 'allocUnsafeSlow'].map((property) => ({
          object: 'Buffer',
          property,
          message: 'Its content depends on the process.',
        })),
      ],
      'no-restricted-imports': [
        'error',
        {
          paths: [{ name: 'node:crypto', allowImportNames: ['hash'], message: 'This folder is pure.' }],
          patterns: [{ group: ['node:*', 'node:*/*', '!node:crypto'], message: 'This folder is pure.' }],
        },
      ],
      'pact/no-restricted-syntax': [
        'error',
        {
          // `new Date(ms).toISOString()` reads neither the clock nor the time zone.
          selector:
            "NewExpression[callee.name='Date']:not(MemberExpression[property.name='toISOString'] > NewExpression[arguments.length=1]), CallExpression[callee.name='Date'], CallExpression[callee.object.name='Date'][callee.property.name='now']",
          message: 'Time comes in as data.',
        },
        {
          selector:
            'AwaitExpression, FunctionDeclaration[async=true], FunctionExpression[async=true], ArrowFunctionExpression[async=true], NewExpression[callee.name="Promise"], MemberExpression[object.name="Promise"]',
          message: 'This folder is synchronous.',
        },
      ],
    },
  },
];
