/** Decides which lint rules apply to which files. The rules are in scripts/lint-rules. */
import { defineConfig, type OxlintOverride } from 'oxlint';
import { COMMON_RULES, JAVASCRIPT_RULES, TYPESCRIPT_RULES } from './scripts/lint-rules/general.ts';
import { RESTRICTIONS } from './scripts/lint-rules/restrictions.ts';

/** Older files with a harmless finding. The patterns still match if a test moves. The list only gets shorter. */
const EXEMPTIONS: OxlintOverride[] = [
  {
    // They cast the result of an optional chain. If it is undefined, the test fails as it should.
    files: [
      '**/rpc-server/test/**/server.test.ts',
      '**/raft/discovery.test.ts',
      '**/services/services.test.ts',
    ],
    rules: { 'no-unsafe-optional-chaining': 'off' },
  },
  {
    files: ['**/test/rollouts/requests.ts', '**/journal-state/test/**/{check-steps,node-lists}.test.ts'],
    rules: { 'typescript/no-unnecessary-type-assertion': 'off' },
  },
  {
    // oxlint misses the use of a variable in a comma expression.
    files: ['**/raft/test/**/replicas.test.ts'],
    rules: { 'no-unused-vars': 'off' },
  },
  {
    // oxlint misses the use of `#a` in `this.#a.#b`.
    files: ['packages/site-config/src/import/ansible-references.ts'],
    rules: { 'no-unused-private-class-members': 'off' },
  },
];

export default defineConfig({
  options: { typeAware: true, denyWarnings: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript'],
  jsPlugins: ['./scripts/lint-rules/plugin.ts'],
  // Only the listed rules run, so a new version of oxlint adds none.
  categories: { correctness: 'off' },
  // oxlint also skips the files in .gitignore.
  ignorePatterns: ['**/gen/**'],
  rules: COMMON_RULES,
  overrides: [
    {
      files: ['**/*.{js,mjs,cjs}'],
      globals: {
        process: 'readonly',
        console: 'readonly',
        performance: 'readonly',
        URL: 'readonly',
        setTimeout: 'readonly',
        Buffer: 'readonly',
      },
      rules: JAVASCRIPT_RULES,
    },
    { files: ['**/*.cjs'], env: { commonjs: true } },
    { files: ['**/*.{ts,tsx}'], rules: TYPESCRIPT_RULES },
    {
      files: ['**/{test,conformance,sim}/**/*.ts', 'tests/{system,long,support}/**/*.ts'],
      rules: {
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/unbound-method': 'off',
      },
    },
    {
      // The wiring of the server reads from top to bottom.
      files: ['apps/journal-server/src/server/{parts,wiring/*}.ts'],
      rules: { 'no-use-before-define': ['error', { functions: false }] },
    },
    {
      // Only `require` loads one of two modules at once in a bundle.
      files: ['packages/raft/src/bundlers/node-cron.ts'],
      rules: { 'typescript/no-require-imports': 'off' },
    },
    ...RESTRICTIONS,
    ...EXEMPTIONS,
  ],
});
