/** vitest loads this file before each test file. The previous mutant must not be active while that file loads. */
import { inject } from 'vitest';

const { __stryker__: stryker } = globalThis as { __stryker__?: { activeMutant?: string } };
if (inject('mutantActivation' as never) === 'runtime') delete stryker?.activeMutant;
