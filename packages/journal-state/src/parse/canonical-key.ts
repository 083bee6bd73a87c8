/** One spelling for each key, so that two spellings cannot have two values. */
import type { DeltaKind } from '../types.ts';

/** systemd.unit(5) */
const UNIT_TYPE = /\.(?:service|socket|device|mount|automount|swap|target|path|timer|slice|scope)$/u;

/**
 * Returns the canonical spelling: kernel parameters with dots, as sysctl(8) prints them, units with their type, as
 * systemctl(1) completes them, and paths without repeated or trailing slashes.
 */
export function canonicalKey(kind: DeltaKind, key: string): string {
  if (kind === 'kernel') return canonicalSysctl(key);
  if (kind === 'services') return UNIT_TYPE.test(key) ? key : `${key}.service`;
  if ((kind !== 'mounts' && kind !== 'files') || !key.startsWith('/')) return key;
  return normalPath(key);
}

function normalPath(path: string): string {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return `/${names.join('/')}`;
}

/** sysctl(8): the first separator decides which character separates, and the other one is part of a name. */
function canonicalSysctl(key: string): string {
  if (!key.includes('/')) return key;
  const separator = /[./]/.exec(key)?.[0];
  if (separator !== '/') return key;
  return key.replace(/[./]/g, (found) => (found === '/' ? '.' : '/'));
}
