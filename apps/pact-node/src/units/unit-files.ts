/** Reads unit files, and the links that enable and mask units. It needs no running systemd. */
import { basename } from 'node:path';
import { parseUnitFile } from '@pact-journal/host-capture/internal/readers';
import { listFolder, readText, statOfTarget, targetOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { inBatches } from '../system/programs.ts';
import { templateOf } from './systemd.ts';

export const UNIT_FOLDERS = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map(
  (prefix) => `${prefix}/systemd/system`,
);

export type UnitLink = readonly [path: string, target: string];

export const controlOptions = ({ root }: Host): readonly string[] => [
  ...(root === '' ? [] : [`--root=${root}`]),
  '--no-reload',
];

/** systemctl enables a unit only by its real name. On Debian, sshd.service is another name of ssh.service. */
export function realName({ root }: Host, unit: string): string {
  const target = UNIT_FOLDERS.map((folder) => targetOf(`${root}${folder}/${unit}`)).find(
    (each) => each !== undefined && each !== '/dev/null' && !each.includes('@.'),
  );
  return basename(target ?? unit);
}

/** Also finds the file behind a mask. */
function fileOf({ root }: Host, unit: string): string | undefined {
  return [unit, templateOf(unit)]
    .flatMap((name) => UNIT_FOLDERS.map((folder) => `${root}${folder}/${name}`))
    .map((file) => (targetOf(file)?.startsWith('/') === true ? root + String(targetOf(file)) : file))
    .find((file) => statOfTarget(file)?.isFile());
}

/** Returns the other units that `systemctl enable` and `disable` change with this one. */
export function companionsOf(host: Host, unit: string): readonly string[] {
  const family = new Set([unit]);
  for (const each of family) {
    const dropIns = UNIT_FOLDERS.map((folder) => `${host.root}${folder}/${each}.d`).flatMap((folder) =>
      listFolder(folder).flatMap((name) => (name.endsWith('.conf') ? `${folder}/${name}` : [])),
    );
    const text = [fileOf(host, each) ?? '', ...dropIns].map((file) => readText(file) ?? '').join('\n');
    const [, N = '', p = '', i = ''] = /^(([^@]*)(?:@(.*))?)\.\w+$/u.exec(each) ?? [];
    for (const other of parseUnitFile(text).all('Install', 'Also').join(' ').match(/\S+/gu) ?? [])
      family.add(other.replaceAll(/%([Npi])/gu, (_, letter: 'N' | 'p' | 'i') => ({ N, p, i })[letter]));
  }
  return [...family].slice(1);
}

/** Returns the links that an administrator or this program can have made. */
export function readUnitLinks({ root }: Host): readonly UnitLink[] {
  const below = (folder: string): readonly UnitLink[] =>
    listFolder(root + folder).flatMap((name) => {
      const target = targetOf(`${root}${folder}/${name}`);
      if (target !== undefined) return [[`${folder}/${name}`, target] as const];
      return /\.(?:wants|requires|upholds)$/u.test(name) ? below(`${folder}/${name}`) : [];
    });
  return UNIT_FOLDERS.slice(0, 2).flatMap(below);
}

export const linksOf = (unit: string, links: readonly UnitLink[]): readonly UnitLink[] =>
  links.filter(([path, target]) => path.endsWith(`/${unit}`) || `/${target}`.endsWith(`/${unit}`));

/** Returns what `systemctl is-enabled` prints for each unit, or `missing`. */
export async function readFileStates(
  host: Host,
  all: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const states = new Map<string, string>();
  const ask = async (units: readonly string[]): Promise<void> => {
    const { stdout } = await host.programs.run('systemctl', [
      ...controlOptions(host),
      'is-enabled',
      '--',
      ...units,
    ]);
    const words = stdout.match(/\S+/gu) ?? [];
    if (words.length !== units.length && units.length > 1) for (const unit of units) await ask([unit]);
    else
      for (const [at, unit] of units.entries())
        states.set(unit, (words[at] ?? 'missing').replace('not-found', 'missing'));
  };
  // A missing unit ends the output, and an init script changes its order.
  const units = [...new Set(all)];
  for (const batch of inBatches(units.filter((unit) => fileOf(host, unit) !== undefined))) await ask(batch);
  for (const unit of units) if (!states.has(unit)) await ask([unit]);
  return states;
}
