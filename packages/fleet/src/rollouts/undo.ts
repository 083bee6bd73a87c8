/**
 * Judges whether a node has confirmed the undo of a rollout. Its last long poll decides. The members have that only in memory, so
 * the node's reports in the journal decide after a restart.
 */
import {
  decodeCheck,
  isFailure,
  nameIn,
  reasonIn,
  textOf,
  type ReasonCode,
} from '@pact-journal/boot-files/internal/protocol';
import type { journal } from '@pact-journal/journal-proto';
import { entrySeq, timestampToMs, type ConfigEntry, type JournalState } from '@pact-journal/journal-state';
import { isOutdated, type ActiveRollout } from '@pact-journal/journal-state/internal/rollouts';
import type { NodeFacts } from '../contacts/condition.ts';
import { isTemplate, itemsIn } from '../delivery/own-items.ts';

/** Why a node has not confirmed an undo. */
export interface Doubt {
  /** It can contain the output of a program. */
  readonly reason: string;
  /** `open`: the node had the change. `harmless`: nothing shows that it ever got the change. */
  readonly weight: 'failed' | 'open' | 'harmless';
}

/** Differences that a node reports later than this after the undo have another cause. */
const AFTERMATH_MS = 300_000;
/** The node applies nothing while it has one of these. */
const isHeldBack = (text: string): boolean => ['emergency', 'busy'].includes(reasonIn(text).code);
/** Only a change leads to these problems, and never a boot. */
const AFTER_A_CHANGE: readonly ReasonCode[] = ['unitFailed', 'cutOff'];

const doubt = (code: ReasonCode, weight: Doubt['weight']): Doubt => ({ reason: textOf({ code }), weight });

export class Undo {
  readonly id: number;
  readonly reached: ActiveRollout['reached'];
  readonly atMs: number;
  /** From this time on, a node that had the change is late. */
  readonly dueMs: number;
  readonly #state: JournalState;
  readonly #end: number;
  /** How long a reboot can take. */
  readonly #bootMs: number;
  readonly #failed: ReadonlySet<string>;
  readonly #reachesTemplates: boolean;
  #skipped: ReadonlySet<string> | undefined;
  /** The last result for each node with problems, because it reads the history. */
  readonly #known = new Map<string, { readonly key: string; readonly problem: string | undefined }>();
  /** The nodes whose last full report has confirmed the undo. */
  readonly #confirmed = new Set<string>();

  /** Returns undefined unless the rollout was undone after its first wave had begun. */
  static of(state: JournalState, id: number): Undo | undefined {
    const end = state.rollouts.endOf(id);
    const last = end === undefined ? undefined : state.entry(entrySeq(end));
    return last?.entry_type === 'Rollback' ? new Undo(state, id, last) : undefined;
  }

  private constructor(state: JournalState, id: number, { rollout, sequence }: ConfigEntry) {
    const { change, rollout: start } = state.entry(entrySeq(id)) ?? {};
    this.id = id;
    this.reached = state.rollouts.places(id);
    this.atMs = state.times.msOf(sequence) ?? 0;
    this.dueMs = this.atMs + (start?.step === 'start' ? start.plan.silent_seconds * 1000 : 0);
    this.#state = state;
    this.#end = sequence;
    this.#bootMs = start?.step === 'start' ? (start.plan.reboot?.boot_seconds ?? 0) * 1000 : 0;
    this.#failed = new Set(rollout?.step === 'undo' ? rollout.failures?.flatMap(({ nodes }) => nodes) : []);
    this.#reachesTemplates = change !== undefined && state.rollouts.reachesTemplates({ change });
  }

  /** The rollout, as long as its nodes drain or reboot for the old configuration. */
  get returning(): ActiveRollout | undefined {
    return this.#state.rollouts.returning.find(({ id }) => id === this.id);
  }

  /** Returns undefined if the node has confirmed the undo. */
  doubtAbout(facts: NodeFacts): Doubt | undefined {
    if (this.returning?.waiting?.has(facts.summary.node_id) === true) return doubt('draining', 'harmless');
    // A node that has gone straight to a newer rollout is checked there.
    const isTakenOver = this.#state.rollouts.wasTakenOver(this.id, facts.summary.node_id);
    return this.#doubtAboutReboot(facts) ?? (isTakenOver ? undefined : this.#doubtAboutItems(facts));
  }

