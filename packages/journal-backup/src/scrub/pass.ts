/** The inputs and outputs of one scrub. */
import type { BackupClaim } from '../export/claim.ts';
import type { CommittedLog } from '../export/committed-log.ts';
import type { Repository } from '../format/repository.ts';
import type { ChunkSources } from './chunks.ts';

/** Damage that no member can repair. */
export interface BackupLoss {
  readonly message: string;
  /** A new restore point avoids the damage if it has at least this log index. */
  readonly index: number;
  /** Reads only the affected objects again. Resolves with false if they have changed, or are no longer needed. */
  readonly persists: () => Promise<boolean>;
}

export interface ScrubPass {
  readonly repository: Repository;
  readonly claim: BackupClaim;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly term: number;
  readonly log: CommittedLog;
  readonly sources: ChunkSources;
  readonly signal: AbortSignal;
  /** Called for a damaged object that was replaced, or deleted because the export makes up for it. */
  readonly onRepair: (key: string) => void;
  readonly onLoss: (loss: BackupLoss) => void;
}

/** Runs `change` if the store still contains the backup of this cluster, and reports the repair. */
export async function repair(pass: ScrubPass, key: string, change: () => Promise<void>): Promise<void> {
  await pass.claim.confirm();
  pass.signal.throwIfAborted();
  await change();
  pass.onRepair(key);
}
