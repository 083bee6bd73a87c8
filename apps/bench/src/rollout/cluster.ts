/** A simulated cluster with the real journal, and the real decisions of its leader. */
import { JournalState, msToTimestamp, type JournalCommand } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import {
  decideRollout,
  fieldsOfDuty,
  hasRecorded,
  journalOfWave,
  nextSighting,
  occupationOf,
  wayBackSteps,
  type ActiveRollout,
  type NodeKind,
  type RolloutPlan,
  type RolloutStatus,
  type RolloutVerdict,
  type Sighting,
} from '@pact-journal/journal-state/internal/rollouts';
import { nativeSha256 as sha256 } from '@pact-journal/journal-state/node';
import { aCommit, anIdentity, restoreFrom, vcluster } from '@pact-journal/journal-state/testing';
import {
  Agent,
  type SimulatedBundle,
  type SimulatedItem,
  type WaitRequest,
  type Value,
  type World,
} from './agent.ts';
import { OBSERVER, SimulatedObserver } from './observer.ts';
import { SimulatedTime } from './timeline.ts';
import { outagesOf, seeded, type Faults, type Jobs } from './workload.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly nodeCount: number;
  readonly jobs: Jobs;
  readonly faults: Faults;
  /** The types of hardware differ only in something that the nodes do not report, such as a firmware. */
  readonly hidesTypes?: boolean;
  /** The policy names an observer, as in the example site. */
  readonly isObserved?: boolean;
}

const EPOCH_MS = Date.UTC(2026, 0, 1);
const TYPES = 10;
/** The leader looks this often, as in a large site. Without news, a look can only find a timeout, so the simulation takes fewer. */
const [ROUND_SECONDS, QUIET_SECONDS] = [2, 30];
const STEPS_PER_ROUND = 4;
/** A drained node that finds no free place resumes within this time. */
const HANDOVER_SECONDS = 25;

/** Unlike the elapsed time, this does not include other programs. */
function cpuMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1000;
}

export class Cluster implements World {
  readonly time = new SimulatedTime();
  readonly jobs: Jobs;
  readonly agents: readonly Agent[];
  journal = new JournalState({ sha256 });
  /** The most working machines that were drained and without a job at one time, apart from short handovers. */
  mostDown = 0;
  readonly work = { decisions: 0, ms: 0 };
  readonly #byName: ReadonlyMap<string, Agent>;
  readonly #names: readonly string[];
  readonly #kinds: ReadonlyMap<string, NodeKind>;
  readonly #bundles = new Map<string, SimulatedBundle>();
  readonly #requests = new Map<Agent, WaitRequest>();
  readonly #verdicts = new Map<number, RolloutVerdict>();
  #leader = { sightings: new Map<string, Sighting & { seenMs: number }>(), since: 0 };
  readonly #observer: SimulatedObserver | undefined;
  #hasNews = false;

