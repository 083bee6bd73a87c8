/** Stryker starts vitest with this configuration. It has only the files that `pnpm mutate` has selected. */
import { testConfig } from '../../vitest.base.ts';

const files = JSON.parse(process.env['PACT_MUTATION_TESTS'] ?? '[]') as readonly string[];

export default testConfig(new Map(files.map((file) => [file, 'quick'])), 'quick');
