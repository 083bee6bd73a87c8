/** A recorded pass counts only as long as this host's programs keep their versions. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Returns a hash that changes when a line of `versions` has changed or gone since the previous call with this `file`. A new
 * line does not change it: the suites install programs themselves, and an interrupted run must not lose its passes for that.
 */
export function fingerprintOf(versions: readonly string[], file: string): string {
  const [previous = '', ...known] = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const present = new Set(versions);
  const isUnchanged = known.length > 0 && known.every((line) => present.has(line));
  const fingerprint = isUnchanged ? previous : hash('sha256', [previous, ...versions].join('\n'));
  // A user can then read the passes that root has recorded.
  if (isUnchanged && known.length === versions.length) return fingerprint;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, [fingerprint, ...versions].join('\n'));
  return fingerprint;
}
