/** firewalld remembers the handles of its rules, and can own its table. So only firewalld itself restores it. */
import { readLines } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { attempt, minus, outputOf, withoutChange, type Versions } from './versions.ts';

export interface Zones {
  readonly defaultZone: string | undefined;
  /** Such as `public port=22/tcp`. */
  readonly settings: readonly string[];
}

const LIST = /^ {2}(interface|source|service|port|protocol|source-port|icmp-block)s: (.*)/u;

/** Returns undefined if firewalld does not answer. */
export async function readZones(host: Host): Promise<Zones | undefined> {
  let zone = '';
  const settings = (await outputOf(host, 'firewall-cmd', '--list-all-zones'))?.split('\n').flatMap((line) => {
    zone = /^\S+/u.exec(line)?.[0] ?? zone;
    if (line.startsWith('\t'))
      return `${zone} ${line.startsWith('\trule') ? 'rich-rule' : 'forward-port'}=${line.trim()}`;
    const [, option = '', values = ''] = LIST.exec(line) ?? [];
    return values.match(/\S+/gu)?.map((value) => `${zone} ${option}=${value}`) ?? [];
  });
  const [defaultZone] = readLines(`${host.root}/etc/firewalld/firewalld.conf`).flatMap(
    (line) => /^DefaultZone=(\S+)/u.exec(line)?.[1] ?? [],
  );
  return settings && { defaultZone, settings };
}

/** A reload drops the settings that are not permanent, so they are set again. Returns the failures. */
export async function restoreZones(
  host: Host,
  [before, cutOff, present]: Versions<Zones>,
  endsPanic: boolean,
): Promise<readonly string[]> {
  const failures: string[] = [];
  const run = async (...args: readonly string[]): Promise<void> =>
    void failures.push(...(await attempt(host, ['firewall-cmd', ...args])));
  if (endsPanic) await run('--panic-off');
  if (before.defaultZone !== undefined && before.defaultZone !== cutOff.defaultZone)
    await run(`--set-default-zone=${before.defaultZone}`);
  await run('--reload');
  const wanted = withoutChange([before.settings, cutOff.settings, present.settings]);
  const loaded = (await readZones(host))?.settings ?? wanted;
  for (const [verb, settings] of [
    ['remove', minus(loaded, wanted)],
    ['add', minus(wanted, loaded)],
  ] as const)
    for (const setting of settings) {
      const space = setting.indexOf(' ');
      await run(`--zone=${setting.slice(0, space)}`, `--${verb}-${setting.slice(space + 1)}`);
    }
  return failures;
}
