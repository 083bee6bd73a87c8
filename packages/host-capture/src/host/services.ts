/** Units and whether they start at boot: systemd's unit files, or init scripts on a system without systemd. */
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { ifReadable, isAbsentOrForbidden, listFolder, readText } from '../read.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';
import { FROM_JOURNAL, isGenerated } from './files.ts';
import { captureInitScripts } from './init-scripts.ts';

const TIMEOUT_MS = 20_000;

/** States of unit files that no administrator declared: other names of a unit, and units made at run time. */
const DERIVED: ReadonlySet<string> = new Set([
  'alias',
  'transient',
  'generated',
  'linked-runtime',
  'enabled-runtime',
]);

/** A template (`getty@.service`) is no unit: only its instances (`getty@tty1.service`) can run. */
const TEMPLATE = /@\.\w+$/u;
const INSTANCE = /@.+\.\w+$/u;

/** Folders with a link to each unit that another unit starts. */
const DEPENDENCIES = /\.(?:wants|requires|upholds)$/u;

export async function captureServices(source: CaptureSource): Promise<readonly DeltaItem[]> {
  // sd_booted(3): this directory exists exactly while systemd is the init system.
  const isRunning = source.root === '/' && existsSync('/run/systemd/system');
  if (!isRunning && !startsSystemd(source.root)) return captureInitScripts(source.root);
  const where = isRunning ? [] : [`--root=${source.root}`];
  const args = [...where, 'list-unit-files', '--no-legend', '--no-pager', '--full'];
  const text = await source.run('systemctl', args, TIMEOUT_MS);
  if (text === undefined) {
    source.leftOut.add('services', 'systemctl did not respond');
    return [];
  }
  const started = startedByLinks(source.root);
  const listed = parseUnitFiles(text, !isRunning && isBeforeFirstBoot(source.root), (reason) => {
    source.leftOut.add('services', reason);
  }).map((item) =>
    item.value === 'enabled' && started.get(item.key) === false ? added(item.key, 'disabled') : item,
  );
  const isMount = (unit: string): boolean =>
    /\.(?:mount|automount|swap)$|^(?:pact-remount-|systemd-(?:makefs|mkswap|growfs)@)/u.test(unit) &&
    isGenerated(ifReadable(() => readFileSync(join(source.root, 'etc/systemd/system', unit))) ?? Buffer.of());
  const [mounts, others] = [
    listed.filter(({ key }) => isMount(key)),
    listed.filter(({ key }) => !isMount(key)),
  ];
  if (mounts.length > 0) source.leftOut.add('services', FROM_JOURNAL, mounts.length);
  return sortedByKey([...enabledInstances(started), ...others]);
}

/** Returns true if this system starts systemd at boot. An image for containers has units, but may have no init. */
function startsSystemd(root: string): boolean {
  if (!['usr/lib/systemd/system', 'lib/systemd/system'].some((path) => existsSync(join(root, path))))
    return false;
  try {
    return readlinkSync(join(root, 'sbin/init')).endsWith('systemd');
  } catch (error) {
    if (!isAbsentOrForbidden(error)) throw error;
    // EINVAL: it is a program, not a link, so it belongs to another init system.
    return !existsSync(join(root, 'sbin/init'));
  }
}

/** See machine-id(5). An empty file is not a first boot. */
function isBeforeFirstBoot(root: string): boolean {
  const path = join(root, 'etc/machine-id');
  return !existsSync(path) || readText(path)?.trim() === 'uninitialized';
}

/**
 * Parses `systemctl list-unit-files`: unit, state, and on newer versions the preset. The first boot enables the units
 * with the preset `enabled`.
 */
export function parseUnitFiles(
  text: string,
  isBeforeFirstBoot: boolean,
  onLeftOut: (reason: string) => void,
): readonly DeltaItem[] {
  const items: DeltaItem[] = [];
  for (const line of text.split('\n')) {
    const [unit = '', state, preset] = line.trim().split(/\s+/u);
    if (state === undefined) continue;
    if (DERIVED.has(state)) onLeftOut('aliases and units made at run time');
    else if (TEMPLATE.test(unit)) onLeftOut('templates');
    else if (isBeforeFirstBoot && state === 'disabled' && preset === 'enabled')
      items.push(added(unit, preset));
    else items.push(added(unit, state));
  }
  return sortedByKey(items);
}

/** Returns the enabled instances of templates. systemctl lists an instance only if it has a separate unit file. */
function enabledInstances(started: ReadonlyMap<string, boolean>): readonly DeltaItem[] {
  return [...started]
    .filter(([unit, isStarted]) => isStarted && INSTANCE.test(unit))
    .map(([unit]) => added(unit, 'enabled'));
}

/**
 * Returns the units with links in /etc, and whether one of the links starts the unit. A boot without an agent disables a
 * unit with a link to /dev/null, but systemctl shows this unit as enabled.
 */
function startedByLinks(root: string): ReadonlyMap<string, boolean> {
  const folder = join(root, 'etc/systemd/system');
  const started = new Map<string, boolean>();
  const add = (unit: string, target: string | undefined): void => {
    started.set(unit, started.get(unit) === true || target !== '/dev/null');
  };
  const targetOf = (...names: readonly string[]): string | undefined =>
    ifReadable(() => readlinkSync(join(folder, ...names)));
  for (const name of listFolder(folder)) {
    if (DEPENDENCIES.test(name)) {
      for (const unit of listFolder(join(folder, name))) add(unit, targetOf(name, unit));
    } else {
      // Another name of the unit, such as display-manager.service.
      const target = targetOf(name);
      if (target !== undefined && !['null', name].includes(basename(target))) add(basename(target), target);
    }
  }
  return started;
}
