/** Restores the sets of addresses that rules of iptables refer to. */
import type { Host } from '../../system/host.ts';
import { attempt, minus, outputOf, withoutChange, type Versions } from './versions.ts';

/** Returns the commands of `ipset save`, without entries that expire and figures that the kernel maintains. */
export async function readIpsets(host: Host): Promise<readonly string[] | undefined> {
  return (await outputOf(host, 'ipset', 'save'))
    ?.split('\n')
    .filter((line) => line !== '' && !/^add \S+ \S+ timeout [1-9]/u.test(line))
    .map((line) => line.replaceAll(/ (?:hashsize \d+|initval 0x\w+|packets \d+ bytes \d+)/gu, ''));
}

const wordsOf = (line: string, count: number): string =>
  line
    .split(' ')
    .slice(1, 1 + count)
    .join(' ');
const isSet = (line: string): boolean => line.startsWith('create ');

/** Returns the failures. `restoreRules` runs after the previous sets exist, and before the new ones are destroyed. */
export async function restoreIpsets(
  host: Host,
  [before, cutOff, present]: Versions<readonly string[] | undefined>,
  restoreRules: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  if (!before || !cutOff || !present) return restoreRules();
  const run = async (lines: readonly string[]): Promise<readonly string[]> =>
    lines.length === 0 ? [] : attempt(host, ['ipset', '-exist', 'restore', '-file'], `${lines.join('\n')}\n`);
  const wanted = withoutChange([before, cutOff, present]);
  const setsIn = (lines: readonly string[]): readonly string[] =>
    lines.filter(isSet).map((line) => wordsOf(line, 1));
  const missingSets = minus(setsIn(wanted), setsIn(present));
  const missing = minus(wanted, present);
  return [
    ...(await run([
      ...missing.filter((line) => isSet(line) && missingSets.includes(wordsOf(line, 1))),
      ...minus(present, wanted).flatMap((line) => (isSet(line) ? [] : `del ${wordsOf(line, 2)}`)),
      ...missing.filter((line) => !isSet(line)),
    ])),
    ...(await restoreRules()),
    ...(await run(minus(setsIn(present), setsIn(wanted)).map((name) => `destroy ${name}`))),
  ];
}
