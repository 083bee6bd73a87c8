import { isOneLine, linkTo, textFile } from '../system-file.ts';
import type { ItemsByKey, OmittedItem, Translation } from '../system-file.ts';

const PATH = '/etc/sysctl.d/90-pact.conf';
/** The file with the last name wins, and many images link /etc/sysctl.conf as 99-sysctl.conf. */
const READ_LAST = linkTo('90-pact.conf', '/etc/sysctl.d/zz-pact.conf');

/** Translates sysctls. */
export function kernelFiles(items: ItemsByKey): Translation {
  const lines: string[] = [];
  const leftOut: OmittedItem[] = [];
  for (const [key, { value }] of items) {
    if (!isOneLine(key) || key.includes('='))
      leftOut.push({ kind: 'kernel', key, reason: 'sysctl.d cannot hold this name' });
    // With `-`, a parameter that this kernel does not have, or that is read-only, does not fail the whole service.
    else if (value !== null && isOneLine(value)) lines.push(`-${key} = ${value}`);
    else leftOut.push({ kind: 'kernel', key, reason: 'the value has several lines' });
  }
  return { files: lines.length === 0 ? [] : [textFile(PATH, lines), READ_LAST], leftOut };
}

/** Returns why a key is not the name of a sysctl, or undefined. */
export function problemOfSysctl(key: string): string | undefined {
  return isOneLine(key) ? undefined : 'expected a name on one line, such as vm.swappiness';
}
