/** Follows the undone rollouts on each member, for their status and for the alarm `undoUnconfirmed`. */
import { foldNames, type JournalState } from '@pact-journal/journal-state';
import { rolloutName, type RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { runWithPauses, type MemberLog } from '@pact-journal/journal/internal/member';
import type { NodeFacts } from '../contacts/condition.ts';
import type { Contacts } from '../contacts/contacts.ts';
import { NODES_PER_STEP, type Fleet } from '../contacts/fleet.ts';
import type { FleetAlarm } from '../host.ts';
import type { OutputFilter } from '../requests/node-output.ts';
import { sleep, type Timers } from '../timers.ts';
import { Undo, type Doubt } from './undo.ts';

export interface UndoWatchOptions {
  readonly journal: () => JournalState;
  readonly fleet: Pick<Fleet, 'byName'>;
  readonly contacts: Pick<Contacts, 'forgetPoll'>;
  /** The time of the journal. */
  readonly clock: { now(): number };
  readonly timers: Timers;
  readonly log: MemberLog;
}

/** The alarm covers this many of the newest undos. */
const WATCHED_MAX = 100;
const REASONS_MAX = 50;
/** A round asks all members about all nodes, so a large site gets fewer rounds. */
const REST_FACTOR = 50;
const REST_MS_MIN = 2_000;
const REST_MS_MAX = 60_000;

/** Of the rollouts before `entryCount`, only the `open` ones can still add to the `undos`. */
interface Round {
  readonly entryCount: number;
  readonly open: readonly number[];
  readonly undos: readonly Undo[];
}

export class UndoWatch {
  readonly #options: UndoWatchOptions;
  /** A snapshot replaces the journal. */
  readonly #last = new WeakMap<JournalState, Round>();
  #alarms: readonly FleetAlarm[] = [];

  constructor(options: UndoWatchOptions) {
    this.#options = options;
  }

  /** One for each undo that has failed on a node, or is overdue there. */
  get alarms(): readonly FleetAlarm[] {
    return this.#alarms;
  }

  /** Updates the alarms until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { timers } = this.#options;
    while (!signal.aborted) {
      const startedMs = timers.now();
      await this.#round().catch((err: unknown) => {
        if (!signal.aborted)
          this.#options.log.warn({ err }, 'cannot check the reverted rollouts; trying again');
      });
      const restMs = Math.max(REST_MS_MIN, REST_FACTOR * (timers.now() - startedMs));
      await sleep(timers, Math.min(restMs, REST_MS_MAX));
    }
  }

  /** Returns undefined unless the rollout was undone after its first wave had begun. */
  async statusOf(
    id: number,
    isShown: (nodeId: string) => boolean,
    filter: OutputFilter,
  ): Promise<RolloutStatus['undo']> {
    const undo = this.#undoOf(this.#options.journal(), id);
    if (undo === undefined) return undefined;
    const { plan, waiting } = undo.returning ?? {};
    const [rebooting, draining] = [plan?.reboot !== undefined, (waiting?.size ?? 0) > 0];
    const byReason = new Map<string, string[]>();
    let [confirmed, total] = [0, 0];
    const add = ({ summary: { node_id } }: NodeFacts, doubt: Doubt | undefined): void => {
      if (!isShown(node_id)) return;
      total += 1;
      confirmed += Number(doubt === undefined);
      if (doubt === undefined) return;
      const own = filter(node_id, doubt.reason);
      const reason = byReason.size < REASONS_MAX || byReason.has(own) ? own : 'other output';
      const alike = byReason.get(reason) ?? [];
      alike.push(node_id);
      byReason.set(reason, alike);
    };
    await runWithPauses(judge(undo, await this.#options.fleet.byName(), add));
    const others = Array.from(byReason, ([reason, alike]) => ({
      reason,
      count: alike.length,
      names: foldNames(alike.sort()),
    }));
    const wait = others.length > 0 && { since: new Date(undo.atMs).toISOString() };
    return {
      confirmed,
      total,
      ...wait,
      others,
      ...(rebooting && { rebooting }),
      ...(draining && { draining }),
    };
  }

  #undoOf(state: JournalState, id: number): Undo | undefined {
    return this.#last.get(state)?.undos.find((undo) => undo.id === id) ?? Undo.of(state, id);
  }

  *#watched(state: JournalState): Generator<void, readonly Undo[], undefined> {
    const { entryCount, rollouts } = state;
    const [last = { entryCount: 0, open: [], undos: [] }, open] = [this.#last.get(state), rollouts.openIds];
    const older = [...new Set([...open, ...last.open, ...last.undos.map(({ id }) => id)])];
    function* ids(): Generator<number> {
      for (const id of rollouts.newestIds()) {
        if (id < last.entryCount) break;
        yield id;
      }
      yield* older.filter((id) => id < last.entryCount && rollouts.isListed(id)).sort((a, b) => b - a);
    }
    const undos: Undo[] = [];
    for (const id of ids()) {
      const undo = this.#undoOf(state, id);
      if (undo !== undefined && undos.push(undo) === WATCHED_MAX) break;
      yield;
    }
    this.#last.set(state, { entryCount, open, undos });
    return undos;
  }

  async #round(): Promise<void> {
    const { clock, contacts, fleet, journal } = this.#options;
    const alarms: FleetAlarm[] = [];
    let nodes: ReadonlyMap<string, NodeFacts> | undefined;
    for (const undo of await runWithPauses(this.#watched(journal()))) {
      const isDue = clock.now() >= undo.dueMs;
      let count = 0;
      await runWithPauses(
        judge(undo, (nodes ??= await fleet.byName()), ({ contact }, doubt) => {
          if (contact?.follows === true) contacts.forgetPoll(contact.nodeId);
          if (doubt?.weight === 'failed' || (doubt?.weight === 'open' && isDue)) count += 1;
        }),
      );
      if (count > 0) alarms.push(alarmOf(undo, count));
    }
    this.#alarms = alarms;
  }
}

/** Visits the nodes of the waves, except for removed and decommissioned ones. */
function* judge(
  undo: Undo,
  nodes: ReadonlyMap<string, NodeFacts>,
  visit: (facts: NodeFacts, doubt: Doubt | undefined) => void,
): Generator<void, void, undefined> {
  let count = 0;
  for (const nodeId of undo.reached.keys()) {
    const facts = nodes.get(nodeId);
    if (facts === undefined || facts.isDecommissioned) continue;
    visit(facts, undo.doubtAbout(facts));
    const readsHistory = facts.summary.drift !== undefined || facts.contact?.problems[0] !== undefined;
    if (readsHistory || (count += 1) % NODES_PER_STEP === 0) yield;
  }
}

/** Alarms have more readers than nodes, so the message has no names and no output. */
function alarmOf({ id, atMs }: Undo, count: number): FleetAlarm {
  const [name, nodes] = [rolloutName(id), count === 1 ? '1 node' : `${String(count)} nodes`];
  const message = `the revert of ${name} has failed or is not confirmed on ${nodes}: repair or reboot the nodes that "pact-journal rollout status ${name}" names`;
  return { code: 'undoUnconfirmed', message, since: new Date(atMs) };
}
