/** Stores the trial of the next boot, and observes a boot. */
import { existsSync, writeFileSync } from 'node:fs';
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { messageOf, say } from '../messages.ts';
import { readJson, readText, writeDurably } from '../system/files.ts';
import { bootId, type Host } from '../system/host.ts';
import { makeOwnFolders } from '../system/lock.ts';
import { addChange, type BootChange, type BootTrial } from './boot-trial.ts';
import type { ResultOf } from './decide/model.ts';

const FORMAT = 1;
/** These can rightly take long. */
const SLOW_UNITS = /^(?:pact-node-boot|systemd-fsck.*|systemd-quotacheck.*|selinux-autorelabel)\.service$/u;
/** A boot to one of these does maintenance, such as an offline update, and never reaches the usual target. */
const MAINTENANCE_TARGETS =
  /^(?:system-update(?:-pre)?|factory-reset(?:-now)?|kernel-command-line)\.target$/u;

const pathOf = ({ state }: Host): string => `${state}/boot.json`;

/** A file in another format counts as empty. */
export function loadBootTrial(host: Host): BootTrial {
  const { format, ...trial } = (readJson(pathOf(host)) ?? {}) as BootTrial & { readonly format?: number };
  return format === FORMAT ? trial : {};
}

/** The caller holds the lock. */
export const saveBootTrial = (host: Host, trial: BootTrial): void =>
  writeDurably(pathOf(host), JSON.stringify({ format: FORMAT, ...trial }));

/**
 * Only a running system creates the file. So a boot that finds it has a disk, and a reboot cannot lose the way back. The caller
 * holds the lock.
 */
export function noteForBoot(
  host: Host,
  change: BootChange | undefined,
  reboot?: BundleHeader['reboot'],
): void {
  const exists = existsSync(pathOf(host));
  if (exists ? change === undefined : !host.hasSystemd) return;
  const trial = loadBootTrial(host);
  const added = change === undefined ? trial : addChange(trial, change, reboot);
  const boot = host.hasSystemd ? bootId(host) : trial.boot;
  try {
    if (added !== trial || boot !== trial.boot) saveBootTrial(host, { ...added, boot });
  } catch (error) {
    say(`cannot prepare the way back for the next boot: ${messageOf(error)}`);
  }
}

export const bootsWithChanges = ({ run }: Host): boolean => existsSync(`${run}/boots-with-changes`);

/** Call this if a boot has reached a member, or has found a disk. */
export function noteBootsWithChanges(host: Host): void {
  makeOwnFolders(host);
  writeFileSync(`${host.run}/boots-with-changes`, '');
}

/** Returns true if the boot has another goal than a running node. A target stays a queued job while its services work. */
async function hasOtherTarget({ root, programs }: Host, active: Iterable<string>): Promise<boolean> {
  const chosen = readText(`${root}/proc/cmdline`)
    ?.match(/(?<=(?:^|\s)systemd\.unit=)\S+/gu)
    ?.at(-1);
  if (chosen !== undefined && !/^(?:default|multi-user|graphical)\.target$/u.test(chosen)) return true;
  const { stdout } = await programs.run('systemctl', ['list-jobs', '--no-legend', '--full']);
  return [...active, ...stdout.split(/\s+/u)].some((name) => MAINTENANCE_TARGETS.test(name));
}

export async function lookAtBoot(host: Host): Promise<ResultOf<'lookAtBoot'>> {
  const list = ['list-units', '--plain', '--no-legend', '--full', '--state=active,activating,failed'];
  const units = (await host.programs.run('systemctl', list)).stdout
    .split('\n')
    .map((line) => line.trim().split(/\s+/u));
  const namesOf = (wanted: string): readonly string[] =>
    units.flatMap(([name = '', , state]) => (state === wanted ? name : []));
  const active = new Set(namesOf('active'));
  const stages = [
    ['rescue', active.has('rescue.service')],
    ['up', active.has('pact-node.service') || active.has('multi-user.target')],
    ['emergency', active.has('emergency.service')],
    ['working', namesOf('activating').some((name) => SLOW_UNITS.test(name))],
  ] as const;
  return {
    stage:
      stages.find(([, holds]) => holds)?.[0] ??
      ((await hasOtherTarget(host, active)) ? 'working' : 'starting'),
    failedUnits: namesOf('failed').slice(0, 3),
  };
}