  constructor({ seed, nodeCount, jobs, faults, hidesTypes = false, isObserved = false }: ClusterOptions) {
    this.#observer = isObserved ? new SimulatedObserver() : undefined;
    const random = seeded(seed);
    const [oddType, outages] = [Math.floor(random() * TYPES), outagesOf(faults, nodeCount, random)];
    const typeAt = (at: number): number => Math.floor((at * TYPES) / nodeCount);
    const kinds = Array.from({ length: TYPES }, () => ({ drains: false, isServer: false }));
    this.jobs = jobs;
    this.#names = outages.map((_, at) => `n${String(at).padStart(5, '0')}`);
    this.#kinds = new Map(
      kinds.flatMap((kind, type) =>
        this.#names.filter((_, at) => (hidesTypes ? 0 : typeAt(at)) === type).map((name) => [name, kind]),
      ),
    );
    this.agents = this.#names.map(
      (name, at) =>
        new Agent(
          name,
          this,
          { hasDisk: random() < 0.5, isOddType: typeAt(at) === oddType },
          seeded(seed, name),
        ),
    );
    this.#byName = new Map(this.agents.map((agent) => [agent.name, agent]));
    this.apply({ type: 'AssignNodes', author: anIdentity(), node_ids: this.#names, vcluster_id: 'compute' });
    for (const item of ['file', 'kernel'] as const) this.change(item, 'old');
    for (const [at, { machine }] of this.agents.entries()) machine.start(outages[at] ?? []);
  }

  /** Starts a rollout, or commits without a plan. Returns the entry. */
  change(item: SimulatedItem, value: Value, rollout?: RolloutPlan): number {
    const entry = aCommit(vcluster('compute'), { kernel: { [`vm.${item}`]: value } });
    this.apply({ type: 'AppendEntry', entry, ...(rollout && { rollout }) });
    return this.journal.entryCount - 1;
  }

  /** Throws if the journal refuses the command. */
  apply(command: JournalCommand): void {
    const { entryCount } = this.journal;
    const result = this.journal.apply({ command, time: msToTimestamp(EPOCH_MS + this.time.now * 1000) });
    if (this.journal.entryCount === entryCount)
      throw new Error(`the journal has refused a command: ${JSON.stringify(result)}`);
    this.#hasNews = true;
    for (const name of (command.type === 'StepRollout' ? command.nodes : undefined) ?? this.#names) {
      this.#bundles.delete(name);
      this.#byName.get(name)?.compare();
    }
  }

  status(id: number): RolloutStatus | undefined {
    return toEnd(this.journal.rollouts.statusSteps(id, this.#verdicts.get(id)));
  }

  /** The new leader starts from a snapshot, and learns only the requests that are open. */
  changeLeader(): void {
    this.journal = restoreFrom(this.journal.snapshot(), { sha256 });
    this.#leader = { sightings: new Map(), since: this.time.now };
    for (const [agent, progress] of this.#requests)
      if (agent.seenUntil >= this.time.now) this.hear(agent, progress);
  }

  /** Runs for at most this long. Returns false if `isDone` has not become true. */
  run(seconds: number, isDone: () => boolean = () => false): boolean {
    const { time } = this;
    for (const end = time.now + seconds; time.now < end;) {
      time.advance();
      if (time.now % (this.#hasNews ? ROUND_SECONDS : QUIET_SECONDS) !== 0) continue;
      this.#round();
      if (isDone()) return true;
    }
    return false;
  }

  bundleOf(Node: string): SimulatedBundle {
    const known = this.#bundles.get(Node);
    if (known !== undefined) return known;
    const view = journalOfWave(this.journal, Node);
    const valueOf = (item: SimulatedItem): Value =>
      view.effectiveItem({ Node }, 'kernel', `vm.${item}`)?.value as Value;
    const [values, duty] = [
      { file: valueOf('file'), kernel: valueOf('kernel') },
      fieldsOfDuty(this.journal.rollouts.dutyOf(Node)),
    ];
    const stamp = JSON.stringify([values, duty]);
    const policy = { mode: 'observe', managesPackages: false, recordedGroups: undefined, isPartial: false };
    const bundle = {
      values,
      header: { node: Node, sequence: view.entryCount - 1, stamp, tag: stamp, ...policy, ...duty },
    };
    this.#bundles.set(Node, bundle);
    return bundle;
  }

  hear(agent: Agent, progress: WaitRequest): void {
    const [{ name, machine }, { sightings }, { check, turn }] = [agent, this.#leader, progress];
    const earlier = sightings.get(name);
    const request = { seenMs: EPOCH_MS + this.time.now * 1000, check, turn, boot: String(machine.boots) };
    sightings.set(
      name,
      nextSighting(earlier, request, (id) => hasRecorded(this.journal.rollouts.dutyOf(name), id)),
    );
    this.#requests.set(agent, progress);
    this.#hasNews ||= earlier?.check?.state !== check?.state || earlier?.turn?.state !== turn?.state;
  }

  #observe(): Pick<Parameters<typeof decideRollout>[1], 'observations' | 'policyOf'> {
    if (this.#observer === undefined) return {};
    const [{ now }, policy] = [this.time, { observers: [OBSERVER] }];
    this.#leader.sightings.set(OBSERVER, { seenMs: EPOCH_MS + now * 1000, canObserve: true });
    const isUp = (name: string): boolean => (this.#byName.get(name)?.seenUntil ?? 0) >= now;
    this.#hasNews = this.#observer.work(this.journal.rollouts.dutyOf(OBSERVER).observe ?? [], now, isUp);
    return { observations: this.#observer.reports, policyOf: () => policy };
  }

  #round(): void {
    const [{ now }, { sightings, since }, { rollouts }] = [this.time, this.#leader, this.journal];
    this.#hasNews = false;
    let down = 0;
    for (const { name, seenUntil, machine, isFaulty } of this.agents) {
      const sighting = sightings.get(name);
      if (sighting !== undefined) sighting.seenMs = EPOCH_MS + Math.min(now, seenUntil) * 1000;
      if (machine.brokeAt > now && !isFaulty && now - machine.unusedSince > HANDOVER_SECONDS) down += 1;
    }
    this.mostDown = Math.max(this.mostDown, down);
    const seen = {
      nowMs: EPOCH_MS + now * 1000,
      watchedSinceMs: EPOCH_MS + since * 1000,
      sightings,
      isInEmergency: () => false,
      isGone: () => false,
      ...this.#observe(),
    };
    const open = (): readonly ActiveRollout[] => [...rollouts.catchingUp, ...rollouts.active];
    for (const rollout of open())
      for (let left = STEPS_PER_ROUND; left > 0 && open().includes(rollout); left -= 1) {
        const [isAlone, startedMs] = [open().length + rollouts.returning.length === 1, cpuMs()];
        const verdict = decideRollout(rollout, {
          ...seen,
          affected: this.#names,
          followers: this.#byName,
          kinds: this.#kinds,
          open: open(),
          blocker: rollouts.blockerOf(rollout),
          isReplaced: rollouts.isReplaced(rollout),
          occupationOf: (name) =>
            isAlone ? undefined : occupationOf(rollouts.dutyOf(name), rollout, sightings.get(name)),
        });
        this.work.decisions += 1;
        this.work.ms += cpuMs() - startedMs;
        this.#verdicts.set(rollout.id, verdict);
        if (verdict.command === undefined) break;
        this.apply(verdict.command);
      }
    for (const rollout of rollouts.returning) {
      const command = toEnd(wayBackSteps(rollout, seen));
      if (command !== undefined) this.apply(command);
    }
  }
}
