/** Vitest loads this file before each test file. It tells the summary reporter how much CPU time the file has used. */
import { afterAll, TestRunner } from 'vitest';
import { cpuSeconds } from './cpu-time.ts';

declare module 'vitest' {
  interface TaskMeta {
    cpuSeconds?: number;
  }
}

const before = cpuSeconds();
const { file } = TestRunner.getCurrentSuite();
// Hooks run in reverse order, so the file has stopped its servers by then.
afterAll(() => {
  file.meta.cpuSeconds = cpuSeconds() - before;
});
