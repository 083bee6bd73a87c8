/** Kernel parameters of an image that does not run, from its configuration. */
import { join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { reasonToLeaveOut } from '../host/sysctls.ts';
import { listFolder, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';

/** Returns what administrators have set in /etc. The defaults of packages are in other folders. */
export function imageSysctls({ root, leftOut }: CaptureSource): readonly DeltaItem[] {
  const names = listFolder(join(root, 'etc/sysctl.d')).filter((name) => name.endsWith('.conf'));
  const paths = [...names.toSorted().map((name) => join('etc/sysctl.d', name)), 'etc/sysctl.conf'];
  const items: DeltaItem[] = [];
  for (const [key, value] of paths.flatMap((path) => parameters(readText(join(root, path)) ?? ''))) {
    const reason = key.includes('*') ? 'pattern for several parameters' : reasonToLeaveOut(key);
    if (reason === undefined) items.push(added(key, value));
    else leftOut.add('kernel', reason);
  }
  return sortedByKey(items);
}

/** sysctl.d(5). A minus before the name ignores errors. */
function parameters(text: string): readonly (readonly [string, string])[] {
  return text.split('\n').flatMap((line) => {
    const [, key, value = ''] = /^\s*-?\s*([^=\s#;][^=\s]*)\s*=\s*(.*?)\s*$/u.exec(line) ?? [];
    return key === undefined ? [] : [[withDots(key), value] as const];
  });
}

/** `net/ipv4/conf/eth0.5/forwarding` is another form of `net.ipv4.conf.eth0/5.forwarding`. */
function withDots(key: string): string {
  const [separator] = /[./]/u.exec(key) ?? [];
  return separator === '/' ? key.replace(/[./]/gu, (each) => (each === '/' ? '.' : '/')) : key;
}
