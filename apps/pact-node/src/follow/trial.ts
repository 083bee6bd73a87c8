/** The changes that no contact with a member has confirmed yet, with all that is needed to take them back. */
import { existsSync, rmSync } from 'node:fs';
import type { Difference } from '../apply/outcome.ts';
import { parseItem, type Bundle, type BundleItem } from '../bundle/bundle.ts';
import { isDeliveryRecord } from '../kinds/declarations.ts';
import type { Origin } from '../state/records.ts';
import { readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';

interface ChangedItem {
  readonly id: string;
  readonly name: string;
  /** The lines after and before the change. */
  readonly tried?: string | undefined;
  readonly former?: string | undefined;
  /** Of the former file, in base64. */
  readonly content?: string | undefined;
}

export interface TriedChange {
  readonly origin: Origin;
  readonly items: readonly ChangedItem[];
  /** `reached`: a member has answered, but a unit is still starting. `back`: the node tries the former configuration. */
  readonly phase: 'applied' | 'reached' | 'back';
  /** How long the node tries to reach a member. The change can replace that setting too. */
  readonly seconds: number;
  /** The node has booted with it, so its interfaces are in effect. */
  readonly hasBooted: boolean;
  readonly isSecondTry?: boolean;
}

export interface Trials {
  readonly open?: TriedChange | undefined;
  /** The changes that have cut the node off. */
  readonly held?: readonly TriedChange[];
  /** Changed interfaces can only be tried at the next boot. */
  readonly nextBoot?: readonly ChangedItem[];
}

const CUT_OFF = 'failed: the change has cut the node off, so it has gone back';

const pathsOf = ({ state, run }: Host): readonly [disk: string, memory: string] => [
  `${state}/trial.json`,
  `${run}/trial.json`,
];

export const loadTrials = (host: Host): Trials =>
  readJson(pathsOf(host)[1]) ?? readJson(pathsOf(host)[0]) ?? {};

/** The caller holds the lock. They stay in memory if the disk is full or read-only. */
export function saveTrials(host: Host, trials: Trials): void {
  const [disk, memory] = pathsOf(host);
  const { open, held = [], nextBoot = [] } = trials;
  try {
    if (open !== undefined || held.length + nextBoot.length > 0) writeDurably(disk, JSON.stringify(trials));
    else if (existsSync(disk)) rmSync(disk);
    if (existsSync(memory)) rmSync(memory);
  } catch {
    writeDurably(memory, JSON.stringify(trials));
  }
}

const byId = ({ items }: Bundle): Map<string, BundleItem> => new Map(items.map((item) => [item.id, item]));

/** If an item is there twice, the last one counts. */
function without(bundle: Bundle, changed: readonly ChangedItem[] = []): Bundle {
  if (changed.length === 0) return bundle;
  const [items, contents] = [byId(bundle), new Map(bundle.contents)];
  for (const { id, former, content } of changed) {
    if (former === undefined) items.delete(id);
    else items.set(id, parseItem(former));
    if (content !== undefined) contents.set(items.get(id)?.args[1] ?? '', Buffer.from(content, 'base64'));
  }
  return { ...bundle, items: [...items.values()], contents };
}

function changesBetween(before: Bundle, after: Bundle): readonly ChangedItem[] {
  const [former, tried] = [byId(before), byId(after)];
  return [
    ...after.items.filter(({ id, line }) => former.get(id)?.line !== line),
    ...before.items.filter(({ id }) => !tried.has(id)),
  ]
    .filter(({ args }) => !isDeliveryRecord(args[0]))
    .map(({ id, name }) => ({
      id,
      name,
      tried: tried.get(id)?.line,
      former: former.get(id)?.line,
      content: before.contents.get(former.get(id)?.args[1] ?? '')?.toString('base64'),
    }));
}

const withheldBy = ({ open, held = [] }: Trials): readonly TriedChange[] =>
  open?.phase === 'back' ? [open, ...held] : held;

/** Returns what the node should have of a bundle. */
export const inForce = (bundle: Bundle, trials: Trials): Bundle =>
  without(
    bundle,
    withheldBy(trials).flatMap(({ items }) => items),
  );

export const withheldDifferences = (trials: Trials): readonly Difference[] =>
  withheldBy(trials).flatMap(({ origin, items }) => [
    { name: 'services pact-node.service', reason: CUT_OFF, origin },
    ...items.flatMap(({ name }) => (name === '' ? [] : { name, reason: 'held back' })),
  ]);

export interface TrialStart {
  readonly seconds: number;
  readonly isBoot: boolean;
  /** An administrator wants another attempt. */
  readonly releases: boolean;
}

/** Returns the trials after a download. A change is held back until the journal changes one of its items. Pure. */
export function beginTrial(
  trials: Trials,
  stored: Bundle,
  next: Bundle,
  { seconds, isBoot, releases }: TrialStart,
): Trials {
  const { open, nextBoot = [] } = trials;
  if (seconds === 0) return {};
  const isNew = stored.header.tag !== next.header.tag || (releases && withheldBy(trials).length > 0);
  if (!isNew && (!isBoot || nextBoot.length === 0))
    return isBoot && open ? { ...trials, open: { ...open, hasBooted: true } } : trials;

  const declared = byId(next);
  const held = (trials.held ?? []).filter(
    ({ items }) =>
      !releases && items.every(({ id, name, tried }) => name === '' || declared.get(id)?.line === tried),
  );
  const unconfirmed = open?.phase === 'reached' ? undefined : open;
  const confirmed = without(inForce(stored, trials), [
    ...(unconfirmed?.items ?? []),
    ...(isBoot ? nextBoot : []),
  ]);
  const items = changesBetween(confirmed, inForce(next, { held }));
  const origin = { since: next.header.sequence, rollout: next.header.rollout?.id };
  const hasBooted = isBoot || unconfirmed?.hasBooted === true;
  return {
    held,
    nextBoot: isBoot ? [] : nextBoot,
    open: items.some(({ name }) => name !== '')
      ? { origin, items, phase: 'applied', seconds, hasBooted }
      : undefined,
  };
}

/** Ends the open trial, and keeps its change. Pure. */
export function keepChange({ open, held = [], nextBoot = [] }: Trials, awaitsReboot: boolean): Trials {
  const waiting =
    open?.items.filter(
      ({ id, name }) => name.startsWith('network ') && !nextBoot.some((each) => each.id === id),
    ) ?? [];
  return { held, nextBoot: awaitsReboot ? [...nextBoot, ...waiting] : [] };
}
