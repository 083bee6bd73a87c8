/** What the node has applied, and how to take it back. docs/internals/node-protocol.md describes the folder. */
import { digestOf } from '@pact-journal/boot-files/internal/protocol';
import { ExitError, say } from '../messages.ts';
import {
  exists,
  listFolder,
  makeDirectory,
  makePrivateFolder,
  readBytes,
  readText,
  removeFile,
  rename,
  statOf,
  writeDurably,
  writeFile,
} from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { removeTree } from '../system/trees.ts';

const FORMAT = 4;
/** Begins the subject of an item whose original is in a store. It takes format 4, and its value is the mount point. */
export const STORED = 'stored ';
/** A version that knows only format 2 would drop these originals, and with them the way back. */
const NEEDS_FORMAT_3 = /^(?:user|group|member|presence|edit|purge) /u;

/** The change that has caused something. */
export interface Origin {
  /** The entry with which it has arrived. */
  readonly since: number;
  readonly rollout?: number | undefined;
  /** For a way back: the first entry that it takes back. */
  readonly undoes?: number | undefined;
}

/** A declaration that a later one has replaced. A return to it runs the jobs again. */
export interface EarlierVersion {
  readonly digest: string;
  readonly replacedAt: number;
  readonly jobs: readonly string[];
}

export interface ItemRecord {
  readonly line: string;
  readonly origin: Origin;
  /** The entry with which the first declaration has arrived. */
  readonly began: number;
  readonly progress: 'intended' | 'failed' | 'done';
  readonly isEnded?: boolean | undefined;
  /** The keys of its originals. */
  readonly subjects: readonly string[];
  readonly earlier?: readonly EarlierVersion[] | undefined;
  /** Until it is done: the line that was applied before, and the jobs of the versions that it replaces. */
  readonly replaces?: string | undefined;
  readonly inheritedJobs?: readonly string[] | undefined;
  /** The change after which it differed. */
  readonly harmedBy?: Origin | undefined;
  /** The ID of a later mount that hides the path. */
  readonly coveredBy?: string | undefined;
  /** What the system has shown right after the change. */
  readonly printed?: string | undefined;
}

/** What must follow a change, such as the restart of a unit. It is stored before the change. */
export interface Job {
  readonly verb: string;
  readonly target: string;
  readonly itemId: string;
  readonly origin: Origin;
  /** The present declaration asks for it, so the unit must exist. */
  readonly isDeclared: boolean;
  /** The text of the reason. */
  readonly failure?: string;
  /** The name of its item. */
  readonly name?: string;
  /** It had failed before this change. */
  readonly hasFailedBefore?: boolean;
}

export const isCommand = ({ verb }: Job): boolean => verb === 'run' || verb === 'load';

/** It concerns no single unit. */
export const isSystemJob = ({ verb }: Job): boolean => verb === 'system' || verb === 'sysctl';

/** A derived item that an upgrade of this program must not apply. See apply/upgrade.ts. */
interface Deferral {
  /** A digest of the declaration that the earlier version applied. */
  readonly source: string;
  /** The newest entry at the time of the upgrade. */
  readonly since: number;
  /** False while a later commit of the declaration is in effect. */
  readonly isActive: boolean;
}

export const isDeferred = ({ deferrals }: NodeRecords, id: string): boolean =>
  deferrals?.[id]?.isActive === true;

export interface NodeRecords {
  /** By the IDs of the items, in the order of their arrival. */
  readonly records: Map<string, ItemRecord>;
  /** The state of each path, sysctl or unit before its first declaration. Several items can share one. */
  readonly originals: Map<string, unknown>;
  readonly jobs: Map<string, Job>;
  /** The folders that this program has created. */
  readonly folders: Set<string>;
  /** The records that began up to this entry are from a program that knows no stores. */
  withoutStoresUntil: number;
  /** By the IDs of the items. Undefined if an earlier version has written the records. */
  deferrals?: Record<string, Deferral> | undefined;
}

interface StoredRecords {
  readonly format: number;
  readonly records: readonly [string, ItemRecord][];
  readonly originals: readonly [string, unknown][];
  readonly jobs: readonly [string, Job][];
  readonly folders: readonly string[];
  readonly withoutStoresUntil: number;
  readonly deferrals: NodeRecords['deferrals'];
}

