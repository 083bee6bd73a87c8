/**
 * Decides who keeps a node out of service. Slurm stores one reason per node, which Slurm itself, NHC and people all write. So the hook
 * `idle` also records its nodes on disk, and they stay its responsibility until they are in service or have a person's reason.
 */
import { SERVICE_CHECKS, uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { makePrivateFolder, readText, removeFile, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import type { SlurmClient } from './client.ts';
import { isRunning, type OwnNode } from './machine.ts';
import { isAutomaticReason, isRolloutReason } from './nodes.ts';

/**
 * - `none`: the node is in service.
 * - `rollout`: `resume` must return it to service.
 * - `successor`: a person or a script has taken over the drain of `idle`.
 * - `other`: it was out of service without `idle`.
 */
export type DrainHolder = 'none' | 'rollout' | 'successor' | 'other';

const pathOfRecord = ({ state }: Host): string => `${state}/drained-nodes`;

/** Returns the nodes that `idle` has drained. Returns undefined if a reboot without a disk has erased the record. */
export function drainedNodes(host: Host): readonly string[] | undefined {
  const text = readText(pathOfRecord(host));
  // After such a reboot in a wave, `watch` writes the name of the hook that is due.
  if (text === undefined) return readText(`${host.state}/drained`)?.trim() === 'resume' ? undefined : [];
  return text.match(/\S+/gu) ?? [];
}

export function recordDrained(host: Host, names: readonly string[]): void {
  makePrivateFolder(host.state);
  writeDurably(pathOfRecord(host), names.map((name) => `${name}\n`).join(''));
}

export const forgetDrained = (host: Host): void => removeFile(pathOfRecord(host));

/** Returns true for a state that neither Slurm nor NHC sets. */
function hasPersonsState({ flags, hasNextState }: OwnNode): boolean {
  if (flags.includes('FAIL') || flags.includes('FUTURE')) return true;
  // Slurm ends the drain itself when it carries out these requests. They can have ASAP, which needs the drain until then.
  const isAwaited = flags.includes('POWER_DOWN') || (flags.includes('REBOOT_REQUESTED') && hasNextState);
  return isAwaited && flags.includes('DRAIN') && !flags.includes('DOWN');
}

/** `drained`: the result of `drainedNodes`. Without it, a reason that is newer than the boot is assumed to have replaced the one of `idle`. */
export function holderOf(node: OwnNode, drained: readonly string[] | undefined): DrainHolder {
  const { flags, isClosed, isImitation, isReasonSinceBoot, name, reason } = node;
  if (!isClosed) return 'none';
  const wasDrained = drained?.includes(name) ?? isReasonSinceBoot;
  if (hasPersonsState(node)) return wasDrained ? 'successor' : 'other';
  // Without a drain, this reason can be left over from an earlier rollout.
  if (isRolloutReason(reason))
    return flags.includes('DRAIN') || drained?.includes(name) !== false ? 'rollout' : 'other';
  if (!wasDrained) return 'other';
  // NHC renews its own reason with each run, so the time proves nothing.
  const isUncertain = drained === undefined && reason.startsWith('NHC');
  return isAutomaticReason(reason) && !isImitation && !isUncertain ? 'rollout' : 'successor';
}

export const describeOwn = ({ flags, name, reason }: OwnNode): string =>
  `${name} is ${flags.join('+')}${reason === '' ? '' : ` (${reason})`}`;

/** Returns a warning if this machine accepts no jobs, and `resume` will not change that. */
export async function outageWarnings(
  slurm: SlurmClient,
  nodes: readonly OwnNode[],
  drained: readonly string[] | undefined,
): Promise<readonly string[]> {
  const heldBy = (holder: DrainHolder): OwnNode | undefined =>
    nodes.find((node) => holderOf(node, drained) === holder);
  const taken = heldBy('successor');
  if (taken !== undefined)
    return [uncheckedLine(SERVICE_CHECKS.notReturned, `its drain was taken over: ${describeOwn(taken)}`)];
  const closed = heldBy('other');
  if (closed !== undefined) return [uncheckedLine(SERVICE_CHECKS.outOfService, describeOwn(closed))];
  return nodes.length === 0 || (await isRunning(slurm, 'slurmd'))
    ? []
    : [uncheckedLine(SERVICE_CHECKS.outOfService, 'slurmd does not run')];
}
