/** Records manual changes with their time, and their repair. */
import { dirname } from 'node:path';
import { textOf, type BundleItem, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../scene.ts';
import { bestEffort, readLines, statOf, writeFile } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { note } from './script.ts';

interface Finding {
  readonly item: BundleItem;
  readonly difference: Reason | string | undefined;
  readonly obstacle?: unknown;
}

const FILES_MAX = 100;

/** Returns undefined unless the item is a file. The file of an account does not change with the account. */
export const pathIn = (name: string): string | undefined =>
  /^files (?!\/etc\/pact\/(?:users|groups)\/)(\/.*)/su.exec(name)?.[1];

/** Call it before a run changes anything. Returns the findings of manual changes. */
export async function noteDrift(
  { host, bundle, state }: Scene,
  findings: readonly Finding[],
): Promise<readonly Finding[]> {
  if (!host.hasSystemd || bundle.header.recordedGroups === undefined) return [];
  const manual = findings.filter(({ item, difference, obstacle }) => {
    const record = state.records.get(item.id);
    const isSettled =
      record?.progress === 'done' && record.line === item.line && (record.harmedBy ?? obstacle) === undefined;
    // Only files outlast a reboot.
    return (
      isSettled &&
      difference !== undefined &&
      (host.isBooting ? pathIn(item.name) !== undefined : item.name !== '')
    );
  });
  const noted = readLines(`${host.run}/drift`);
  const present: string[] = [];
  for (const { item, difference = '' } of manual.slice(0, FILES_MAX)) {
    const path = pathIn(item.name);
    if (path === undefined) continue;
    const changeOf = (file: string): number | undefined =>
      bestEffort(() => statOf(host.root + file))?.ctimeMs;
    const key = `${item.id} ${String(changeOf(path))}`;
    const changedMs = changeOf(path) ?? changeOf(dirname(path)) ?? host.clock.nowMs();
    if (!noted.includes(key))
      await note(
        host,
        'drift',
        changedMs,
        `${item.name} (${typeof difference === 'string' ? difference : textOf(difference)})`,
      );
    present.push(key);
  }
  try {
    if (present.join() !== noted.join()) writeFile(`${host.run}/drift`, present.join('\n'));
  } catch {
    // The next run records these changes again.
  }
  return manual;
}

/** `isRepaired` gets the ID of an item. */
export async function noteRepairs(
  host: Host,
  manual: readonly Finding[],
  isRepaired: (id: string) => boolean,
): Promise<void> {
  const names = new Set(manual.flatMap(({ item }) => (isRepaired(item.id) ? item.name : [])));
  if (names.size > 0) await note(host, 'repair', 0, `repaired ${[...names].join(', ').slice(0, 30_000)}`);
}
