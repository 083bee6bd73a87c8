/**
 * Compares the installed packages with the adopted updates. The node logs each package that it changes for an adoption. If that
 * adoption is withdrawn, the package returns to its previous version, or to the one that is still adopted. Nothing else downgrades.
 */
import { digestOf } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { groupedBy, type Scene } from '../../scene.ts';
import { readJson, writeDurably } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { adoptedOn, type OwnAdoptions } from '../packages/adopted.ts';
import { labelOf } from '../packages/kernels.ts';
import { hasVersion, isAmong, withoutArchitecture, type PackageWishes } from '../packages/manager.ts';
import { managerOf, readInstalled } from '../packages/managers.ts';
import { onlyUpgrades } from '../packages/version-order.ts';
import { holdOn, pinsIn, type UpdateContext } from './holds.ts';

export interface UpdateStep {
  readonly name: string;
  /** As from `versionIn`. */
  readonly from: string;
  readonly to: string;
  readonly adoption: string;
  /** The node's virtual cluster, and the rollout that has brought the update. */
  readonly vcluster?: string | undefined;
  readonly rollout?: number | undefined;
}

/** An update that conflicts with a hold on another package, or would remove the `displaced` ones. Only a plan can find that. */
interface HeldUpdate {
  readonly name: string;
  readonly displaced: readonly string[];
  /** A digest of the circumstances. If they change, the node tries again. */
  readonly key: string;
}

export interface UpdateLog {
  /** The oldest comes first. */
  readonly steps: readonly UpdateStep[];
  readonly held: readonly HeldUpdate[];
}

export interface UpdateBacklog extends UpdateContext {
  readonly adopted: OwnAdoptions;
  /** Without the withdrawn steps that are finished. */
  readonly log: UpdateLog;
  readonly wishes: PackageWishes;
  /** The packages with a withdrawn update. */
  readonly reverted: ReadonlySet<string>;
  /** The withdrawn versions that rpm has installed next to the previous ones, as from `labelOf`. */
  readonly surplus: readonly string[];
}

const STEPS_MAX = 10_000;

const logPath = ({ state }: Host): string => `${state}/updates.json`;

export const readUpdateLog = (host: Host): UpdateLog =>
  (readJson(logPath(host)) ?? { steps: [], held: [] }) as UpdateLog;

export function saveUpdateLog(host: Host, { steps, held }: UpdateLog): void {
  writeDurably(logPath(host), JSON.stringify({ steps: steps.slice(-STEPS_MAX), held }));
}

export function heldUpdate(
  { declared, installed, manualHolds = [] }: UpdateContext,
  name: string,
  version: string,
  displaced: readonly string[] = [],
): HeldUpdate {
  const others = displaced.map((other) => installed.get(other)?.versions);
  return { name, displaced, key: digestOf(JSON.stringify([version, [...declared], manualHolds, others])) };
}

/** Returns the version that the withdrawn steps of one package return to, or undefined if something else has changed it since. */
function previousVersion(
  { installed, declared }: UpdateContext,
  name: string,
  steps: readonly UpdateStep[],
): string | undefined {
  const [found, pin, from = ''] = [
    installed.get(name),
    declared.get(withoutArchitecture(name)),
    steps[0]?.from,
  ];
  if (!steps.some(({ to }) => hasVersion(found, to)) && found?.isWhole !== false) return undefined;
  return (from === NOT_INSTALLED ? pin === undefined : isAmong(pin ?? ANY_VERSION, from)) ? from : undefined;
}

/** Sorts the logged steps into those that stay, and those that the node must revert. */
function sortSteps(
  { bundle, undoes }: Pick<Scene, 'bundle' | 'undoes'>,
  context: UpdateContext,
  adopted: OwnAdoptions,
  logged: readonly UpdateStep[],
): Readonly<Record<'steps' | 'withdrawn', readonly UpdateStep[]>> {
  const withdrawn: UpdateStep[] = [];
  const steps = logged.map((step) => {
    const { vcluster = step.vcluster } = bundle.header;
    const own = { ...step, vcluster };
    if (adopted.adoptions.includes(step.adoption)) return own;
    // A move withdraws nothing, but its undo reverts what it has brought.
    const hasMoved = (step.vcluster ?? vcluster) !== vcluster;
    if (hasMoved && (undoes === undefined || undoes !== step.rollout)) return step;
    const [found, heir] = [context.installed.get(step.name), adopted.versions.get(step.name)];
    const isAdoptedToo =
      heir !== undefined &&
      hasVersion(found, heir.version) &&
      (step.to === heir.version || !hasVersion(found, step.to)) &&
      !hasVersion({ versions: step.from.split(',') }, heir.version);
    if (isAdoptedToo) return { ...own, adoption: heir.adoption, to: heir.version };
    withdrawn.push(own);
    return own;
  });
  return { steps, withdrawn };
}

/** Changes nothing, and needs no mirror. */
export async function readBacklog(scene: Pick<Scene, 'host' | 'bundle' | 'undoes'>): Promise<UpdateBacklog> {
  const { host, bundle } = scene;
  const [manager, adopted, log] = [managerOf(host), adoptedOn(host, bundle), readUpdateLog(host)];
  const base: UpdateContext = {
    host,
    installed: await readInstalled(host),
    declared: pinsIn(bundle),
  };
  const { steps, withdrawn } = sortSteps(scene, base, adopted, log.steps);
  const [previous, wishes, surplus] = [
    new Map<string, string>(),
    new Map<string, string>(),
    new Set<string>(),
  ];
  for (const [name, own] of groupedBy(withdrawn, (step) => step.name)) {
    const [version, found] = [previousVersion(base, name, own), base.installed.get(name)];
    if (version === undefined) continue;
    previous.set(name, version);
    const added = own.filter(({ to }) => hasVersion(found, to));
    if ((found?.versions.length ?? 0) > Math.max(1, added.length))
      for (const { to } of added) surplus.add(labelOf(name, to));
    else wishes.set(name, version);
  }
  const offers = [...adopted.versions.values()].flatMap(({ name, version }) => {
    const found = base.installed.get(name);
    if (found === undefined) return [];
    // Without a version to compare with, the manager finishes a partial installation, or takes a new dependency to the adopted version.
    const isDue = previous.get(name) === NOT_INSTALLED || (!found.isWhole && hasVersion(found, version));
    return { name, version, versions: isDue ? [] : (previous.get(name)?.split(',') ?? found.versions) };
  });
  const upgrades = await onlyUpgrades(host, manager, offers);
  const context = { ...base, manualHolds: upgrades.length === 0 ? [] : await manager.held?.(host) };
  const held: HeldUpdate[] = [];
  for (const { name, version } of upgrades) {
    const known = log.held.find((each) => each.name === name);
    if (known?.key === heldUpdate(context, name, version, known?.displaced).key) held.push(known);
    else if (holdOn(context, name, version) === undefined) wishes.set(name, version);
  }
  const finished = new Set(withdrawn.filter(({ name }) => !previous.has(name)));
  return {
    ...context,
    adopted,
    log: { steps: steps.filter((step) => !finished.has(step)), held },
    wishes,
    reverted: new Set(previous.keys()),
    surplus: [...surplus],
  };
}
