/** Mounts and swap. Their unit files are separate items. Programs can use a mount, so a change needs a remount or a reboot. */
import { digestOf, keyIn, MOUNT, type ItemOf, type Reason } from '@pact-journal/boot-files/internal/protocol';
import { FstabLine } from '@pact-journal/boot-files/internal/translation';
import { fstabFields } from '@pact-journal/host-capture/internal/readers';
import type { MountSpec } from '@pact-journal/journal-state';
import { failedWith } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { bestEffort, readLines, statOfTarget, writeDurably } from '../../system/files.ts';
import { mustRun } from '../../system/programs.ts';
import { showUnits, systemctl } from '../../units/systemd.ts';
import { declarationsIn } from '../declarations.ts';
import {
  asReason,
  differenceOf,
  LATER,
  NEEDS_REBOOT,
  NotApplied,
  STAGES,
  unless,
  type Comparisons,
  type ItemKind,
  type Sight,
} from '../kind.ts';
import { folderAt, removeEmptyFolders } from '../paths/places.ts';
import { forgetOriginalsBelow, withUpperPaths } from './covers.ts';
import { linkIn, substituteOf } from './links.ts';
import { isInFstab, mountAt, mountTable, resolved, type Mounted } from './mount-table.ts';
import { missingOptions, optionsBack } from './options.ts';
import {
  activeMount,
  changeOptions,
  isBindMount,
  remount,
  saveActiveMount,
  type DeclaredMount,
} from './remount.ts';

interface MountFacts {
  readonly isUp: boolean;
  readonly isInEffect: boolean;
  /** Undefined while an automount is idle. */
  readonly mounted: (Mounted & { readonly hasSource: boolean }) | undefined;
}

export interface MountOriginal {
  readonly wasMounted: boolean;
  readonly options?: readonly string[] | undefined;
}

type MountSight = Sight<DeclaredMount, MountFacts, ItemOf<typeof MOUNT>>;

const UNMOUNTED: Reason = { code: 'notMounted' };
const TIMEOUT = { timeoutMs: 10_000 };

/** The system mounts /proc and /dev/shm first, and a service changes their options. */
const isRemount = (unit?: string): boolean => unit?.endsWith('.service') === true;

const SPEC_FIELDS: Comparisons<MountSpec, NonNullable<MountFacts['mounted']>> = {
  fs_type: (pattern, { type }) =>
    unless(
      pattern.endsWith('*') ? type.startsWith(pattern.slice(0, -1)) : type === pattern,
      `has the type ${type}`,
    ),
  source: (_, { source, hasSource }) => unless(hasSource, `has the source ${source}`),
  read_only: (isReadOnly, { options }) =>
    unless(isReadOnly === options.includes('ro'), `is mounted ${isReadOnly ? 'rw' : 'ro'}`),
  options(options, mounted) {
    const missing = missingOptions(options.split(','), mounted);
    return unless(missing.length === 0, `lacks the options ${missing.join()}`);
  },
};

function hasSource(scene: Scene, { where, spec }: DeclaredMount, mounted: Mounted): boolean {
  const { source } = spec;
  const identity = (path: string): string | undefined => {
    const stat = statOfTarget(scene.host.root + path);
    return stat && [stat.dev, stat.ino].join();
  };
  if (isBindMount(spec)) return !scene.host.isLive || identity(source) === identity(where);
  // Btrfs shows any one of its devices.
  if (source.startsWith('/dev/'))
    return (
      !scene.host.isLive ||
      mounted.type === 'btrfs' ||
      resolved(scene, source) === resolved(scene, mounted.source)
    );
  // Mount helpers rewrite the names of servers.
  if (mounted.type === 'lustre')
    return source === '' || source.split(':/')[1] === mounted.source.split(':/')[1];
  const isPrinted = /^(?:nfs4?|tmpfs|cifs)$/u.test(mounted.type) && /^[\w.:/-]+$/u.test(source);
  return !isPrinted || source.replace(/\/$/u, '') === mounted.source.replace(/\/$/u, '');
}

function swapAt(scene: Scene, device: string): Mounted | undefined {
  const [source, , , , priority = ''] =
    readLines(`${scene.host.root}/proc/swaps`)
      .map(fstabFields)
      .find(([used]) => used === resolved(scene, device)) ?? [];
  return source === undefined
    ? undefined
    : { source, type: 'swap', options: [`pri=${priority}`], memoryBytes: 0 };
}

