/** Stores the trials, and works out which items of a bundle are on trial or held back. */
import { existsSync, rmSync } from 'node:fs';
import {
  isOfKind,
  parseItem,
  withContent,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import type { Difference } from '../apply/outcome.ts';
import { isDeliveryRecord, type Bundle } from '../bundle/bundle.ts';
import { failedWith } from '../messages.ts';
import { readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { awaitedNames, type ChangedItem, type Trials, type TriedChange } from './decide/trials.ts';

const pathsOf = ({ state, run }: Host): readonly [disk: string, memory: string] => [
  `${state}/trial.json`,
  `${run}/trial.json`,
];

export const loadTrials = (host: Host): Trials =>
  readJson(pathsOf(host)[1]) ?? readJson(pathsOf(host)[0]) ?? {};

/** The caller holds the lock. They stay in memory if the disk is full or read-only. */
export function saveTrials(host: Host, trials: Trials): void {
  const [disk, memory] = pathsOf(host);
  const { open, held = [], unfinished = [] } = trials;
  try {
    if (open !== undefined || held.length + unfinished.length > 0) writeDurably(disk, JSON.stringify(trials));
    else if (existsSync(disk)) rmSync(disk);
    if (existsSync(memory)) rmSync(memory);
  } catch {
    writeDurably(memory, JSON.stringify(trials));
  }
}

export const runsUnits = ({ tried = '', former = '' }: ChangedItem): boolean =>
  [tried, former]
    .map(parseItem)
    .some(({ type, jobs }) => type === 'unit' || type === 'commands' || jobs.length > 0);

const byId = ({ items }: Bundle): Map<string, BundleItem> => new Map(items.map((item) => [item.id, item]));

/** If an item is there twice, the last one counts. */
function without(bundle: Bundle, changed: readonly ChangedItem[] = []): Bundle {
  if (changed.length === 0) return bundle;
  const [items, contents] = [byId(bundle), new Map(bundle.contents)];
  for (const { id, former, content } of changed) {
    if (former === undefined) items.delete(id);
    else items.set(id, parseItem(former));
    if (content !== undefined)
      contents.set(withContent(parseItem(former ?? ''))?.sha256 ?? '', Buffer.from(content, 'base64'));
  }
  return { ...bundle, items: [...items.values()], contents };
}

function changesBetween(before: Bundle, after: Bundle): readonly ChangedItem[] {
  const [former, tried] = [byId(before), byId(after)];
  return [
    ...after.items.filter(({ id, line }) => former.get(id)?.line !== line),
    ...before.items.filter(({ id }) => !tried.has(id)),
  ]
    .filter(({ key }) => !isDeliveryRecord(key))
    .map(({ id, name }) => ({
      id,
      name,
      tried: tried.get(id)?.line,
      former: former.get(id)?.line,
      content: before.contents
        .get(withContent(former.get(id) ?? parseItem(''))?.sha256 ?? '')
        ?.toString('base64'),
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
  withheldBy(trials).flatMap(({ origin, items, bootFailure }) => [
    {
      name: 'services pact-node.service',
      reason:
        bootFailure === undefined
          ? { code: 'cutOff' }
          : failedWith(`the node did not come up with the change, so it has gone back: ${bootFailure}`),
      origin,
    },
    ...items.flatMap(({ name }) => (name === '' ? [] : { name, reason: { code: 'heldBack' as const } })),
  ]);

export interface TrialStart {
  readonly seconds: number;
  readonly isBoot: boolean;
  /** An administrator wants another attempt. */
  readonly releases: boolean;
  /** After a run: how the node differs. */
  readonly differences?: readonly Difference[];
}

/** Returns the trials after a download. A change is held back until the journal changes one of its items. Pure. */
export function beginTrial(
  trials: Trials,
  stored: Bundle,
  next: Bundle,
  { seconds, isBoot, releases, differences }: TrialStart,
): Trials {
  const { open, unfinished = [] } = trials;
  if (seconds === 0) return {};
  const isNew = stored.header.tag !== next.header.tag || (releases && withheldBy(trials).length > 0);
  const awaited = differences && awaitedNames(differences);
  const due = new Set(
    unfinished.filter(({ name }) => (isBoot && isOfKind(name, 'network')) || awaited?.has(name) === false),
  );
  if (!isNew && due.size === 0)
    return isBoot && open ? { ...trials, open: { ...open, hasBooted: true } } : trials;

  const declared = byId(next);
  // The rollout of a failed boot must not pass without another one.
  const isFailing = ({ bootFailure, origin }: TriedChange): boolean =>
    bootFailure !== undefined && origin.rollout !== undefined && origin.rollout === next.header.rollout?.id;
  const isUnchanged = ({ items }: TriedChange): boolean =>
    items.every(({ id, name, tried }) => name === '' || declared.get(id)?.line === tried);
  const held = (trials.held ?? []).filter(
    (change) => !releases && (isFailing(change) || isUnchanged(change)),
  );
  // A new bundle proves a contact.
  const unconfirmed = isNew && open?.phase === 'reached' ? undefined : open;
  const confirmed = without(inForce(stored, trials), [...(unconfirmed?.items ?? []), ...due]);
  const items = changesBetween(confirmed, inForce(next, { held }));
  const origin = { since: next.header.sequence, rollout: next.header.rollout?.id };
  const hasBooted = isBoot || unconfirmed?.hasBooted === true;
  return {
    held,
    unfinished: unfinished.filter((item) => !due.has(item)),
    open: items.some(({ name }) => name !== '')
      ? { origin, items, phase: 'applied', seconds, hasBooted }
      : undefined,
  };
}
