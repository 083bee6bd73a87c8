import { fromJson, identityToWire, journal } from '@pact-journal/journal-proto';
import { entrySeq, type Identity } from '@pact-journal/journal-state';
import type { ListedRollout } from '@pact-journal/journal-state/internal/rollouts';
import type { Calls } from './calls.ts';
import { receiptFromWire } from './mapping.ts';
import type { CallOptions } from './options.ts';
import type { EntryReceipt } from './types.ts';
import type { ChangeOverview } from '@pact-journal/journal-state/internal/effect';

const rollouts = journal.RolloutServiceDefinition;

const LARGE_REQUEST_BYTES = 1024 * 1024;

/** The members need several seconds for a change of 100,000 nodes, or for a file with a line for each. Sending it again would only add to their work. */
export const timeoutsFor = (change: Uint8Array): CallOptions =>
  change.length > LARGE_REQUEST_BYTES ? { attemptTimeoutMs: 60_000, deadlineMs: 120_000 } : {};

const entryReceiptOf = (answer: journal.SteerRolloutResponse): EntryReceipt => ({
  ...receiptFromWire(answer.receipt),
  sequence: entrySeq(answer.sequence),
});

/** The calls about staged rollouts. */
export class RolloutCalls {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  async steer(
    sequence: number,
    action: 'pause' | 'resume' | 'abort' | 'acknowledge',
    author: Identity,
    message?: string,
  ): Promise<EntryReceipt> {
    const request = { sequence, action, author: identityToWire(author), message };
    return await this.#calls.write('steering a rollout', rollouts.steerRollout, request, {}, entryReceiptOf);
  }

  /** Sends all that the site of a change declares. Returns the entry that records it, if one was needed. @internal */
  async confirmSite(
    sequence: number,
    author: Identity,
    wanted: string,
    revision?: string,
  ): Promise<number | undefined> {
    const request = { sequence, action: 'acknowledge', author: identityToWire(author), revision, wanted };
    return await this.#calls.write(
      'recording a site',
      rollouts.steerRollout,
      request,
      {},
      (answer) => answer.receipt && answer.sequence,
    );
  }

  /** Returns whether each site is in effect, and the changes that need a person. */
  async overview(options: CallOptions = {}): Promise<ChangeOverview> {
    const call = { ...options, doing: 'reading the state of sites', repeat: 'read' } as const;
    return await this.#calls.unary(rollouts.getOverview, {}, call, ({ overview }) =>
      fromJson<ChangeOverview>(overview, 'overview'),
    );
  }

  /** Returns one rollout, or all that have not ended and the `ended` newest others. The newest comes first. */
  async list(
    { sequence, ended = 0 }: Partial<journal.ListRolloutsRequest>,
    options: CallOptions = {},
  ): Promise<readonly ListedRollout[]> {
    const call = { ...options, doing: 'reading rollouts', repeat: 'read' } as const;
    return await this.#calls.unary(rollouts.listRollouts, { sequence, ended }, call, (answer) =>
      answer.rollouts.map((each) => fromJson<ListedRollout>(each, 'rollouts')),
    );
  }
}