function factsOf({ item, declared, scene }: Omit<MountSight, 'observed'>): MountFacts {
  const { where, unit } = declared;
  const isSwap = unit?.endsWith('.swap') === true;
  const found = isSwap ? swapAt(scene, where) : mountAt(scene, where);
  const isInEffect = scene.inEffect.accepts(item) && activeMount(scene.host, where)?.attempted === undefined;
  const isUp = isRemount(unit) ? isInEffect || scene.inEffect.hasAny(item) : found !== undefined;
  return {
    isUp: isUp || ((isSwap || isRemount(unit)) && !scene.host.hasSystemd),
    isInEffect,
    mounted:
      found === undefined || found.type === 'autofs'
        ? undefined
        : { ...found, hasSource: hasSource(scene, declared, found) },
  };
}

/** A copy of the scene has read nothing yet. */
const lookAgain = (sight: MountSight): MountFacts => factsOf({ ...sight, scene: { ...sight.scene } });

/** Has the options of a declaration that has ended since the boot, so that a way back to it needs no reboot. */
const endedPath = ({ item, scene }: MountSight): string => `${scene.host.run}/ended-${digestOf(item.line)}`;

function noteInEffect({ item, declared, scene }: MountSight): void {
  scene.inEffect.add(item);
  if (scene.host.hasSystemd) saveActiveMount(scene.host, declared);
}

/** Sets the options of a mount that the image has made first, that an administrator has changed, or that returns. */
async function correct(sight: MountSight): Promise<void> {
  const {
    item,
    declared: { where, spec },
    observed: { mounted, isInEffect },
    scene,
  } = sight;
  const isChanged = mounted !== undefined && !isInEffect && scene.inEffect.hasAny(item);
  if (isChanged && (await changeOptions(scene, sight.declared, mounted))) return noteInEffect(sight);
  const isNew = scene.host.isBooting && !scene.inEffect.hasAny(item);
  const former = readLines(endedPath(sight));
  if (mounted === undefined || !(isInEffect || isNew || former.length > 0))
    throw new NotApplied(NEEDS_REBOOT);
  const other = asReason(
    SPEC_FIELDS.fs_type(spec.fs_type, mounted) ?? SPEC_FIELDS.source(spec.source, mounted),
  );
  if (other !== undefined) throw new NotApplied(scene.host.isBooting ? other : NEEDS_REBOOT);
  // The kernel makes a damaged file system read-only.
  if (!spec.read_only && mounted.options.includes('ro') && mounted.source.startsWith('/dev/'))
    throw new NotApplied(NEEDS_REBOOT);
  const options = spec.options.split(',');
  await remount(
    scene.host,
    where,
    [
      ...(former.length > 0 ? optionsBack(former, mounted) : []),
      ...missingOptions([...options, spec.read_only ? 'ro' : 'rw'], mounted),
    ],
    isBindMount(spec),
  );
  if (former.length > 0 && !isInEffect && optionsBack(former, lookAgain(sight).mounted ?? mounted).length > 0)
    throw new NotApplied(NEEDS_REBOOT);
  noteInEffect(sight);
  const difference = differenceOf(mountKind.fields, sight.declared, lookAgain(sight));
  if (difference !== undefined) throw new NotApplied(difference);
}

/** Returns the unit that really mounts it. Throws if it is behind a link that the generator does not follow. */
async function unitToStart({ declared: { where }, scene }: MountSight, unit: string): Promise<string> {
  if (!unit.endsWith('mount')) return unit;
  const link = linkIn(scene, where);
  if (link === undefined && substituteOf(scene, unit) === undefined) return unit;
  // The link can have changed since the generator ran.
  await mustRun(scene.host, 'systemctl', ['daemon-reload']);
  const substitute = substituteOf(scene, unit);
  if (link === undefined || substitute !== undefined) return substitute ?? unit;
  const causes =
    'is controlled by a user, is on a file server, or leads to a path that cannot get this mount';
  throw new NotApplied(failedWith(`cannot mount it: the link ${link} ${causes}. Declare the real path`));
}

/** A file server that is off must not delay other commits, so this waits only for a moment. */
async function start(sight: MountSight, declaredUnit: string): Promise<void> {
  const { host } = sight.scene;
  const unit = await unitToStart(sight, declaredUnit);
  const stateOf = async (): Promise<string> => (await showUnits(host, [unit]))(unit).ActiveState;
  const was = await stateOf();
  noteInEffect(sight);
  await mustRun(host, 'systemctl', ['--no-block', isRemount(unit) ? 'restart' : 'start', '--', unit]);
  let state = await stateOf();
  for (
    let pauses = was === 'activating' ? 0 : 20;
    pauses > 0 && state !== 'active' && state !== 'failed';
    pauses--
  ) {
    await host.clock.sleep(0.1);
    state = await stateOf();
  }
  if (state !== 'active')
    throw new NotApplied(
      [state, was].includes('failed') ? failedWith('cannot mount it') : { code: 'mounting' },
    );
}

