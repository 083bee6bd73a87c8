/** Turns the observed and the declared state into ordered steps, each with its inverse. Pure. */
import { parseItem, type BundleItem } from '../bundle/bundle.ts';
import { checkInPlace, isCheck, isCommandJob } from '../kinds/commands/declared.ts';
import { LATER } from '../kinds/kind.ts';
import { isPath, STAGES, typeNamed } from '../kinds/table.ts';
import type { ItemRecord } from '../state/records.ts';
import type { ItemFinding } from './observe.ts';
import { originOf, recordOfDeclaration, recordOfEnd, type BundleArrival } from './versions.ts';

export const VERSION_PATH = '/etc/pact/version';

export interface Situation extends BundleArrival {
  /** Manual changes are undone too. */
  readonly corrects: boolean;
  /** The run takes back the entries from this one on, so it repairs the items that they have harmed. */
  readonly repairsFrom: number | undefined;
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

export const keyOf = ({ args: [key = ''] }: BundleItem): string => key;

/** Repositories, their keys, and what it takes to reach them. */
const PACKAGE_SOURCES =
  /^\/(?:etc\/(?:apt|dnf|yum\.repos\.d|pki\/(?:rpm-gpg|ca-trust)|hosts|resolv\.conf)|usr\/share\/keyrings|usr\/local\/share\/ca-certificates)(?:\/|$)/u;

function stageOf(item: BundleItem, { header }: Situation): number {
  if (keyOf(item) === VERSION_PATH) return STAGES.last;
  // A package can bring this user.
  if (item.type === 'user' && item.args[1]?.includes('"uid":') === false) return STAGES.otherUsers;
  const isSource = header.managesPackages && isPath(item) && PACKAGE_SOURCES.test(keyOf(item));
  return isSource || item.jobs.includes('system/users') ? STAGES.sources : typeNamed(item.type).stage;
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
  const isNested = (isPath(a) && isPath(b)) || (a.type === 'mount' && b.type === 'mount');
  return isNested
    ? Number(keyOf(a) < keyOf(b)) - Number(keyOf(a) > keyOf(b))
    : typeNamed(a.type).rank - typeNamed(b.type).rank;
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
      // Packages come and go in one transaction.
      const step = { stage: item.type === 'package' ? STAGES.packages : STAGES.endings, finding, inverse };
      const { subjects } = inverse.record;
      if (obstacle !== undefined && obstacle !== LATER)
        return { ...step, action: subjects.length > 0 ? 'wait' : 'accept', jobs: [], released: [] };
      const released = subjects.filter((subject) => !needed.has(subject));
      const own =
        typeNamed(item.type).kind.restoreJobs?.(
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
    .map((job) => (isCheck(job) ? checkInPlace(job, keyOf(item)) : job));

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
  const isAffected = isHeir || isHarmed || situation.wereRight.has(item.id);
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
    stage: stageOf(item, situation),
    finding,
    jobs,
    released: [],
    inverse: inverseOf(finding, record, situation),
  };
}

export function plan(situation: Situation): readonly PlannedStep[] {
  const endings = planEndings(situation);
  const handedOver = new Set(endings.flatMap(({ inverse }) => inverse.record.subjects));
  const steps = situation.declared.flatMap((finding) =>
    situation.tried.has(finding.item.id) ? [] : (planDeclaration(finding, situation, handedOver) ?? []),
  );
  // A path below these leads to another place afterward, so it must be observed again first.
  const moving = [...endings, ...steps].filter(movesPaths).map(({ finding }) => `${keyOf(finding.item)}/`);
  const rankOf = ({ stage, finding }: PlannedStep): number =>
    2 * stage + Number(finding.item.type !== 'directory');
  const ending = new Map(
    endings
      .filter(({ action }) => action === 'restore')
      .map(({ finding: { item } }) => [keyOf(item), item.type]),
  );
  const changesPackages =
    situation.header.managesPackages &&
    [...endings, ...steps].some(
      ({ stage, action }) => stage === STAGES.packages && (action === 'put' || action === 'restore'),
    );
  // The original of an item is what packages bring, or what the end of another item restores.
  const isTooEarly = ({ stage, finding: { item, present = [] } }: PlannedStep): boolean =>
    (ending.has(keyOf(item)) && [item.type, ending.get(keyOf(item))].includes('edit')) ||
    (changesPackages && stage > STAGES.packages && !present.some(([subject]) => handedOver.has(subject)));
  return [
    ...endings,
    ...steps
      .filter((step) => !isTooEarly(step))
      .filter(
        ({ finding: { item } }) =>
          !isPath(item) ||
          !moving.some(
            (start) =>
              `${keyOf(item)}/`.startsWith(start) &&
              (item.type === 'directory' || item.type === 'purge' || start !== `${keyOf(item)}/`),
          ),
      )
      .sort((a, b) => rankOf(a) - rankOf(b)),
  ].sort((a, b) => a.stage - b.stage);
}

const movesPaths = ({ action, finding: { item } }: PlannedStep): boolean =>
  (item.type === 'link' && action === 'put') ||
  ((item.type === 'link' || item.type === 'mount') && action === 'restore');
