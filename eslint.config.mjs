import js from '@eslint/js';
import prettier from 'eslint-config-prettier';
import tseslint from 'typescript-eslint';

/** Where nothing may depend on time, chance or the machine: the same input gives the same output, everywhere. */
const PURE = [
  'packages/raft-core/src/core/**/*.ts',
  'packages/raft/src/coordination/state/**/*.ts',
  'packages/journal-state/src/**/*.ts',
  'apps/pact-node/src/follow/decide/**/*.ts',
];
/** Entries of their own, which no pure file imports. */
const ONLY_ON_NODE = ['packages/journal-state/src/node/**/*.ts'];
const IMPURE_GLOBALS = [
  'process',
  'Buffer',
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

export default tseslint.config(
  {
    ignores: [
      '**/dist/**',
      '**/gen/**',
      '**/node_modules/**',
      '**/.turbo/**',
      'coverage/**',
      'release/**',
      '.pact-journal/**',
    ],
  },
  js.configs.recommended,
  {
    files: ['**/*.ts', '**/*.tsx'],
    extends: [...tseslint.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { project: './tsconfig.json', tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'separate-type-imports' }],
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/no-non-null-assertion': 'error',
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: false },
      ],
      '@typescript-eslint/no-unnecessary-condition': 'off',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      '@typescript-eslint/prefer-promise-reject-errors': 'error',
      '@typescript-eslint/require-await': 'off',
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/ban-ts-comment': 'error',
      eqeqeq: 'error',
      'no-console': 'off',
      'no-constant-condition': ['error', { checkLoops: false }],
      'no-restricted-syntax': [
        'error',
        { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
        {
          selector:
            'CallExpression[callee.property.name=/^(skip|only|todo)$/][callee.object.name=/^(it|test|describe)$/]',
          message: 'A test runs, always and with all others.',
        },
      ],
    },
  },
  {
    files: ['apps/console/src/**'],
    languageOptions: {
      parserOptions: { project: './apps/console/tsconfig.json', tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      // Event handlers of elements are short functions.
      '@typescript-eslint/no-confusing-void-expression': 'off',
    },
  },
  {
    // The wiring of the server reads from top to bottom.
    files: ['apps/journal-server/src/server/{parts,wiring/*}.ts'],
    rules: { '@typescript-eslint/no-use-before-define': ['error', { functions: false }] },
  },
  {
    files: ['apps/pact-node/src/**/*.ts'],
    rules: {
      'no-restricted-properties': [
        'error',
        { object: 'process', property: 'uptime', message: 'The time comes from host.clock.' },
        { object: 'Date', property: 'now', message: 'The time comes from host.clock.' },
      ],
    },
    ignores: ['apps/pact-node/src/system/clock.ts'],
  },
  {
    // Each directory reaches the machine through `Host`, except those that implement it, set it up or connect to the journal.
    files: ['apps/pact-node/src/*/**/*.ts'],
    ignores: ['apps/pact-node/src/{commands,identity,journal,system}/**'],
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
      'no-restricted-syntax': [
        'error',
        {
          selector: 'MemberExpression[object.name="process"][property.name=/^(arch|hrtime)$/]',
          message: 'Use host.kernel.',
        },
        { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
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
    ignores: ['packages/fleet/src/testing/simulated-timers.ts'],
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
        ...['Date.now', 'process.hrtime', 'process.uptime', 'AbortSignal.timeout'].map((name) => {
          const [object, property] = name.split('.');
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
      'no-restricted-syntax': [
        'error',
        { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
        { selector: 'NewExpression[callee.name="Date"][arguments.length=0]', message: 'Use host.timers.' },
        {
          selector: ':matches(CallExpression, Property, VariableDeclarator) > Identifier[name="Date"]',
          message: 'Use host.timers.',
        },
      ],
    },
  },
  {
    // Only `require` loads one of two modules at once in a bundle.
    files: ['packages/raft/src/bundlers/node-cron.ts'],
    rules: { '@typescript-eslint/no-require-imports': 'off' },
  },
  {
    files: PURE,
    ignores: ONLY_ON_NODE,
    rules: {
      'no-restricted-globals': [
        'error',
        ...IMPURE_GLOBALS.map((name) => ({ name, message: 'This folder is pure.' })),
      ],
      'no-restricted-properties': [
        'error',
        { object: 'Math', property: 'random', message: 'Chance comes in as a seeded generator.' },
      ],
      'no-restricted-imports': [
        'error',
        { patterns: [{ group: ['node:*'], message: 'This folder is pure.' }] },
      ],
      'no-restricted-syntax': [
        'error',
        { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
        {
          selector:
            "NewExpression[callee.name='Date'], CallExpression[callee.object.name='Date'][callee.property.name='now']",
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
  {
    files: ['**/test/**/*.ts', '**/conformance/**/*.ts', '**/sim/**/*.ts'],
    rules: {
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/unbound-method': 'off',
    },
  },
  {
    files: ['**/*.mjs', '**/*.cjs', '**/bin/*.js'],
    languageOptions: {
      globals: {
        process: 'readonly',
        console: 'readonly',
        performance: 'readonly',
        URL: 'readonly',
        setTimeout: 'readonly',
        Buffer: 'readonly',
      },
    },
  },
  prettier,
);
