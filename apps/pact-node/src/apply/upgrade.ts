/**
 * Keeps an upgrade of this program from changing the node.
 *
 * A new version can derive more from a declaration than the version that applied it, such as the boot loader's default from a kernel
 * package. No plan, approval or wave has covered that effect. So the first run on the records of an earlier version defers those items:
 * the node reports them, and applies them only when a commit names their declaration. Reverting that commit defers them again.
 */
import {
  digestOf,
  parseItem,
  textOf,
  versionOf,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import { loadJob } from '../jobs/commands.ts';
import { LATER } from '../kinds/kind.ts';
import { laterEffects } from '../kinds/table.ts';
import { messageOf, say } from '../messages.ts';
import { cached, groupedBy, type Scene } from '../scene.ts';
import { isDeferred, saveRecords } from '../state/records.ts';
import { derive } from './derive.ts';
import { observe } from './observe.ts';
import type { Difference } from './outcome.ts';

const itemsByName = cached(({ items }: Bundle) => groupedBy(items, ({ name }) => name));

/** Returns a digest that changes with the declaration of a derived item. */
const sourceOf = (declared: Bundle, item: BundleItem): string =>
  digestOf([item, ...(itemsByName(declared).get(item.name) ?? [])].map(versionOf).join());

/** Early releases did not reload files such as those in tmpfiles.d. Recording that job as done keeps it from running now. */
function adoptLoadJobs({ bundle, state: { records } }: Scene): void {
  for (const item of bundle.items) {
    const record = records.get(item.id);
    if (record?.progress !== 'done' || record.line === item.line) continue;
    const applied = parseItem(record.line);
    if (
      versionOf(applied) === versionOf(item) &&
      [...applied.jobs, loadJob(item.key)].join() === item.jobs.join()
    )
      records.set(item.id, { ...record, line: item.line });
  }
}

/** Returns the derived items with which this version would change the node, although their declarations are already applied. */
async function findNewEffects(scene: Scene, declared: Bundle): Promise<readonly BundleItem[]> {
  const {
    bundle,
    state: { records },
  } = scene;
  const declaredIds = new Set(declared.items.map(({ id }) => id));
  const isRecorded = ({ id, line }: BundleItem): boolean => records.get(id)?.line === line;
  const hasOldDeclaration = ({ name }: BundleItem): boolean =>
    (itemsByName(bundle).get(name) ?? []).every((each) => !declaredIds.has(each.id) || isRecorded(each));
  const added = bundle.items.filter(
    (item) => !records.has(item.id) && laterEffects.isLaterAddition(item) && hasOldDeclaration(item),
  );
  const accounts = laterEffects.accountsIn(bundle).filter(isRecorded);
  const findings = await observe(scene, [...added, ...accounts]);
  return [
    ...laterEffects.unselectedKernels(scene),
    ...findings.flatMap(({ item, difference, isOverdue }) =>
      (isRecorded(item) ? isOverdue === true : difference !== undefined) ? item : [],
    ),
  ];
}

/** Decides which items this run defers. Call it with the declared bundle, before the run derives anything. */
export async function updateDeferrals(start: Scene, canWrite: boolean): Promise<void> {
  const { host, state, bundle: declared } = start;
  const isClean = state.records.size === 0;
  if (isClean && !(canWrite && laterEffects.mayBeDisklessUpgrade(start))) state.deferrals ??= {};
  const before = JSON.stringify(state.deferrals);
  if (before === '{}') return;
  const derived = await derive(start);
  const scene = { ...start, bundle: laterEffects.withLateItems({ ...start, bundle: derived }) };
  if (state.deferrals === undefined) {
    adoptLoadJobs(scene);
    state.deferrals = Object.fromEntries(
      (await (isClean ? laterEffects.findKernelSwitch(scene) : findNewEffects(scene, declared))).map(
        (item) => [
          item.id,
          { source: sourceOf(declared, item), since: declared.header.sequence, isActive: true },
        ],
      ),
    );
  }
  const items = new Map(scene.bundle.items.map((item) => [item.id, item]));
  const deferrals: typeof state.deferrals = {};
  for (const [id, deferral] of Object.entries(state.deferrals)) {
    const item = items.get(id);
    let isActive = item !== undefined && sourceOf(declared, item) === deferral.source;
    // A commit that names the same kernel again does not show in the bundle.
    const isNamedAfter = item && laterEffects.renewalCheckOf(item);
    if (isActive && item !== undefined && isNamedAfter !== undefined) {
      const wasNamed = !deferral.isActive && state.records.get(id)?.line === item.line;
      isActive = !(await isNamedAfter(scene, deferral.since, wasNamed));
    }
    deferrals[id] = { ...deferral, isActive };
  }
  state.deferrals = deferrals;
  try {
    if (canWrite && JSON.stringify(deferrals) !== before) saveRecords(host, state);
  } catch (error) {
    // The run must continue, because it may free a full disk.
    say(`cannot write to ${host.state}: ${messageOf(error)}`);
  }
}

const hasDeferrals = ({ deferrals = {} }: Scene['state']): boolean => Object.keys(deferrals).length > 0;

export const withoutDeferred = ({ bundle, state }: Scene): Bundle =>
  hasDeferrals(state)
    ? { ...bundle, items: bundle.items.filter(({ id }) => !isDeferred(state, id)) }
    : bundle;

/** Returns true for an item that was applied before the upgrade deferred it. It must not end, although the run omits it. */
export const isFrozen = ({ state }: Scene, id: string): boolean =>
  isDeferred(state, id) && (state.records.get(id)?.began ?? Infinity) <= (state.deferrals?.[id]?.since ?? -1);

/** Compares the deferred items with the node. No change has caused these differences, so they fail neither `apply` nor a rollout. */
export async function deferredDifferences(scene: Scene): Promise<readonly Difference[]> {
  if (!hasDeferrals(scene.state)) return [];
  const deferred = scene.bundle.items.filter(({ id }) => isDeferred(scene.state, id));
  return (await observe(scene, deferred)).flatMap(({ item: { name }, difference }): Difference[] => {
    if (difference === undefined || difference === LATER) return [];
    const detail = `${textOf(difference)}; unchanged by the upgrade of pact-node until a commit names it`;
    return [{ name, reason: { code: 'differs', detail }, isOnlyCompared: true }];
  });
}