/** Returns false if only a reboot ends the mount, for example because it is in use. */
async function end(sight: MountSight, { wasMounted, options }: MountOriginal): Promise<boolean> {
  const {
    item,
    declared: { where, unit },
    scene,
  } = sight;
  const { isUp, mounted } = lookAgain(sight);
  if (unit === undefined) return true;
  if (isUp && (wasMounted || isRemount(unit) || unit.endsWith('.swap') || isInFstab(scene, where))) {
    if (!scene.inEffect.hasAny(item)) return true;
    if (options === undefined || mounted === undefined) return wasMounted;
    if (optionsBack(options, mounted).length > 0)
      await remount(scene.host, where, optionsBack(options, mounted), false);
    if (optionsBack(options, lookAgain(sight).mounted ?? mounted).length > 0) return false;
    if (!isRemount(unit)) return true;
  } else if (isUp && mounted !== undefined) {
    if (scene.inEffect.has(item)) writeDurably(endedPath(sight), mounted.options.join('\n'));
    removeEmptyFolders(scene, `${where}/`);
    if ((await scene.host.programs.run('umount', ['--', where], TIMEOUT)).status !== 0) return false;
  }
  // systemd can still be trying to mount it. A stop must not take local-fs.target along.
  const units = [unit, substituteOf(scene, unit) ?? []].flat();
  await systemctl(scene.host, 'stop', units, '--job-mode=ignore-dependencies');
  await systemctl(scene.host, 'reset-failed', units);
  return isRemount(unit) || !lookAgain(sight).isUp;
}

export const mountKind: ItemKind<DeclaredMount, MountFacts, MountOriginal, ItemOf<typeof MOUNT>> = {
  format: MOUNT,
  stage: STAGES.system,
  redirects: ['restore'],
  arrange: withUpperPaths,
  declare({ name, where, unit, typePattern, source = '', isReadOnly }, { bundle }) {
    const whole = declarationsIn(bundle).mounts.get(keyIn(name, 'mounts') ?? '');
    const line = new FstabLine(where, whole ?? { value: source });
    const identity = isRemount(unit)
      ? { fs_type: '*', source: '' }
      : { fs_type: typePattern, source: line.what };
    const options = line.options.filter((option) => option !== 'ro' && option !== 'rw').join();
    return { where, unit, spec: { ...identity, options, read_only: isReadOnly } };
  },
  observer: (scene) => (declared, item) => factsOf({ item, declared, scene }),
  isComparable: (scene) => mountTable(scene) !== undefined,
  fields: {
    unit: (unit, { isUp }) => unless(isUp || unit === undefined, UNMOUNTED),
    where: (_, { isUp, isInEffect }) => unless(!isUp || isInEffect, NEEDS_REBOOT),
    spec: (spec, { mounted }) => mounted && differenceOf(SPEC_FIELDS, spec, mounted),
  },
  circumstances: ({ declared: { where, unit }, observed: { isUp, mounted }, scene }) =>
    scene.host.isOffline
      ? { obstacle: LATER, present: [[`mount ${where}`, { wasMounted: false }]] }
      : {
          present: [[`mount ${where}`, { wasMounted: isUp, options: mounted?.options }]],
          newFolders: isUp || unit?.endsWith('mount') !== true ? [] : folderAt(scene, where).missing,
        },
  async put(sight) {
    const { unit } = sight.declared;
    if (!sight.scene.host.hasSystemd) throw new NotApplied(UNMOUNTED);
    await (sight.observed.isUp || unit === undefined ? correct(sight) : start(sight, unit));
  },
  accept: noteInEffect,
  adopt({ declared, observed, scene: { host } }) {
    // A boot mounts it without a step. If this write fails, the next change needs a reboot.
    if (host.hasSystemd && observed.isInEffect) bestEffort(() => saveActiveMount(host, declared));
    return false;
  },
  async restore(sight, [original = { wasMounted: true }]) {
    if (sight.scene.host.hasSystemd && !(await end(sight, original))) throw new NotApplied(NEEDS_REBOOT);
    const { declared, item, scene } = sight;
    const hasGone =
      scene.host.hasSystemd && !original.wasMounted && declared.unit?.endsWith('mount') === true;
    if (hasGone && !lookAgain(sight).isUp) forgetOriginalsBelow(scene, declared.where);
    scene.inEffect.delete(item);
  },
  restoreJobs: ({ declared: { unit } }) => (unit?.endsWith('.mount') === true ? [`unmount/${unit}`] : []),
};
