import { existsSync, writeFileSync } from 'node:fs';
import { withFileLock } from '../lib/file-lock.ts';

/** Calls `build` unless some process has already built `path`. A second caller waits for the first. */
export function buildOnce(path: string, build: () => void): void {
  withFileLock(`${path}.lock`, () => {
    if (existsSync(`${path}.built`)) return;
    build();
    writeFileSync(`${path}.built`, '');
  });
}