const recordsOf = (stored: Partial<StoredRecords>): NodeRecords => ({
  records: new Map(stored.records),
  originals: new Map(stored.originals),
  jobs: new Map(stored.jobs),
  folders: new Set(stored.folders),
  deferrals: stored.deferrals,
  withoutStoresUntil:
    stored.withoutStoresUntil ??
    (stored.records ?? []).reduce((newest, [, { began }]) => Math.max(newest, began), -1),
});

export const noRecords = (): NodeRecords => recordsOf({});

/** Returns where the original of a path is kept. Its subject is the path itself. */
export const copyPath = ({ state }: Host, path: string): string => `${state}/originals/${digestOf(path)}`;

/** `name`: a verb and a target, such as `restart/munge.service`. Returns the key of the job if it is new. */
export function addJob(
  { jobs }: NodeRecords,
  name: string,
  cause: Omit<Job, 'verb' | 'target'>,
): string | undefined {
  const slash = name.indexOf('/');
  const [verb, target, key] = [name.slice(0, slash), name.slice(slash + 1), `${cause.itemId} ${name}`];
  const opposite = verb === 'start' ? 'stop' : verb === 'stop' ? 'start' : undefined;
  if (opposite !== undefined)
    for (const [other, job] of jobs) if (job.verb === opposite && job.target === target) jobs.delete(other);
  const known = jobs.get(key);
  jobs.set(key, {
    ...cause,
    verb,
    target,
    hasFailedBefore: known?.hasFailedBefore === true || known?.failure !== undefined,
  });
  return known === undefined ? key : undefined;
}

/** Damaged records must not keep a node from booting, so a run that can write puts them aside. */
export function loadRecords({ state, clock }: Host, canWrite: boolean): NodeRecords {
  const path = `${state}/records.json`;
  if (statOf(path) === undefined) return recordsOf({});
  const text = readBytes(path).toString();
  try {
    const stored = JSON.parse(text) as StoredRecords;
    if (stored.format > FORMAT)
      throw new ExitError(3, `a newer pact-node has written ${path}: install that version`);
    if (stored.format >= 2) return recordsOf(stored);
  } catch (error) {
    if (error instanceof ExitError) throw error;
  }
  if (!canWrite) throw new ExitError(3, `${path} is damaged: run pact-node apply`);
  const aside = `${state}/damaged-${String(clock.nowMs())}`;
  makeDirectory(aside);
  for (const name of ['originals', 'records.json'])
    if (exists(`${state}/${name}`)) rename(`${state}/${name}`, `${aside}/${name}`);
  say(`${path} is damaged, so earlier changes cannot be reverted. The former files are now in ${aside}`);
  return recordsOf({});
}

/** Returns the records in a store without entering its directories as a declared path would. A damaged file has none. */
export function peekRecords(store: string): readonly ItemRecord[] {
  const text = readText(`${store}/records.json`) ?? '{}';
  try {
    return [...recordsOf(JSON.parse(text) as StoredRecords).records.values()];
  } catch {
    return [];
  }
}

/** The records are durable when this returns. */
export function saveRecords(
  { state }: Host,
  { records, originals, jobs, folders, withoutStoresUntil, deferrals }: NodeRecords,
): void {
  const has = (isWanted: (subject: string) => boolean): boolean => [...originals.keys()].some(isWanted);
  const stored: StoredRecords = {
    format: has((each) => each.startsWith(STORED))
      ? FORMAT
      : has((each) => NEEDS_FORMAT_3.test(each))
        ? 3
        : 2,
    records: [...records],
    originals: [...originals],
    jobs: [...jobs],
    folders: [...folders],
    withoutStoresUntil,
    deferrals,
  };
  writeDurably(`${state}/records.json`, JSON.stringify(stored));
  // The dracut module of every version looks for such a name.
  const marker = `${state}/items/interface-declared`;
  if (stored.records.some(([id]) => id.startsWith('interface-'))) {
    makePrivateFolder(`${state}/items`);
    writeFile(marker, '');
  } else removeFile(marker);
}

/** Call this after the records are saved. */
export function removeUnusedCopies(host: Host, { originals }: NodeRecords): void {
  const unused = new Set(listFolder(`${host.state}/originals`));
  for (const [subject, original] of originals) if (original !== null) unused.delete(digestOf(subject));
  for (const name of unused) removeTree(`${host.state}/originals/${name}`);
}
