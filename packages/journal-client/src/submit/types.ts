import type { journal } from '@pact-journal/journal-proto';
import type {
  Change,
  ComputeNodeId,
  Identity,
  NewConfigEntry,
  VClusterId,
  VClusterPolicy,
} from '@pact-journal/journal-state';
import type { ChangeOutcome, DeliveryOptions, Effect } from '@pact-journal/journal-state/internal/effect';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import type { WriteOptions } from '../options.ts';
import type { CommandReceipt } from '../types.ts';

/** What {@link JournalClient.submit} changes. An entry must be a Commit, a Rollback or a BootConfig. */
export type ChangeRequest =
  | { readonly entry: NewConfigEntry; readonly replace?: boolean | undefined }
  | ({ readonly author: Identity; readonly message?: string | undefined } & (
      | { readonly change: Change; readonly policyRef?: string | undefined }
      | { readonly move: readonly ComputeNodeId[]; readonly to: VClusterId | null; readonly remove?: boolean }
      | { readonly group: string; readonly nodes: readonly ComputeNodeId[] }
      | { readonly policy: VClusterPolicy; readonly fields?: readonly string[] }
    ));

export interface SubmitOptions extends WriteOptions {
  /** Overrides the policies, for example `{ now: true }` or `{ reboot: true, max_down: '5%' }`. */
  readonly delivery?: DeliveryOptions;
  /** Returns what would happen, and changes nothing. */
  readonly dryRun?: boolean;
  /** Accepts items that no node can use, and omits the warnings about items. */
  readonly force?: boolean;
  /** A dry run also returns the effect. @internal */
  readonly withEffect?: boolean;
  /** A dry run returns a refusal of the state machine, instead of failing. @internal */
  readonly withRefusal?: boolean;
  /** For a dry run: the contents that are not stored yet. @internal */
  readonly contents?: readonly journal.ProposedContent[];
}

/** `index` and `term` are missing if nothing was written. */
export interface SubmitResult extends ChangeOutcome, Partial<CommandReceipt> {
  /** For a dry run of a rollout. @internal */
  readonly plan?: RolloutPlan | undefined;
  /** @internal */
  readonly effect?: Effect | undefined;
  /** @internal */
  readonly refusal?: string;
}
