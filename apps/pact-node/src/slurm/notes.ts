/** What the hooks remember between their calls, until the next boot. */
import { makePrivateFolder, readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import type { SlurmProbe } from './probes.ts';

export interface SlurmNotes {
  /** The probes that have succeeded before the change. Only these can fail it. */
  readonly working?: readonly SlurmProbe[];
  /** The warnings for this node's result. */
  readonly unchecked?: readonly string[];
  /** The nodes that were in service before the change: all of them on a controller, and otherwise this machine's. */
  readonly inService?: readonly string[];
  /** slurmd was already dead when the node drained. */
  readonly wasDead?: boolean;
}

const pathOfNotes = ({ run }: Host): string => `${run}/slurm.json`;

export const readNotes = (host: Host): SlurmNotes => readJson(pathOfNotes(host)) ?? {};

export function updateNotes(host: Host, changed: SlurmNotes): void {
  makePrivateFolder(host.run);
  writeDurably(pathOfNotes(host), JSON.stringify({ ...readNotes(host), ...changed }));
}
