/** Carries out the agenda, reads the journal, and reports both to the oracle. */
import {
  entrySeq,
  type CommandResult,
  type ConfigEntry,
  type Identity,
  type JournalCommand,
} from '@pact-journal/journal-state';
import {
  anApproval,
  anEmergencyEnd,
  anEmergencyStart,
  anIdentity,
  aPolicy,
} from '@pact-journal/journal-state/testing';
import type { Agent } from '../agent.ts';
import type { Cluster } from '../cluster.ts';
import type { FieldValues } from '../values.ts';
import { HOUR } from '../workload.ts';
import { ADMINISTRATORS, type Planned } from './agenda.ts';
import { ModelChange } from './model.ts';
import type { Oracle } from './oracle.ts';
import { entryFor, planFor } from './site.ts';

/** An administrator repeats a refused lock this often, and gives up any other refused change. */
const RETRY_SECONDS = 60;

const identityOf = (author: number): Identity =>
  anIdentity({ principal: `admin${String(author % ADMINISTRATORS)}@example.org` });

function namesIn({ scope }: ConfigEntry): readonly string[] {
  if (scope === 'Global' || 'VCluster' in scope) return [];
  return 'Node' in scope ? [scope.Node] : scope.Nodes;
}

export class Administrators {
  readonly #cluster: Cluster;
  readonly #oracle: Oracle;
  readonly #maxDown: number;
  readonly #byRollout = new Map<number, ModelChange>();
  /** The values before each accepted change, for its revert. */
  readonly #previous = new Map<Planned, FieldValues>();
  #entriesRead = 0;

  constructor(cluster: Cluster, oracle: Oracle, maxDown: number) {
    this.#cluster = cluster;
    this.#oracle = oracle;
    this.#maxDown = maxDown;
  }

  /** Skips the revert of a change that the journal has never accepted. */
  make(planned: Planned): void {
    const values = planned.reverts ? this.#previous.get(planned.reverts) : planned.values;
    if (values === undefined) return;
    const change = new ModelChange(values);
    this.#oracle.request(change, planned.isUrgent);
    this.#request(planned, change);
  }

  /** Does nothing if the node already has an emergency. */
  startEmergency(agent: Agent, seconds: number): void {
    const scope = { Node: agent.name };
    if (this.#submit({ type: 'AppendEntry', entry: anEmergencyStart(scope) }).type !== 'EntryAppended')
      return;
    this.#oracle.setEmergency(agent, true);
    this.#cluster.time.after(seconds, () => {
      this.#submit({ type: 'AppendEntry', entry: anEmergencyEnd(scope) });
      this.#oracle.setEmergency(agent, false);
    });
  }

  /** Reports the new steps of rollouts to the oracle. */
  readJournal(): void {
    const { journal } = this.#cluster;
    for (; this.#entriesRead < journal.entryCount; this.#entriesRead += 1) {
      const entry = journal.entry(entrySeq(this.#entriesRead));
      if (entry !== undefined) this.#follow(entry);
    }
  }

  /** Every command of an administrator goes through here. */
  #submit(command: JournalCommand): CommandResult {
    const isChange = command.type === 'AppendEntry' || command.type === 'DecideApproval';
    return this.#cluster.submit(isChange ? { ...command, supersedes: true } : command);
  }

  #request(planned: Planned, change: ModelChange): void {
    const [cluster, { approvalSeconds, author, isUrgent = false }] = [this.#cluster, planned];
    if (approvalSeconds !== undefined) this.#requireApproval(true);
    const entry = entryFor(cluster, change.values, { author: identityOf(author) });
    const rollout = planFor(change.values, cluster.agents.length, this.#maxDown);
    const result = this.#submit({ type: 'AppendEntry', entry, ...(!isUrgent && { rollout }) });
    if (approvalSeconds !== undefined) this.#requireApproval(false);
    if (result.type === 'EntryAppended' && result.pending)
      cluster.time.after(approvalSeconds ?? 0, () => this.#approve(planned, change, result.sequence));
    else this.#conclude(planned, change, result);
  }

  /** The policy applies only while one request is made, so that one cluster has changes with and without approval. */
  #requireApproval(two_person_approval: boolean): void {
    const policy = aPolicy('compute', { two_person_approval });
    const result = this.#submit({ type: 'SetPolicy', author: identityOf(0), vcluster_id: 'compute', policy });
    if (result.type === 'EntryAppended' && result.pending) this.#submit(anApproval(result.sequence));
  }

  /** A request is stale if a newer change has set one of its fields, so the approver rejects it. */
  #approve(planned: Planned, change: ModelChange, pending: number): void {
    const approver = identityOf(planned.author + 1);
    const isStale = Object.keys(change.values).some(
      (field) => (this.#oracle.model.ownerOf(field)?.id ?? 0) > pending,
    );
    const result = this.#submit(
      anApproval(pending, { approver, decision: isStale ? 'rejected' : 'approved' }),
    );
    if (isStale) change.state = 'replaced';
    else this.#conclude(planned, change, result);
  }

  #conclude(planned: Planned, change: ModelChange, result: CommandResult): void {
    const [{ journal, time }, { model }] = [this.#cluster, this.#oracle];
    if (result.type === 'ValidationError') {
      this.#oracle.refuse(change, `${result.code}: ${result.reason}`);
      if (planned.isUrgent === true) time.after(RETRY_SECONDS, () => this.#request(planned, change));
      return;
    }
    if (result.type !== 'EntryAppended') throw new Error(`the journal has no entry for ${change.name}`);
    this.#previous.set(
      planned,
      Object.fromEntries(Object.keys(change.values).map((field) => [field, model.expected(field)])),
    );
    model.accept(change, result.sequence);
    if (journal.rollouts.ids.includes(result.sequence)) this.#byRollout.set(result.sequence, change);
    else model.end(change, 'committed');
    this.readJournal();
  }

  #follow(entry: ConfigEntry): void {
    if (entry.rollout === undefined || entry.rollout.step === 'start') return;
    const { failures = [], id, reason = '', step } = entry.rollout;
    const [change, { byName, time }] = [this.#byRollout.get(id), this.#cluster];
    if (change === undefined) return;
    const agentsOf = (names: readonly string[]): readonly Agent[] =>
      names.flatMap((name) => byName.get(name) ?? []);
    if (step === 'pass') this.#oracle.pass(change, agentsOf(namesIn(entry)));
    else if (step === 'complete') this.#oracle.model.end(change, 'committed');
    else if (step === 'resume') change.isPaused = false;
    else if (step === 'undo' || step === 'pause') {
      const outputs = failures.map(({ nodes, output }) => `${nodes.join()}: ${output}`);
      this.#oracle.stop(
        change,
        step,
        agentsOf(failures.flatMap(({ nodes }) => nodes)),
        [reason, ...outputs].join('; '),
      );
    }
    if (step === 'pause' && !change.isBad)
      time.after(HOUR, () =>
        this.#submit({ type: 'StepRollout', author: identityOf(0), rollout: { id, step: 'resume' } }),
      );
  }
}
