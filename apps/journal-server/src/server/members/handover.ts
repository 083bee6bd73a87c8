/** Runs on the leader before a change of the members, so that the change drops no last copy of what is outside the log. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RaftError } from '@pact-journal/raft-core';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { ClusterFacts, LeaderClient, MemberFacts } from '@pact-journal/journal/internal/member';
import type { MemberMove } from '../raft/membership-changes.ts';
import { OtherHoldings, type OwnHoldings } from './holdings.ts';

/** A handover can take longer than a call. After this time it continues in the background, and the caller repeats. */
const PATIENCE_MS = 1_000;
/** How long its result waits for that repeat. */
const RESULT_MS = 10_000;
const OVERRIDE = 'If that is impossible, pass --accept-loss';

export class Handover {
  readonly #facts: () => Pick<ClusterFacts, 'members' | 'nodeId'>;
  readonly #own: OwnHoldings;
  readonly #others: OtherHoldings;
  /** By change. The result is the reason for a refusal, or undefined. */
  readonly #running = new Map<string, Promise<string | undefined>>();

  constructor(
    facts: () => Pick<ClusterFacts, 'members' | 'nodeId'>,
    own: OwnHoldings,
    client: Pick<LeaderClient, 'ask'>,
  ) {
    this.#facts = facts;
    this.#own = own;
    this.#others = new OtherHoldings(own, client);
  }

  /**
   * Resolves when the change can be made. Rejects with the `RaftError` `membershipInvalid` if it could lose something, and
   * with `membershipPending` if the handover is not finished or the members have changed meanwhile.
   */
  readonly prepare = async (move: MemberMove): Promise<void> => {
    const nameOf = (): string =>
      JSON.stringify([move, this.#facts().members.map(({ id, role }) => [id, role === 'learner'])]);
    const name = nameOf();
    const result = this.#running.get(name) ?? this.#start(name, move);
    const refusal = await Promise.race([result, sleep(PATIENCE_MS, null, { ref: false })]);
    if (refusal !== null) this.#running.delete(name);
    if (refusal === null || nameOf() !== name)
      throw new RaftError(
        'membershipPending',
        'the members still copy keys and check their history for this change: try again, or pass --wait',
      );
    if (refusal !== undefined) throw new RaftError('membershipInvalid', refusal);
  };

  #start(name: string, move: MemberMove): Promise<string | undefined> {
    const result = this.#run(move).then(() => undefined, reasonOf);
    this.#running.set(name, result);
    void result
      .then(() => sleep(RESULT_MS, undefined, { ref: false }))
      .then(() => this.#running.get(name) === result && this.#running.delete(name));
    return result;
  }

  async #run(move: MemberMove): Promise<void> {
    const { members } = this.#facts();
    const [leaving, coming] = [move.leaving, move.coming].map((id) => members.find((each) => each.id === id));
    try {
      if (leaving !== undefined) await this.#collect(leaving);
      if (coming !== undefined) await this.#others.giveKeys(coming).catch(blame(coming));
      if (leaving !== undefined) await this.#findHeir(leaving, coming);
    } catch (cause) {
      const reason = reasonOf(cause);
      throw new Error(
        leaving === undefined
          ? `cannot promote member ${String(move.coming)} without the keys for secret files: ${reason}`
          : `cannot remove member ${String(leaving.id)}, which can have the last copy of a key or of the history: ${reason}. ${OVERRIDE}`,
        { cause },
      );
    }
  }

  /** Gives this member all that the leaving one has. */
  async #collect(leaving: MemberFacts): Promise<void> {
    const isKnown = leaving.id === this.#facts().nodeId || (await this.#others.take(leaving));
    const missing = await this.#own.findKeys();
    if (!isKnown && missing.length > 0)
      throw new Error(
        `no member that answers has the key ${missing.join(', ')}: start member ${String(leaving.id)}, or run "pact-journal secret add-key FILE"`,
      );
  }

  /** Resolves when one voter that stays has all holdings. */
  async #findHeir(leaving: MemberFacts, coming: MemberFacts | undefined): Promise<void> {
    const { members, nodeId } = this.#facts();
    const rank = ({ id, active }: MemberFacts): number => (id === nodeId ? 0 : active === false ? 2 : 1);
    const heirs = members
      .filter(({ id, role }) => id !== leaving.id && (role !== 'learner' || id === coming?.id))
      .sort((a, b) => rank(a) - rank(b));
    const reasons: string[] = [];
    for (const heir of heirs) {
      try {
        return await (heir.id === nodeId ? this.#keep() : this.#bequeath(heir)).catch(blame(heir));
      } catch (error) {
        reasons.push(reasonOf(error));
      }
    }
    throw new Error(reasons.join('; '));
  }

  async #keep(): Promise<void> {
    // A key in memory can have lost its file.
    for (const key of this.#own.keys()) await this.#own.addKey(key);
    await this.#own.check();
  }

  async #bequeath(heir: MemberFacts): Promise<void> {
    await this.#others.giveKeys(heir);
    await this.#others.giveFacts(heir);
    await this.#others.check(heir);
  }
}

const blame =
  ({ id }: MemberFacts) =>
  (cause: unknown): never => {
    // The error of a call names a response as missing, also if it was a refusal.
    const reason = reasonOf(cause).replace(/^no response from member \d+ \(\S*\): /u, '');
    throw new Error(`member ${String(id)}: ${reason}`, { cause });
  };
