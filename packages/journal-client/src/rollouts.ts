import { fromJson, identityToWire, journal, toJson } from '@pact-journal/journal-proto';
import { entrySeq, type Change, type Identity, type NewConfigEntry } from '@pact-journal/journal-state';
import type { ListedRollout, RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import type { Calls } from './calls.ts';
import { receiptFromWire } from './mapping.ts';
import type { CallOptions, WriteOptions } from './options.ts';
import type { EntryReceipt } from './types.ts';
import type { ChangeOverview } from '@pact-journal/journal-state/internal/effect';

const rollouts = journal.RolloutServiceDefinition;

/** What a rollout gives to its nodes: a change, or the values of a commit. */
export type RolledOut =
  | {
      readonly change: Change;
      readonly author: Identity;
      readonly message?: string | undefined;
      readonly policyRef?: string | undefined;
    }
  | { readonly entry: NewConfigEntry; readonly replace?: boolean | undefined };

const LARGE_REQUEST_BYTES = 1024 * 1024;

/** The members need several seconds for a change of 100,000 nodes, or for a file with a line for each. Sending it again would only add to their work. */
export const timeoutsFor = (change: Uint8Array): CallOptions =>
  change.length > LARGE_REQUEST_BYTES ? { attemptTimeoutMs: 60_000, deadlineMs: 120_000 } : {};

export const entryReceiptOf = (
  answer: journal.SteerRolloutResponse & { readonly pendingApproval?: boolean },
): EntryReceipt => ({
  ...receiptFromWire(answer.receipt),
  sequence: entrySeq(answer.sequence),
  ...(answer.pendingApproval === true ? { pending_approval: true as const } : {}),
});

const requestOf = (what: RolledOut, plan: RolloutPlan): journal.StartRolloutRequest =>
  journal.StartRolloutRequest.create({
    plan: toJson(plan),
    ...('entry' in what
      ? {
          entry: toJson(what.entry),
          replace: what.replace === true,
          author: identityToWire(what.entry.author),
        }
      : { ...what, change: toJson(what.change), author: identityToWire(what.author) }),
  });

/** Members up to 0.19.0 name the rollout for which a queued one waits only in these fixed words. */
function withBlocker(status: ListedRollout): ListedRollout {
  const id = status.plan.rolling?.queue && /^the end of rollout-(\d+)$/u.exec(status.reason)?.[1];
  return id === undefined ? status : { blocked_by: Number(id), ...status };
}

/** The calls about staged rollouts. They need feature level 6. */
export class RolloutCalls {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** The sequence in the receipt identifies the rollout, unless it waits for approval. */
  async start(what: RolledOut, plan: RolloutPlan, given: WriteOptions = {}): Promise<EntryReceipt> {
    const request = requestOf(what, plan);
    const options = { ...timeoutsFor(request.change), ...given };
    return await this.#calls.write(
      'starting a rollout',
      rollouts.startRollout,
      request,
      options,
      entryReceiptOf,
    );
  }

  /** Returns why the journal would refuse the rollout, or an empty text, and whether it needs a second person. */
  async preview(what: RolledOut, plan: RolloutPlan): Promise<journal.PreviewRolloutResponse> {
    const request = requestOf(what, plan);
    const call = { ...timeoutsFor(request.change), doing: 'checking a rollout', repeat: 'read' } as const;
    return await this.#calls.unary(rollouts.previewRollout, { start: request }, call, (answer) => answer);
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
      answer.rollouts.map((each) => withBlocker(fromJson<ListedRollout>(each, 'rollouts'))),
    );
  }
}
