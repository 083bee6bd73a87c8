/** Turns the observed and the declared state into ordered steps, each with its inverse. Pure. */
import { parseItem, signName, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { checkOf, isCheck, isCommandJob, runJob } from '../jobs/commands.ts';
import { LATER, STAGES } from '../kinds/kind.ts';
import { endRankOf, kindOf, ownsPath } from '../kinds/table.ts';
import type { ItemRecord } from '../state/records.ts';
import type { ItemFinding } from './observe.ts';
import { originOf, recordOfDeclaration, recordOfEnd, type BundleArrival } from './versions.ts';

export interface Situation extends BundleArrival {
  /** Manual changes are undone too. */
  readonly corrects: boolean;
  /** The run takes back the entries from this one on, so it repairs the items that they have harmed. */
  readonly repairsFrom: number | undefined;
  /** The losses that the administrator accepts in this run. */
  readonly acceptedLosses: readonly string[];
  readonly declared: readonly ItemFinding[];
  /** In the order of their arrival. */
  readonly ended: readonly ItemFinding[];
  readonly records: ReadonlyMap<string, ItemRecord>;
  readonly originals: ReadonlyMap<string, unknown>;
  /** The IDs of the items that were right when the run began. If one differs now, another step has caused that. */
  readonly wereRight: ReadonlySet<string>;
  /** The IDs of the items whose step this run has tried. */
  readonly tried: ReadonlySet<string>;
}

export interface PlannedStep {
  /** `accept` only records an item that is right. `wait` only records since when it waits. */
  readonly action: 'put' | 'accept' | 'wait' | 'restore';
  readonly stage: number;
  readonly finding: ItemFinding;
  readonly jobs: readonly string[];
  /** For `restore`: the subjects that get their originals back. */
  readonly released: readonly string[];
  /**
   * What takes the step back. It is stored before the step runs. The record has the replaced versions with their jobs. A `put` of
   * its line reverses a `restore`.
   */
  readonly inverse: {
    readonly record: ItemRecord;
    readonly originals: readonly (readonly [subject: string, unknown])[];
  };
}

function inverseOf(
  { present = [] }: ItemFinding,
  record: ItemRecord,
  { originals }: Situation,
): PlannedStep['inverse'] {
  const added = present.map(([subject]) => subject).filter((subject) => !record.subjects.includes(subject));
  return {
    record: added.length === 0 ? record : { ...record, subjects: [...record.subjects, ...added] },
    originals: present.filter(([subject]) => !originals.has(subject)),
  };
}

/** An undo reverses the order of the change: units first, then paths from the longest to the shortest, and mounts last. */
function endOrder({ item: a }: ItemFinding, { item: b }: ItemFinding): number {
  const isNested = (ownsPath(a) && ownsPath(b)) || (a.type === b.type && kindOf(a).redirects !== undefined);
  return isNested ? Number(a.key < b.key) - Number(a.key > b.key) : endRankOf(a) - endRankOf(b);
}

function planEndings(situation: Situation): readonly PlannedStep[] {
  const { declared, records, originals, tried } = situation;
  const ended = situation.ended.filter(({ item }) => !tried.has(item.id));
  if (ended.length === 0) return [];
  const needed = new Set(declared.flatMap(({ present = [] }) => present.map(([subject]) => subject)));
  return ended
    .toReversed()
    .sort(endOrder)
    .map((finding): PlannedStep => {
      const { item, obstacle, sight } = finding;
      const known = records.get(item.id);
      const record = recordOfEnd(item, known, situation);
      const inverse = known === undefined ? inverseOf(finding, record, situation) : { record, originals: [] };
      const kind = kindOf(item);
      const step = { stage: kind.endsInStage === true ? kind.stage : STAGES.endings, finding, inverse };
      const { subjects } = inverse.record;
      if (obstacle !== undefined && obstacle !== LATER) {
        // A path can stay out of reach forever. Giving it up discards its original, so only its exact name counts.
        const isGivenUp = ownsPath(item) && situation.acceptedLosses.includes(signName('item', item.key));
        return {
          ...step,
          action: subjects.length > 0 && !isGivenUp ? 'wait' : 'accept',
          jobs: [],
          released: [],
        };
      }
      const released = subjects.filter((subject) => !needed.has(subject));
      const own =
        kind.restoreJobs?.(
          sight,
          released.map((subject) => originals.get(subject)),
        ) ?? [];
      return { ...step, action: 'restore', released, jobs: [...(record.inheritedJobs ?? []), ...own] };
    });
}

/** A new command or check also runs if the node had its file already. */
const newCommands = (item: BundleItem, { replaces = '' }: ItemRecord): readonly string[] =>
  item.jobs
    .filter((job) => (isCommandJob(job) || isCheck(job)) && !parseItem(replaces).jobs.includes(job))
    .map((job) => (isCheck(job) ? runJob(checkOf(job, item.key)) : job));

/** `handedOver`: the subjects of the items that end. */
function planDeclaration(
  finding: ItemFinding,
  situation: Situation,
  handedOver: ReadonlySet<string>,
): PlannedStep | undefined {
  const { item, difference, obstacle, present = [] } = finding;
  const known = situation.records.get(item.id);
  const isSettled = known?.progress === 'done' && known.line === item.line && known.isEnded !== true;
  const isHeir = handedOver.size > 0 && present.some(([subject]) => handedOver.has(subject));
  if (isSettled && (difference === undefined || finding.isOnlyCompared === true) && !isHeir) return undefined;

  const isHarmed =
    known?.harmedBy !== undefined && known.harmedBy.since >= (situation.repairsFrom ?? Infinity);
  const isAffected = isHeir || isHarmed || finding.isOverdue === true || situation.wereRight.has(item.id);
  if (isSettled && !isAffected && !situation.corrects && obstacle === undefined) return undefined;

  let record = recordOfDeclaration(item, known, situation);
  if (isSettled && isAffected)
    record = { ...record, origin: { ...originOf(item, situation), rollout: situation.header.rollout?.id } };
  const action = obstacle !== undefined ? 'wait' : difference === undefined ? 'accept' : 'put';
  const jobs =
    action === 'put'
      ? [...item.jobs, ...(record.inheritedJobs ?? []), ...(finding.jobs ?? [])]
      : action === 'accept'
        ? newCommands(item, record)
        : [];
  // A mount that is away for a while changes nothing about a manual change below it.
  if (action === 'wait' && isSettled && !isAffected && !situation.corrects) record = known;
  return {
    action,
    stage: kindOf(item).stageOf?.(item, finding.sight.scene) ?? kindOf(item).stage,
    finding,
    jobs,
    released: [],
    inverse: inverseOf(finding, record, situation),
  };
}

function planAll(situation: Situation): readonly [endings: readonly PlannedStep[], readonly PlannedStep[]] {
  const endings = planEndings(situation);
  const handedOver = handedOverBy(endings);
  const steps = situation.declared
    .filter(({ item }) => !situation.tried.has(item.id))
    .map((finding) => planDeclaration(finding, situation, handedOver))
    .filter((step) => step !== undefined);
  return [endings, steps];
}

const handedOverBy = (endings: readonly PlannedStep[]): ReadonlySet<string> =>
  new Set(endings.flatMap(({ inverse }) => inverse.record.subjects));

/** Returns all steps that the run still has, the endings first. Unlike `plan`, it includes those that must be observed again. */
export const planDue = (situation: Situation): readonly PlannedStep[] => planAll(situation).flat();

export function plan(situation: Situation): readonly PlannedStep[] {
  const [endings, steps] = planAll(situation);
  const handedOver = handedOverBy(endings);
  // A path below these leads to another place afterward, so it must be observed again first.
  const moving = [...endings, ...steps].filter(movesPaths).map(({ finding }) => `${finding.item.key}/`);
  const rankOf = ({ stage, finding }: PlannedStep): number =>
    2 * stage + Number(kindOf(finding.item).comesFirst !== true);
  const ending = new Map(
    endings
      .filter(({ action }) => action === 'restore')
      .map(({ finding: { item } }) => [item.key, kindOf(item).owns]),
  );
  const changesPackages =
    situation.header.managesPackages &&
    [...endings, ...steps].some(
      ({ stage, action }) => stage === STAGES.packages && (action === 'put' || action === 'restore'),
    );
  const awaited = steps.flatMap(({ finding: { awaitedBelow } }) => awaitedBelow ?? []);
  // A link can take the place of a home directory.
  const isBelowAwaited = (item: BundleItem): boolean =>
    awaited.some(
      (path) =>
        item.key.startsWith(`${path}/`) || (item.key === path && kindOf(item).redirects === undefined),
    );
  // The original of an item is what packages or a new home directory bring, or what the end of another item restores.
  const isTooEarly = ({ action, stage, finding: { item, present = [] } }: PlannedStep): boolean =>
    (action === 'put' && ownsPath(item) && isBelowAwaited(item)) ||
    (ending.has(item.key) && [kindOf(item).owns, ending.get(item.key)].includes('part')) ||
    (changesPackages && stage > STAGES.packages && !present.some(([subject]) => handedOver.has(subject)));
  return [
    ...endings,
    ...steps
      .filter((step) => !isTooEarly(step))
      .filter(
        ({ finding: { item } }) =>
          !ownsPath(item) ||
          !moving.some(
            (start) =>
              `${item.key}/`.startsWith(start) &&
              (kindOf(item).owns === 'folder' || start !== `${item.key}/`),
          ),
      )
      .sort((a, b) => rankOf(a) - rankOf(b)),
  ].sort((a, b) => a.stage - b.stage);
}

const movesPaths = ({ action, finding: { item } }: PlannedStep): boolean =>
  kindOf(item).redirects?.some((each) => each === action) === true;
