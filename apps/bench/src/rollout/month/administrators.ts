/** Carries out the agenda through the methods of the member, reads the journal, and reports both to the oracle. */
import { aUser } from '@pact-journal/fleet/internal/testing';
import type { User } from '@pact-journal/journal-auth';
import {
  fromJson,
  journal,
  newEntryToWire,
  pendingApprovalOf,
  policy,
  policyToWire,
} from '@pact-journal/journal-proto';
import { entrySeq, type ConfigEntry, type NewConfigEntry } from '@pact-journal/journal-state';
import type { ChangeOutcome, DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { certifiedPrincipal } from '@pact-journal/journal-state/internal/names';
import { anEmergencyEnd, anEmergencyStart } from '@pact-journal/journal-state/testing';
import { isRpcError } from '@pact-journal/rpc-server';
import type { Agent } from '../agent.ts';
import { PLATFORM_ADMIN, type Cluster } from '../cluster.ts';
import { COMPUTE } from '../site.ts';
import { BOOT_FIELDS, type FieldValues } from '../values.ts';
import { HOUR } from '../workload.ts';
import { ADMINISTRATORS, type Planned } from './agenda.ts';
import { ModelChange } from './model.ts';
import type { Oracle } from './oracle.ts';

/** An administrator repeats a refused lock this often, and gives up any other refused change. */
const RETRY_SECONDS = 60;

const SECOND_PLATFORM_ADMIN = aUser('deputy@example.org');

const operator = (principal: string): User => aUser(principal, `pact-ops-${COMPUTE}`);
const administrator = (number: number): User =>
  operator(`admin${String(number % ADMINISTRATORS)}@example.org`);
/** Returns the name in the contractor's certificate. */
const contractorOf = ({ at }: Planned): string => `contractor${String(at)}`;

/** Resolves with the message of a refusal. */
const orRefusal = <Result>(call: Promise<Result>): Promise<Result | string> =>
  call.catch((error: unknown) => {
    if (isRpcError(error)) return error.message;
    throw error;
  });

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
  async make(planned: Planned): Promise<void> {
    const values = planned.reverts ? this.#previous.get(planned.reverts) : planned.values;
    if (values === undefined) return;
    const change = new ModelChange(values);
    this.#oracle.request(change, planned.isUrgent);
    await this.#request(planned, change);
    if (planned.revokedSeconds !== undefined)
      this.#cluster.later(planned.revokedSeconds, () => this.#revoke(planned, change));
  }

  /** Does nothing if the node already has an emergency. */
  async startEmergency(agent: Agent, seconds: number): Promise<void> {
    const cluster = this.#cluster;
    const scope = { Node: agent.name };
    if (cluster.journal.nodeState(agent.name) === 'Emergency') return;
    await this.#append(anEmergencyStart(scope));
    this.#oracle.setEmergency(agent, true);
    cluster.later(seconds, async () => {
      await this.#append(anEmergencyEnd(scope));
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

  async #append(entry: NewConfigEntry): Promise<void> {
    const request = journal.AppendEntryRequest.create({ entry: newEntryToWire(entry) });
    await this.#cluster.member.call(administrator(0), journal.ConfigServiceDefinition.appendEntry, request);
  }

  /** The administrator passes `--reboot` or `--drain` for kernel settings. The planner must find the drain for a mount itself. */
  #optionsFor({ isUrgent }: Planned, { values }: ModelChange): DeliveryOptions {
    if (isUrgent === true) return { now: true };
    return {
      max_down: String(this.#maxDown),
      ...('fabric' in values && { drain: true }),
      ...(BOOT_FIELDS.some((field) => field in values) && { reboot: true }),
    };
  }

  /** Declines an earlier reboot of the same items if the journal asks, because it was for another field. */
  async #submit(planned: Planned, change: ModelChange): Promise<ChangeOutcome | string> {
    const user =
      planned.revokedSeconds === undefined
        ? administrator(planned.author)
        : operator(certifiedPrincipal(contractorOf(planned)));
    const options = this.#optionsFor(planned, change);
    const outcome = await orRefusal(this.#cluster.submit(change.values, options, user));
    if (typeof outcome !== 'string' || !outcome.includes('--no-inherit')) return outcome;
    return orRefusal(this.#cluster.submit(change.values, { ...options, no_inherit: true }, user));
  }

  async #request(planned: Planned, change: ModelChange): Promise<void> {
    const { approvalSeconds } = planned;
    if (approvalSeconds !== undefined) await this.#requireApproval(true);
    const result = await this.#submit(planned, change);
    if (approvalSeconds !== undefined) await this.#requireApproval(false);
    if (typeof result === 'string' || result.outcome !== 'approval') this.#conclude(planned, change, result);
    else
      this.#cluster.later(approvalSeconds ?? 0, () => this.#approve(planned, change, result.sequence ?? -1));
  }

  /** The policy applies only while one request is made, so that one cluster has changes with and without approval. */
  async #requireApproval(two_person_approval: boolean): Promise<void> {
    const cluster = this.#cluster;
    const { decideApproval, updatePolicy } = policy.PolicyServiceDefinition;
    const update = policy.UpdatePolicyRequest.create({
      vclusterId: COMPUTE,
      policy: policyToWire(cluster.policyWith({ two_person_approval })),
    });
    const approvalId = pendingApprovalOf(await cluster.member.call(PLATFORM_ADMIN, updatePolicy, update));
    if (approvalId === undefined) return;
    const decision = policy.DecideApprovalRequest.create({ approvalId, decision: 'approved' });
    await cluster.member.call(SECOND_PLATFORM_ADMIN, decideApproval, decision);
  }

  /** A request is stale if a newer change has set one of its fields, so the approver rejects it. The approver ignores revocations. */
  async #approve(
    planned: Planned,
    change: ModelChange,
    pending: number,
    approver = planned.author + 1,
  ): Promise<void> {
    const isStale = Object.keys(change.values).some(
      (field) => (this.#oracle.model.ownerOf(field)?.id ?? 0) > pending,
    );
    const request = policy.DecideApprovalRequest.create({
      approvalId: String(pending),
      decision: isStale ? 'rejected' : 'approved',
    });
    const { decideApproval } = policy.PolicyServiceDefinition;
    const response = await orRefusal(
      this.#cluster.member.call(administrator(approver), decideApproval, request),
    );
    if (isStale) return void (change.state = 'replaced');
    if (typeof response === 'string') return this.#conclude(planned, change, response);
    if (response.result === undefined) return this.#conclude(planned, change, response.error ?? 'no result');
    const result = fromJson<ChangeOutcome>(response.result, 'result');
    // The request of a certificate needs two approvers.
    if (result.outcome === 'approval')
      await this.#approve(planned, change, result.sequence ?? -1, approver + 1);
    else this.#conclude(planned, change, result);
  }

  /** Every second revocation stops after its commit, as if the member had failed then. The leader must finish it. */
  async #revoke(planned: Planned, change: ModelChange): Promise<void> {
    const cluster = this.#cluster;
    const name = contractorOf(planned);
    this.readJournal();
    this.#oracle.revoke(change);
    const request = journal.RevokeUserRequest.create({ name });
    if (planned.at % 2 === 0) await this.#beginRevocation(request);
    else await cluster.member.call(PLATFORM_ADMIN, journal.UserServiceDefinition.revokeUser, request);
    if (typeof (await this.#submit(planned, change)) !== 'string')
      this.#oracle.tally.add('revoked_in_effect', `${name} could send ${change.name} again`);
  }

  /** Checks the permission and commits, as the method does. It leaves the user's rollouts and requests open. */
  async #beginRevocation(request: journal.RevokeUserRequest): Promise<void> {
    const { access, writer } = this.#cluster.member.host;
    const { path } = journal.UserServiceDefinition.revokeUser;
    const { author } = access.authorize(PLATFORM_ADMIN, path, request, { address: undefined });
    if (author === undefined) throw new Error('assertion failed: the member enforces roles');
    await writer.submit({ type: 'RevokeUser', author, name: request.name }, undefined);
  }

  #conclude(planned: Planned, change: ModelChange, result: ChangeOutcome | string): void {
    const cluster = this.#cluster;
    const { model } = this.#oracle;
    if (typeof result === 'string') {
      if (change.revokedIn === undefined) this.#oracle.refuse(change, result);
      if (planned.isUrgent === true) cluster.later(RETRY_SECONDS, () => this.#request(planned, change));
      return;
    }
    const { outcome, sequence } = result;
    if (sequence === undefined) throw new Error(`the journal has no entry for ${change.name}`);
    // An open rollout already has these values.
    if (outcome === 'contained') return void (change.state = 'replaced');
    this.#previous.set(
      planned,
      Object.fromEntries(Object.keys(change.values).map((field) => [field, model.expected(field)])),
    );
    model.accept(change, sequence);
    if (outcome === 'rollout') this.#byRollout.set(sequence, change);
    else model.end(change, 'committed');
    this.readJournal();
  }

  #follow(entry: ConfigEntry): void {
    if (entry.rollout === undefined || entry.rollout.step === 'start') return;
    const { failures = [], id, reason = '', step } = entry.rollout;
    const change = this.#byRollout.get(id);
    const { byName } = this.#cluster;
    if (change === undefined) return;
    const agentsOf = (names: readonly string[]): readonly Agent[] =>
      names.flatMap((name) => byName.get(name) ?? []);
    if (step === 'pass') this.#oracle.pass(change, agentsOf(namesIn(entry)));
    else if (step === 'enlist') change.drains = true;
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
      this.#cluster.later(HOUR, () => orRefusal(this.#cluster.steer(id, 'resume')));
  }
}
