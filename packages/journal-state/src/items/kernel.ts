/** The names and values of sysctls. */
import { isOneLine } from './text.ts';

/** Returns the path below /proc/sys. In a name such as net/ipv4/conf/eth0.1/forwarding, a dot is no separator. */
export const pathOfSysctl = (key: string): string =>
  /^[^./]*\//u.test(key) ? key : key.replaceAll(/[./]/gu, (each) => (each === '.' ? '/' : '.'));

/** The middle of a long name can be a device, which has fewer rules. */
export function mistakeInSysctl(key: string): string | undefined {
  if (!isOneLine(key)) return 'expected a name on one line, such as vm.swappiness';
  const names = pathOfSysctl(key).split('/');
  const isWrong =
    /[\s=]/u.test(names.slice(0, 2).join() + (names.at(-1) ?? '')) ||
    names.includes('..') ||
    /^[./]?proc[./]sys[./]/u.test(key);
  return isWrong ? 'expected the name of a sysctl, such as vm.swappiness' : undefined;
}

export function omissionOfSysctl(key: string, value: string | null): string | undefined {
  if (!isOneLine(key) || key.includes('=')) return 'sysctl.d cannot hold this name';
  return value !== null && isOneLine(value) ? undefined : 'the value has several lines';
}
