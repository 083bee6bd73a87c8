/** Vitest loads this file before each test file. It keeps the files that share a process from affecting each other. */
import { afterAll, vi } from 'vitest';
import { root } from '../lib/workspace.mjs';

process.chdir(root);
// The helpers of the tests register hooks when they load, so each file loads them again. The product's modules stay.
vi.resetModules();

const environment = { ...process.env };
afterAll(() => {
  vi.restoreAllMocks().unstubAllGlobals().unstubAllEnvs();
  for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
});