  /** Returns the entry that has taken the change from a node. */
  #endFor(nodeId: string): number {
    return this.#state.rollouts.lateUndoOf(this.id, nodeId) ?? this.#end;
  }

  #doubtAboutReboot({ contact, summary: { node_id } }: NodeFacts): Doubt | undefined {
    const skipped = this.#state.rollouts.skippedBy(this.id);
    if (skipped && (this.#skipped ??= new Set(skipped)).has(node_id))
      return { reason: 'was not rebooted', weight: 'harmless' };
    if (this.reached.get(node_id)?.boot && isOutdated(contact?.lastPoll)) return doubt('tooOld', 'harmless');
    const { boot, bootBack } = this.returning?.reached.get(node_id) ?? {};
    const check = decodeCheck(contact?.rolloutCheck ?? '');
    const state = check?.rollout === this.#end ? check.state : undefined;
    // The rollout ends without a node that stays away. Then only the node's last poll shows the unfinished reboot.
    const hasLeftMidway = state === 'checking' && contact?.follows === false;
    if ((!boot && !hasLeftMidway) || state === 'passed') return undefined;
    const failure = contact?.problems.find((text) => nameIn(text) === 'reboot' && isFailure(reasonIn(text)));
    if (failure !== undefined) return { reason: failure, weight: 'failed' };
    if ((contact?.agoMs ?? Infinity) > this.#bootMs) return doubt('absent', 'open');
    const isWaiting = bootBack === undefined && contact?.follows === true;
    return doubt(isWaiting ? 'awaitsReboot' : 'rebooting', 'harmless');
  }

  #doubtAboutItems(facts: NodeFacts): Doubt | undefined {
    const { contact, summary } = facts;
    const { node_id: nodeId, booted_version: reported = -1 } = summary;
    const { wave = Infinity, wasOff = true } = this.reached.get(nodeId) ?? {};
    const hadChange = !wasOff || reported >= wave || this.#failed.has(nodeId);
    const weight = hadChange ? 'open' : 'harmless';
    const [poll, end] = [contact?.lastPoll, this.#endFor(nodeId)];
    // A node that takes long to apply a later commit only shows that it is alive, and names no entry.
    if (poll?.entryCount === 0 && this.#confirmed.has(nodeId)) return undefined;
    this.#confirmed.delete(nodeId);
    if (poll !== undefined && poll.entryCount > end) {
      const held = poll.problems.find(({ text }) => isHeldBack(text));
      if (held !== undefined && reported < end) return { reason: held.text, weight };
      const reason = this.#problemIn(poll, facts);
      if (reason !== undefined) return { reason, weight: isFailure(reasonIn(reason)) ? 'failed' : 'open' };
      this.#confirmed.add(nodeId);
      return undefined;
    }
    if (contact?.follows === true) return doubt('applying', end > this.#end ? 'harmless' : weight);
    if (reported >= end) return this.#leftOver(facts);
    // Only a boot changes a node without pact-node. One that reports also fetches its configuration to compare it.
    const hasBooted = contact?.subscribes === true || (wasOff && poll === undefined && reported < 0);
    const booted = hasBooted ? contact?.entryCount : undefined;
    if (booted !== undefined)
      return booted > wave && booted <= end ? doubt('needsReboot', 'open') : undefined;
    if (!hadChange) return { reason: 'took no part in the rollout', weight };
    const onlyReports = wasOff && poll === undefined && contact?.hasLeft === false;
    return doubt(onlyReports ? 'needsReboot' : 'absent', weight);
  }

  #problemIn({ problems, booted }: journal.NodePoll, facts: NodeFacts): string | undefined {
    const recent = problems.filter(({ since, text }) => since >= this.#end && !isHeldBack(text));
    if (recent.length === 0) return undefined;
    const key = JSON.stringify([recent, booted]);
    let known = this.#known.get(facts.summary.node_id);
    if (known?.key !== key) {
      known = { key, problem: recent.find((each) => this.#counts(each, booted, facts))?.text };
      this.#known.set(facts.summary.node_id, known);
    }
    return known.problem;
  }

  /** A node dates a problem to its bundle, which can contain later entries than the undo. */
  #counts({ since, text }: journal.NodeProblem, booted: number | undefined, facts: NodeFacts): boolean {
    const [Node, name] = [facts.summary.node_id, nameIn(text)];
    const isOwn = this.#isOwn(Node, name);
    const [from, to] = [entrySeq(this.#endFor(Node)), entrySeq(Math.min(since, this.#state.entryCount - 1))];
    if (to > from && facts.version > from) {
      const between = { scope: { Node }, from_sequence: entrySeq(from + 1), to_sequence: to };
      for (const { rollout } of this.#state.entries({ ...between, entry_types: ['Commit'] }))
        if (rollout?.step === 'wave' && rollout.off?.includes(Node) !== true) return false;
      const later = itemsIn([this.#state.diff({ Node }, from, to)]);
      if (later.size > 0 || facts.version <= to) return isOwn && !later.has(name);
    }
    if (isOwn) return true;
    if (since === booted || (to > from && isTemplate(this.#state, Node, name))) return false;
    // A node with a disk sends no `pact-booted`, so a problem that it had before the rollout has an unknown age.
    return (
      booted !== undefined ||
      AFTER_A_CHANGE.includes(reasonIn(text).code) ||
      !this.#differedBefore(Node).includes(name)
    );
  }

  /** A node also reports its problems as differences. */
  #leftOver({ summary: { drift, node_id } }: NodeFacts): Doubt | undefined {
    if (drift === undefined || drift.sequence < this.id) return undefined;
    const report = this.#state.entry(drift.sequence);
    if (report === undefined || (this.#state.times.msOf(drift.sequence) ?? 0) > this.atMs + AFTERMATH_MS)
      return undefined;
    const old = (timestampToMs(drift.since) ?? 0) < this.atMs ? this.#differedBefore(node_id) : [];
    const name = differencesIn(report).find(
      (each) => this.#isOwn(node_id, each) || (each.startsWith('services ') && !old.includes(each)),
    );
    return name === undefined
      ? undefined
      : { reason: `${name}: differs, and the node is not connected`, weight: 'open' };
  }

  #isOwn(nodeId: string, name: string): boolean {
    const effect = this.#state.rollouts.effect(this.#endFor(nodeId), nodeId, null);
    return (
      itemsIn(effect ? [effect] : []).has(name) ||
      (this.#reachesTemplates && isTemplate(this.#state, nodeId, name))
    );
  }

  /** Returns the last differences that the node reported before the rollout. */
  #differedBefore(Node: string): readonly string[] {
    const before = { scope: { Node }, to_sequence: entrySeq(this.id), limit: 1 };
    return [...this.#state.entries({ ...before, entry_types: ['DriftDetected'] })].flatMap(differencesIn);
  }
}

const differencesIn = ({ state_delta }: ConfigEntry): readonly string[] =>
  Array.from(itemsIn(state_delta ? [state_delta] : []), nameIn);
