/** A declared kernel must boot and run. Its package is not enough, because several kernels are installed side by side. */
import {
  field,
  itemFormat,
  PACKAGE,
  parseItem,
  type BundleItem,
  type ItemOf,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { derivedItem } from '../../bundle/derived.ts';
import type { Scene } from '../../scene.ts';
import { readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { LATER, NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind } from '../kind.ts';
import { NOTE } from '../reports.ts';
import { readBootLoader, type BootLoader } from './boot-loader.ts';
import type { PastTransaction, VersionChange } from './history.ts';
import {
  isAmong,
  isKernel,
  kernelsOn,
  runToTheEnd,
  withoutArchitecture,
  type InstalledKernel,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { managerOf } from './managers.ts';
import { labelOf } from './rpm.ts';
import { historyOf, saveHistory } from './transaction.ts';

/** `wishes`: `NAME=VERSION` for each declared kernel. Any of them may boot. */
export const KERNEL = itemFormat('kernel', { wishes: field.words });

interface Kernels {
  /** Releases, as in `uname -r`. The newest comes first. */
  readonly all: readonly string[];
  readonly wanted: readonly string[];
  /** The releases that this program has installed. */
  readonly own: readonly string[];
  readonly running: string | undefined;
  readonly loader: BootLoader | undefined;
  /** The packages of the kernels that this program has installed for a declaration that is undone. */
  readonly surplus: readonly { readonly change: string; readonly label: string; readonly release: string }[];
}

type FormerKernel = Readonly<Partial<Record<'boots' | 'runs' | 'saved', string | undefined>>>;

/** `pinned`: the packages with a declared version. */
export function kernelItems(pinned: readonly ItemOf<typeof PACKAGE>[]): readonly BundleItem[] {
  const kernels = pinned.filter(({ packageName }) => isKernel(packageName));
  const wishes = kernels.map(({ packageName, version }) => `${withoutArchitecture(packageName)}=${version}`);
  return kernels.slice(-1).map(({ name }) => derivedItem(KERNEL, name, 'kernel', { wishes }));
}

const kernelPins = ({ bundle }: Scene): readonly ItemOf<typeof PACKAGE>[] =>
  PACKAGE.all(bundle.items).filter(({ packageName, role }) => role === 'version' && isKernel(packageName));

/** Returns false if the records show that a declared kernel version is new. Records from a release without packages cannot show that. */
export function hasOldKernelPins(scene: Scene): boolean {
  const { records } = scene.state;
  return (
    kernelPins(scene).every(({ id, line }) => records.get(id)?.line === line) ||
    ![...records.values()].some(({ line }) => NOTE.read(parseItem(line))?.topic === 'packages')
  );
}

/** Asks the journal whether a commit after the entry `since` has set a declared kernel. Returns `wasNamed` if no member can tell. */
export async function isKernelNamedAfter(scene: Scene, since: number, wasNamed: boolean): Promise<boolean> {
  const { node, sequence } = scene.bundle.header;
  if (sequence <= since) return false;
  // A failed request counts as no, so only a yes may change the decision.
  const type = `package-${wasNamed ? 'kept' : 'set'} ${String(since)} ${String(sequence)}`;
  for (const pin of kernelPins(scene)) {
    const isYes = (await scene.askJournal?.({ ...pin, type }, [node]).catch(() => false)) === true;
    if (isYes !== wasNamed) return true;
  }
  return false;
}

const hasBrought = ([name, from, to]: VersionChange, other: string, version: string): boolean =>
  withoutArchitecture(name) === other && isAmong(to, version) && !from.split(',').includes(version);
const changesIn = ({ causes, others }: PastTransaction): readonly VersionChange[] => [...causes, ...others];

/** A transaction is undone if the node returns to a kernel that it had before. `wishes` is undefined after their end. */
function surplusOf(
  { host, bundle }: Scene,
  wishes: PackageWishes | undefined,
  kernels: readonly InstalledKernel[],
  installed: InstalledPackages,
): Kernels['surplus'] {
  const declared = new Map(
    PACKAGE.all(bundle.items).map((each) => [withoutArchitecture(each.packageName), each.version]),
  );
  const isUndone = (cause: VersionChange, { name, version }: InstalledKernel): boolean =>
    hasBrought(cause, name, version) &&
    (installed.get(name)?.versions.length ?? 0) > 1 &&
    (wishes === undefined ||
      cause[1].split(',').some((each) => isAmong(wishes.get(name) ?? NOT_INSTALLED, each)));
  return historyOf(host).flatMap((past) => {
    const kernel = kernels.find((each) => past.causes.some((cause) => isUndone(cause, each)));
    if (kernel === undefined || isAmong(wishes?.get(kernel.name) ?? NOT_INSTALLED, kernel.version)) return [];
    const { version, release } = kernel;
    return changesIn(past).flatMap((change) => {
      const plain = withoutArchitecture(change[0]);
      const { name = '', versions = [] } = installed.get(change[0]) ?? {};
      const wish = declared.get(plain) ?? NOT_INSTALLED;
      const canGo =
        versions.length > 1
          ? wish === ANY_VERSION || !isAmong(wish, version)
          : change[1] === NOT_INSTALLED && wish === NOT_INSTALLED;
      const label = labelOf(name, version);
      return canGo && versions.includes(version) && hasBrought(change, plain, version)
        ? { change: change.join(), label, release }
        : [];
    });
  });
}

/** rpm refuses if another package needs one of these. */
export async function eraseKernels(host: Host, labels: readonly string[]): Promise<void> {
  const rpm = (action: string): readonly string[] => [`--root=${host.root}/`, action, '--', ...labels];
  const output = await runToTheEnd(host, ['rpm', ...rpm('--erase')]);
  // The status is the number of missing packages.
  if ((await host.programs.run('rpm', rpm('--query'))).status !== labels.length)
    throw new Error(
      `cannot remove the kernel of the reverted change: ${output.replaceAll(/\s+/gu, ' ').slice(-300)}`,
    );
}

/** The running kernel keeps its modules until the reboot. */
async function removeSurplus(host: Host, { surplus, running }: Kernels): Promise<void> {
  const gone = surplus.filter(({ release }) => release !== running);
  if (gone.length === 0) return;
  await eraseKernels(host, [...new Set(gone.map(({ label }) => label))]);
  const stays = (change: VersionChange): boolean => !gone.some((each) => each.change === change.join());
  saveHistory(
    host,
    historyOf(host).map(({ causes, others }) => ({
      causes: causes.filter(stays),
      others: others.filter(stays),
    })),
  );
}

const isOther = (releases: readonly (string | undefined)[], release: string | undefined): boolean =>
  release !== undefined && !releases.includes(release);

const startsOther = (releases: readonly string[], loader: BootLoader | undefined): boolean =>
  loader?.selectsNoKernel === true || isOther(releases, loader?.next);

const needsReboot = (running = ''): Reason => ({ ...NEEDS_REBOOT, detail: `the kernel ${running} runs` });

/** Selects the first of the releases, unless the boot loader starts one of them. */
async function select(host: Host, releases: readonly string[]): Promise<void> {
  const loader = await readBootLoader(host);
  if (releases[0] === undefined || !startsOther(releases, loader)) return;
  await loader?.select(releases[0]);
  if (startsOther(releases, await readBootLoader(host)))
    throw new Error(`the boot loader does not start the kernel ${releases[0]}`);
}

export const kernelKind: ItemKind<
  { readonly wishes: PackageWishes },
  Kernels,
  FormerKernel,
  ItemOf<typeof KERNEL>
> = {
  format: KERNEL,
  stage: STAGES.modules,
  endsInStage: true,
  declare: ({ wishes }) => ({ wishes: new Map(wishes.map((wish) => wish.split('=') as [string, string])) }),
  async observer(scene) {
    const { host } = scene;
    // A version can still be declared when the item ends, because an upgrade has deferred it.
    const pins = new Map(kernelPins(scene).map((pin) => [withoutArchitecture(pin.packageName), pin.version]));
    const installed = await managerOf(host).installed(host);
    const [kernels, loader] = [await kernelsOn(host, managerOf(host), installed), await readBootLoader(host)];
    const changes = historyOf(host).flatMap(changesIn);
    const releases = (isWanted: (kernel: InstalledKernel) => boolean): readonly string[] =>
      kernels.filter(isWanted).map(({ release }) => release);
    return ({ wishes }) => ({
      all: releases(() => true),
      wanted: releases(({ name, version }) => isAmong(wishes.get(name) ?? NOT_INSTALLED, version)),
      own: releases(({ name, version }) => changes.some((change) => hasBrought(change, name, version))),
      running: readText(`${host.root}/proc/sys/kernel/osrelease`)?.trim(),
      loader,
      surplus: surplusOf(scene, pins.size > 0 ? pins : undefined, kernels, installed),
    });
  },
  fields: {
    // The item of a missing package reports that.
    wishes: (_, { wanted, running, loader, surplus }) =>
      wanted.length === 0
        ? undefined
        : (unless(
            !startsOther(wanted, loader),
            loader?.next === undefined
              ? 'the default entry of the boot loader is no kernel'
              : `the boot loader starts the kernel ${loader.next}`,
          ) ??
          unless(!isOther(wanted, running), needsReboot(running)) ??
          unless(surplus.length === 0, 'the kernel of a reverted change is installed')),
  },
  circumstances({ observed: { all, wanted, own, running, loader }, scene }) {
    if (scene.host.isOffline) return { obstacle: LATER };
    // The new package is installed by now, and can have made itself the default.
    const isNew = (release: string | undefined): boolean =>
      wanted.includes(release ?? '') && own.includes(release ?? '');
    const boots = [loader?.next, running, ...all].find((each) => all.includes(each ?? '') && !isNew(each));
    return { present: [['kernel', { boots, runs: isNew(running) ? boots : running, saved: loader?.saved }]] };
  },
  async put({ observed, scene: { host } }) {
    await select(host, observed.wanted);
    await removeSurplus(host, observed);
    if (isOther(observed.wanted, observed.running)) throw new NotApplied(needsReboot(observed.running));
  },
  async restore({ observed, scene: { host, bundle } }, [{ boots = '', runs, saved } = {}]) {
    const { all, wanted, running = '', loader, surplus } = observed;
    if (!bundle.header.managesPackages || !all.includes(boots)) return;
    await removeSurplus(host, { ...observed, surplus: surplus.filter(({ release }) => release !== boots) });
    if (saved !== undefined && loader?.saved !== undefined && saved !== loader.saved)
      await loader.save?.(saved);
    await select(host, [boots]);
    // apt has removed the new kernel already.
    const isNew =
      wanted.includes(running) ||
      !all.includes(running) ||
      surplus.some(({ release }) => release === running);
    if (isNew && isOther([boots, runs], observed.running))
      throw new NotApplied(needsReboot(observed.running));
  },
};

/** Returns true if a declared kernel is already installed, and the boot loader starts another one. */
export async function bootsOtherKernel(scene: Scene, item: ItemOf<typeof KERNEL>): Promise<boolean> {
  const declared = kernelKind.declare(item, scene);
  const { wanted, loader } = (await kernelKind.observer(scene, [declared]))(declared, item);
  return wanted.length > 0 && startsOther(wanted, loader);
}
