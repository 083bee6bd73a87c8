/** Adopted package updates. All of them are one item, which is right when they are installed and nothing runs the replaced code. */
import {
  digestOf,
  field,
  itemFormat,
  type ItemOf,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { derivedItem, withDerived } from '../../bundle/derived.ts';
import { failedWith, messageOf } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { LATER, NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind, type Sight } from '../kind.ts';
import { adoptedOn, updatesFileIn } from '../packages/adopted.ts';
import { TransactionBackoff } from '../packages/backoff.ts';
import { awaitTransaction, damageOf, hasVersion, withoutArchitecture } from '../packages/manager.ts';
import { declaredPackages } from '../packages/planner.ts';
import { refreshInTurn } from '../packages/transaction.ts';
import { describeLosses } from '../packages/way-back.ts';
import { leftOut } from '../reports.ts';
import { readBacklog, saveUpdateLog, type UpdateBacklog } from './backlog.ts';
import { planCatchUp } from './catch-up.ts';
import { finishMarks, installUpdates, secureWayBack } from './install.ts';
import type { RunningService } from './processes.ts';
import { findLaggards, rebootsOfUpdates, restartServices, runsOldKernel } from './restarts.ts';

/** `digest` covers the file and the pins, because the end of a pin can release an update. */
const UPDATES = itemFormat('updates', { digest: field.text });
const NAMES_MAX = 5;

interface UpdateProgress {
  readonly backlog: UpdateBacklog;
  readonly laggards: readonly RunningService[];
  /** What no transaction and no restart can resolve. */
  readonly obstacle: Reason | undefined;
}

const listed = (names: readonly string[]): string =>
  names.slice(0, NAMES_MAX).join(', ') +
  (names.length > NAMES_MAX ? ` and ${String(names.length - NAMES_MAX)} more` : '');

function withUpdates({ host, bundle }: Scene): Bundle {
  const file = updatesFileIn(bundle);
  if (file === undefined) return bundle;
  try {
    adoptedOn(host, bundle);
  } catch (error) {
    return withDerived(bundle, [leftOut(file.name, messageOf(error))]);
  }
  const digest = digestOf(contentOf(bundle, file) + JSON.stringify([...declaredPackages(bundle)]));
  return withDerived(bundle, [derivedItem(UPDATES, file.name, 'updates', { digest })]);
}

async function readProgress(scene: Scene): Promise<UpdateProgress> {
  await awaitTransaction(scene.host);
  const [backlog, laggards] = [await readBacklog(scene), await findLaggards(scene.host)];
  const { steps } = backlog.log;
  const [damage] = steps.flatMap(({ name, to }) => {
    const found = backlog.installed.get(name);
    const text = found && hasVersion(found, to) ? damageOf(found) : undefined;
    return text === undefined ? [] : failedWith(`${name}: ${text}`);
  });
  const hasOldKernel = await runsOldKernel(backlog, (kernel) =>
    steps.some(({ name, to }) => withoutArchitecture(name) === kernel.name && to === kernel.version),
  );
  const stuck = [
    ...(hasOldKernel ? ['the kernel'] : []),
    ...laggards.flatMap(({ unit, canRestart }) => (canRestart ? [] : unit)),
    ...rebootsOfUpdates(scene.host),
  ];
  const reboot = unless(stuck.length === 0, { ...NEEDS_REBOOT, detail: `outdated: ${listed(stuck)}` });
  return { backlog, laggards, obstacle: damage ?? reboot };
}

function differenceOf({ backlog, laggards, obstacle }: UpdateProgress): Reason | string | undefined {
  const packages = [...backlog.wishes.keys(), ...backlog.surplus];
  const units = laggards.flatMap(({ unit, canRestart }) => (canRestart ? unit : []));
  return (
    unless(packages.length === 0, `not at the adopted version: ${listed(packages)}`) ??
    unless(backlog.log.unmarked === undefined, 'its installation was interrupted') ??
    obstacle ??
    unless(units.length === 0, `replaced files are still used by ${listed(units)}`)
  );
}

const backoff = new TransactionBackoff();

async function catchUp(sight: Sight<unknown, unknown>): Promise<void> {
  const { scene } = sight;
  const { host } = scene;
  await finishMarks(host);
  // The declared packages have changed since the observation.
  const due = await readBacklog(scene);
  if (due.wishes.size + due.surplus.length > 0) {
    if (!host.isRoot || host.isOffline)
      throw new Error('only root on the running system or in an image can change packages');
    const [failure] = (await backoff.attempt(scene, [due.wishes], () => installUpdates(sight, due))).values();
    if (failure !== undefined) throw new NotApplied(failure, true);
  }
  const { backlog, laggards, obstacle } = await readProgress(scene);
  saveUpdateLog(host, backlog.log);
  await restartServices(sight, laggards);
  if (obstacle !== undefined) throw new NotApplied(obstacle, true);
}

/** Saves the installed versions before the node drains. A revert is exempt: a bad update can have left the mirror by then. */
async function findLosses(host: Host, stored: Bundle, next: Bundle): Promise<readonly string[]> {
  if ([undefined, updatesFileIn(stored)?.line].includes(updatesFileIn(next)?.line)) return [];
  const backlog = await readBacklog({ host, bundle: next });
  const wishes = new Map([...backlog.wishes].filter(([name]) => !backlog.reverted.has(name)));
  if (wishes.size === 0) return [];
  const refresh = await refreshInTurn(host, next);
  const { planner } = await planCatchUp({ ...backlog, wishes }, next.header);
  // The new versions can be in a repository that comes with the change.
  const lost = await secureWayBack(backlog, planner.plan?.changes ?? wishes, refresh !== '');
  return describeLosses(next, lost, refresh);
}

export const updatesKind: ItemKind<
  { readonly digest: string },
  UpdateProgress,
  null,
  ItemOf<typeof UPDATES>
> = {
  format: UPDATES,
  stage: STAGES.packages,
  endsInStage: true,
  affectsAll: true,
  // A malformed file must not revert the updates.
  staysIfLeftOut: () => true,
  derive: withUpdates,
  findLosses,
  declare: ({ digest }) => ({ digest }),
  async observer(scene) {
    const progress = await readProgress(scene);
    return () => progress;
  },
  fields: { digest: (_, progress) => differenceOf(progress) },
  // The subject makes a revert wait while the node cannot read its packages. The initramfs cannot install any.
  circumstances: ({ scene }) =>
    scene.host.isOffline ? { obstacle: LATER } : { present: [['updates', null]] },
  accept: ({ scene, observed }) => saveUpdateLog(scene.host, observed.backlog.log),
  put: catchUp,
  restore: catchUp,
};
