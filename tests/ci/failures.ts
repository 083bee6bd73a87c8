/**
 * Remembers the tasks whose latest run has failed, by turbo's hash of their inputs. turbo records only passes, and keeps
 * one after a later failure.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';

const DIRECTORY = join(root, '.turbo', 'failed');

export const hasFailed = (hash: string): boolean => existsSync(join(DIRECTORY, hash));

export function markFailed(hash: string): void {
  mkdirSync(DIRECTORY, { recursive: true });
  writeFileSync(join(DIRECTORY, hash), '');
}

export const markPassed = (hash: string): void => rmSync(join(DIRECTORY, hash), { force: true });
