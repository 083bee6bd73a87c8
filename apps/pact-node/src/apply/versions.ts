/** Derives the record of an item's next declaration, and recognizes a way back. Pure. */
import {
  parseItem,
  versionOf,
  type BundleHeader,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { withoutPart } from '../bundle/bundle.ts';
import { isCommandJob } from '../jobs/commands.ts';
import { kindOf } from '../kinds/table.ts';
import { cached } from '../scene.ts';
import type { ItemRecord, Origin } from '../state/records.ts';

const EARLIER_VERSIONS_MAX = 16;

export interface BundleArrival {
  readonly header: BundleHeader;
  /** The whole bundle takes back the entries from this one on. */
  readonly undoes?: number | undefined;
}

const withoutParts = cached((names: ReadonlySet<string>) => new Set([...names].map(withoutPart)));

export function originOf(
  { name }: BundleItem,
  { header: { sequence, rollout }, undoes }: BundleArrival,
): Origin {
  const names = rollout?.names;
  const isOwn = names === undefined || names.has(name) || withoutParts(names).has(name);
  return { since: sequence, undoes, rollout: isOwn ? rollout?.id : undefined };
}

/** A new command takes the place of the old one. */
const unitOf = (job: string): string => (job.startsWith('run/') ? 'run' : job.slice(job.indexOf('/')));
const appliedLine = ({ progress, line, replaces }: ItemRecord): string | undefined =>
  progress === 'done' ? line : replaces;

/** Returns the same record if the declaration is not new. */
export function recordOfDeclaration(
  item: BundleItem,
  record: ItemRecord | undefined,
  arrival: BundleArrival,
): ItemRecord {
  const { line } = item;
  if (record?.line === line && record.isEnded !== true)
    return record.progress === 'done'
      ? { ...record, progress: 'intended', replaces: line, origin: { ...record.origin, undoes: undefined } }
      : record;
  const origin = originOf(item, arrival);
  if (record === undefined) return { line, origin, began: origin.since, progress: 'intended', subjects: [] };
  const last = parseItem(record.line);
  // A known problem can get another message, as during an outage of a file server. The newest entry has not caused it.
  if (kindOf(item).isProblem === true && last.type === item.type && record.isEnded !== true)
    return { ...record, line };

  const { began, subjects, earlier = [], inheritedJobs = [] } = record;
  const next = {
    line,
    began,
    subjects,

    progress: 'intended',
    replaces: appliedLine(record),
  } as const;
  const lastJobs = [...last.jobs, ...inheritedJobs];
  if (versionOf(last) === versionOf(item)) return { ...next, origin, earlier, inheritedJobs: lastJobs };
  const back = earlier.findIndex(({ digest }) => digest === versionOf(item));
  if (back >= 0) {
    const undone = earlier.slice(back);
    return {
      ...next,
      origin: { ...origin, undoes: undone[0]?.replacedAt },
      earlier: earlier.slice(0, back),
      inheritedJobs: [...new Set([...lastJobs, ...undone.flatMap(({ jobs }) => jobs)])],
    };
  }
  // After a boot from a clean image, a way back looks like a new version. So the units of the last version get this one too.
  const inherited = lastJobs.filter((job) => !item.jobs.some((own) => unitOf(own) === unitOf(job)));
  const replaced = { digest: versionOf(last), replacedAt: origin.since, jobs: [...item.jobs, ...inherited] };
  return {
    ...next,
    origin,
    inheritedJobs: inherited,
    earlier: [...earlier, replaced].slice(-EARLIER_VERSIONS_MAX),
  };
}

export function recordOfEnd(
  item: BundleItem,
  known: ItemRecord | undefined,
  arrival: BundleArrival,
): ItemRecord {
  const record = known ?? recordOfDeclaration(item, undefined, arrival);
  if (record.isEnded === true) return record;
  const { began, earlier = [], inheritedJobs = [] } = record;
  const jobs = [...item.jobs, ...inheritedJobs, ...earlier.flatMap((version) => version.jobs)];
  // A file that its check has refused leaves nothing to undo.
  const wasNeverThere = record.progress === 'failed' && record.replaces === undefined;
  return {
    ...record,
    isEnded: true,
    progress: 'intended',
    origin: { ...originOf(item, arrival), undoes: began },
    replaces: appliedLine(record),
    inheritedJobs: [...new Set(wasNeverThere ? jobs.filter((job) => !isCommandJob(job)) : jobs)],
  };
}
