/** Removes accounts, and keeps them in the state folder for an undo. That file has password hashes, so only root can read it. */
import { FILE, parseItem, versionOf, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { accountAt } from '@pact-journal/boot-files/internal/translation';
import { say } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import type { ItemRecord, NodeRecords } from '../../state/records.ts';
import { readJson, writeDurably } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { rowsOf } from './database.ts';
import {
  joinLists,
  leaveLists,
  putRows,
  rowIn,
  takeRows,
  type AccountRows,
  type AccountType,
} from './rows.ts';
import { editTables } from './tables.ts';

/** Stands for the declarations of an account that the node has not created. */
export const OF_IMAGE = 'image';
const PER_NAME_MAX = 8;

export interface RemovedAccount extends AccountRows {
  readonly type: AccountType;
  readonly name: string;
  /** The declarations that it has had. Only one of them brings it back, because another one can mean another person. */
  readonly versions: readonly string[];
  /** The fields of a user that have changed on the node, and that its last declaration has left open. */
  readonly gained?: Readonly<Record<string, string | undefined>>;
}

const pathOn = ({ state }: Host): string => `${state}/removed-accounts.json`;
const save = (host: Host, all: readonly RemovedAccount[]): void =>
  writeDurably(pathOn(host), JSON.stringify(all));

/** The newest comes first. */
export const removedOn = (host: Host): readonly RemovedAccount[] =>
  (readJson(pathOn(host)) ?? []) as RemovedAccount[];

const isAccountFile = ({ type, key }: BundleItem): boolean =>
  type === FILE.type && accountAt(key) !== undefined;

/** The records as the last run has left them. Call it before the first step, because a step deletes the record of an ended item. */
export const formerRecords = cached(({ records }: NodeRecords) => new Map(records));

const formerFiles = cached(
  (state: NodeRecords) =>
    new Map(
      [...formerRecords(state).values()].flatMap((record): [string, ItemRecord][] => {
        const item = parseItem(record.line);
        return isAccountFile(item) ? [[item.name, record]] : [];
      }),
    ),
);
const declaredFiles = cached(
  ({ items }: Scene['bundle']) => new Map(items.filter(isAccountFile).map((item) => [item.name, item])),
);

/** The file of an account has its whole declaration, with its keys and groups. A line in sysusers.d has no such file. */
export const declaredVersion = ({ bundle }: Scene, item: BundleItem): string =>
  versionOf(declaredFiles(bundle).get(item.name) ?? item);

export function formerVersions({ state }: Scene, item: BundleItem): readonly string[] {
  const {
    line,
    replaces,
    earlier = [],
  } = formerFiles(state).get(item.name) ?? formerRecords(state).get(item.id) ?? {};
  return [
    ...[line, replaces].flatMap((each) => (each === undefined ? [] : versionOf(parseItem(each)))),
    ...earlier.map(({ digest }) => digest),
  ];
}

export const findRemoved = (
  all: readonly RemovedAccount[],
  type: AccountType,
  name: string,
  version: string,
): RemovedAccount | undefined =>
  all.find((each) => each.type === type && each.name === name && each.versions.includes(version));

/** Returns false if another account has got one of its IDs. It must then be created with a new one before it is brought back. */
export const hasFreeIds = (host: Host, { name, rows }: RemovedAccount): boolean =>
  (['passwd', 'group'] as const).every((table) => {
    const id = rowIn(rows, table, name)?.[2];
    return [...rowsOf(host, table).values()].every((row) => row[2] !== id || row[0] === name);
  });

/** Also works while a user has processes. `withGroup` removes the group with the user's name too. */
export function removeAccount(
  scene: Scene,
  account: Omit<RemovedAccount, keyof AccountRows>,
  withGroup = false,
): Promise<void> {
  const { type, name } = account;
  return editTables(scene, (tables) => {
    const all = removedOn(scene.host);
    const rows = { ...takeRows(tables, type, name), ...(withGroup && takeRows(tables, 'group', name)) };
    // A removed group must not bring a later user of this name back as its member.
    const lists =
      type === 'user'
        ? [tables, ...all.map((each) => each.rows)].flatMap((each) => leaveLists(each, name))
        : [];
    // A removed account has the other versions: an earlier one, or this one if its removal was interrupted.
    const versions = account.versions.filter(
      (version) => findRemoved(all, type, name, version) === undefined,
    );
    if (versions.length === 0 || rowIn(rows, type === 'user' ? 'passwd' : 'group', name) === undefined)
      return;
    const oldest = all.filter((each) => each.type === type && each.name === name).slice(PER_NAME_MAX - 1);
    save(scene.host, [
      { ...account, versions, rows, lists },
      ...all.filter((each) => !oldest.includes(each)),
    ]);
  });
}

export function forgetRemoved(
  host: Host,
  { type, name, versions }: RemovedAccount,
  all = removedOn(host),
): void {
  const found = findRemoved(all, type, name, versions[0] ?? '');
  if (found !== undefined)
    save(
      host,
      all.filter((each) => each !== found),
    );
}

export async function bringBack(scene: Scene, account: RemovedAccount): Promise<void> {
  const [{ name, rows, lists }, all] = [account, removedOn(scene.host)];
  await editTables(scene, (tables) => {
    for (const table of putRows(tables, name, rows))
      say(`${name} does not get its former range in /etc/${table}, because another user has it now`);
    // The membership in a removed group returns with that group.
    let left = joinLists(tables, name, lists);
    for (const other of all) left = joinLists(other.rows, name, left);
  });
  forgetRemoved(scene.host, account, all);
}
