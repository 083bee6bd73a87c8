/** Applies the commands of the Rust journal as it did itself, so that every entry keeps its sequence. */
import {
  CONFIG_STATES,
  ImportBuilder,
  isJournalStateError,
  parsePolicy,
  parseScope,
  TTL_SECONDS_MAX,
  TTL_SECONDS_MIN,
  type JournalState,
} from '@pact-journal/journal-state';
import {
  enrollmentOf,
  entryOf,
  operationOf,
  placeholderOf,
  textOf,
  timeOf,
  type RustRecord,
} from './entries.ts';
import { membersOf, readJson, type JsonMember } from './json-members.ts';
import { isJsonObject } from '../format/document.ts';

/** The tables of a snapshot that are objects or arrays, in the order in which they must be read. */
const TABLES = [
  'node_assignments',
  'entries',
  'node_states',
  'policies',
  'pending_approvals',
  'audit_log',
  'enrollments',
  'hw_index',
] as const;
type Table = (typeof TABLES)[number];

/** A snapshot contains all entries from the first one, so its size limits their sequences. */
const ENTRY_BYTES_MIN = 50;

export class RustJournalBuilder {
  readonly #journal = new ImportBuilder();
  /** What is missing because a file is damaged, one line each. */
  readonly lost: string[] = [];
  /** What our journal cannot store as it was, one line each. */
  readonly notes: string[] = [];
  readonly #policies = new Map<string, unknown>();
  readonly #approvals = new Map<string, RustRecord>();
  readonly #operations: unknown[] = [];
  /** Registered nodes. The Rust journal refuses some commands for other nodes. */
  readonly #enrollments = new Map<string, RustRecord>();
  readonly #hardware = new Set<string>();
  /** What a damaged snapshot contained. The log can contain it again. */
  readonly #known = new Set<string>();

  /** The sequence of the next entry. */
  get nextSequence(): number {
    return this.#journal.entryCount;
  }

  /**
   * Adds what is new in a snapshot, even if the end of the file is missing. Returns true if the log after the snapshot
   * can follow, because no entry is missing. `isDamaged`: the log can repeat what the snapshot contains.
   */
  addSnapshot(name: string, json: Buffer, isDamaged: boolean): boolean {
    const root = new Map(Array.from(membersOf(json), (member) => [member.key, member]));
    const state = root.get('state');
    const tables = new Map(
      Array.from(membersOf(json, state?.start ?? json.length), (member) => [member.key, member]),
    );
    for (const table of TABLES) {
      const member = tables.get(table);
      if (member !== undefined) this.#addTable(name, json, table, member, isDamaged);
      if (state?.isWhole !== true && member?.isWhole !== true)
        this.lost.push(`${name} ends before the end of ${table}`);
    }
    const next = tables.get('next_sequence');
    return next?.isWhole === true && readJson(json, next) === this.nextSequence;
  }

  #addTable(name: string, json: Buffer, table: Table, { start }: JsonMember, isDamaged: boolean): void {
    // Members of a map have any order. Sorting makes the result of every import the same.
    const members = [...membersOf(json, start)].filter(({ isWhole }) => isWhole);
    if (table !== 'entries' && table !== 'audit_log') members.sort((a, b) => (a.key < b.key ? -1 : 1));
    for (const member of members) {
      const { key } = member;
      if (table === 'entries' && Number(key) < this.nextSequence) continue;
      if (table === 'entries' && Number(key) > json.length / ENTRY_BYTES_MIN) {
        this.lost.push(`${name}: the sequence ${key.slice(0, 20)} of an entry is damaged`);
        continue;
      }
      const value = readJson(json, member);
      if (value === undefined && table !== 'entries') this.lost.push(`${name}: ${table} ${key} is damaged`);
      if (isDamaged && isJsonObject(value)) this.#known.add(identityOf(value));
      this.#addMember(table, key, value);
    }
  }

  #addMember(table: Table, key: string, value: unknown): void {
    switch (table) {
      case 'entries':
        // A missing entry would give all later ones another sequence.
        while (Number(key) > this.nextSequence) this.addDamaged('it is missing in the snapshot');
        if (isJsonObject(value)) this.#addEntry(value);
        else this.addDamaged('it is damaged in the snapshot');
        break;
      case 'node_assignments':
        if (typeof value === 'string') this.#assign(key, value);
        break;
      case 'node_states':
        this.#setNodeState(key, value);
        break;
      case 'policies':
        this.#policies.set(key, value);
        break;
      case 'pending_approvals':
        if (isJsonObject(value)) this.#approvals.set(key, value);
        break;
      case 'audit_log':
        this.#operations.push(value);
        break;
      case 'enrollments':
        if (isJsonObject(value)) this.#enrollments.set(key, value);
        break;
      case 'hw_index':
        this.#hardware.add(key);
        break;
    }
  }

  // -- commands ---------------------------------------------------------------------------------------------------

  /** Applies a command of the log. */
  apply(command: RustRecord): void {
    const [[type = '', content] = []] = Object.entries(command);
    if (!isJsonObject(content)) return;
    const { approval_id, node_id, policy, state, timestamp, to_vcluster_id, vcluster_id } = content;
    const node = textOf(node_id);
    switch (type) {
      case 'AppendEntry':
        if (this.#accepts(content) && !this.#known.has(identityOf(content))) this.#addEntry(content);
        break;
      case 'UpdateNodeState':
        this.#setNodeState(node, state);
        break;
      case 'SetPolicy':
        this.#policies.set(textOf(vcluster_id), policy);
        break;
      case 'RecordOperation':
        if (!this.#known.has(identityOf(content))) this.#operations.push(content);
        break;
      case 'AssignNode':
        this.#assign(node, textOf(vcluster_id));
        break;
      case 'AssignNodeToVCluster':
        if (this.#enrollments.has(node)) this.#assign(node, textOf(vcluster_id));
        break;
      case 'MoveNodeVCluster':
        if (this.#enrollments.has(node)) this.#assign(node, textOf(to_vcluster_id));
        break;
      case 'UnassignNode':
        if (this.#enrollments.has(node)) this.#assign(node, null);
        break;
      case 'ActivateNode':
        if (!['Active', 'Revoked'].includes(textOf(this.#enrollments.get(node)?.['state'])))
          this.#changeEnrollment(node, { ...certificateOf(content), state: 'Active' });
        break;
      case 'DeactivateNode':
        this.#changeEnrollment(node, { state: 'Inactive' });
        break;
      case 'RevokeNode':
        this.#changeEnrollment(node, { state: 'Revoked' });
        break;
      case 'UpdateNodeCert':
        this.#changeEnrollment(node, certificateOf(content));
        break;
      case 'UpdateNodeLastSeen':
        this.#changeEnrollment(node, { last_seen: timestamp });
        break;
      case 'CreateApproval':
        this.#approvals.set(textOf(approval_id), content);
        break;
      case 'DecideApproval':
        this.#decide(textOf(approval_id), content);
        break;
      case 'RegisterNode':
        this.#register(content['enrollment']);
        break;
      // Our journal builds its own overlays.
      default:
        break;
    }
  }

  /** The Rust journal gives no sequence to an entry that it refuses. */
  #accepts({ author, parent, ttl_seconds }: RustRecord): boolean {
    const { principal, role } = isJsonObject(author) ? author : {};
    const ttl = typeof ttl_seconds === 'number' ? ttl_seconds : 0;
    return (
      principal !== '' &&
      role !== '' &&
      !(typeof parent === 'number' && parent >= this.nextSequence) &&
      (ttl === 0 || (ttl >= TTL_SECONDS_MIN && ttl <= TTL_SECONDS_MAX))
    );
  }

  #decide(id: string, { approver, decision }: RustRecord): void {
    const approval = this.#approvals.get(id);
    if (approval?.['status'] !== 'Pending') return;
    const [requester, decider] = [approval['requester'], approver].map(
      (who) => isJsonObject(who) && who['principal'],
    );
    if (requester !== decider) this.#approvals.set(id, { ...approval, approver, status: decision });
  }

  #register(enrollment: unknown): void {
    if (!isJsonObject(enrollment)) return;
    const { hardware_identity, node_id } = enrollment;
    const { mac_address, bmc_serial } = isJsonObject(hardware_identity) ? hardware_identity : {};
    const [mac, bmc] = [mac_address, bmc_serial].map((text) =>
      (typeof text === 'string' ? text : '').toLowerCase(),
    );
    const hardware = bmc === '' ? `mac:${String(mac)}` : `mac:${String(mac)}:bmc:${String(bmc)}`;
    if (this.#enrollments.has(textOf(node_id)) || this.#hardware.has(hardware)) return;
    this.#hardware.add(hardware);
    this.#enrollments.set(textOf(node_id), enrollment);
  }

  #changeEnrollment(node: string, fields: RustRecord): void {
    const enrollment = this.#enrollments.get(node);
    if (enrollment !== undefined) this.#enrollments.set(node, { ...enrollment, ...fields });
  }

  // -- records ----------------------------------------------------------------------------------------------------

  #addEntry(json: RustRecord): void {
    const time = timeOf(json['timestamp']);
    const refusal = this.#refusalOf(() => this.#journal.entry(entryOf(json), time));
    if (refusal === undefined) return;
    const what = `${textOf(json['entry_type'])} of the Rust journal without its changes, because they cannot be stored: ${refusal}`;
    this.notes.push(`entry ${String(this.nextSequence)}: ${refusal}`);
    this.#journal.entry(placeholderOf(json, what), time);
  }

  /** Adds a record in the place of an entry that cannot be read, so that later entries keep their sequences. */
  addDamaged(reason: string): void {
    this.lost.push(`entry ${String(this.nextSequence)}: ${reason}`);
    this.#journal.entry(placeholderOf({}, `This entry of the Rust journal is lost: ${reason}`), '');
  }

  /** Marks a part of the log that is lost. The number of entries in it is unknown. */
  addGap(reason: string): void {
    const next = this.nextSequence + 1;
    this.lost.push(
      `possibly entries before entry ${String(next)}: ${reason}. Later entries can have other sequences than before`,
    );
    const message = `Entries of the Rust journal are possibly missing here: ${reason}`;
    this.#journal.entry(placeholderOf({}, message), '');
  }

  #assign(node: string, vcluster: string | null): void {
    this.#note(`assignment of ${node}`, () => {
      parseScope({ Node: node });
      if (vcluster !== null) parseScope({ VCluster: vcluster });
      this.#journal.assign(node, vcluster);
    });
  }

  #setNodeState(node: string, json: unknown): void {
    const state = CONFIG_STATES.find((known) => known === json);
    this.#note(`state of ${node}`, () => {
      parseScope({ Node: node });
      if (state !== undefined) this.#journal.nodeState(node, state);
    });
  }

  #note(what: string, add: () => void): void {
    const refusal = this.#refusalOf(add);
    if (refusal !== undefined) this.notes.push(`${what}: ${refusal}`);
  }

  #refusalOf(add: () => void): string | undefined {
    try {
      add();
      return undefined;
    } catch (error) {
      if (isJournalStateError(error)) return error.message;
      throw error;
    }
  }

  /** Adds the registry, and the policies, approvals and operations after the last entry. Returns the journal. */
  finish(): JournalState {
    for (const [node, enrollment] of [...this.#enrollments].sort(byName))
      this.#note(`enrollment of ${node}`, () => {
        parseScope({ Node: node });
        this.#journal.enroll(node, enrollmentOf(enrollment));
      });
    for (const [vcluster, policy] of [...this.#policies].sort(byName))
      this.#note(`policy of ${vcluster}`, () => this.#addPolicy(vcluster, policy));
    for (const [id, approval] of [...this.#approvals].sort(byName))
      this.#note(`approval ${id}`, () => this.#addApproval(id, approval));
    for (const operation of this.#operations)
      this.#note('operation of the audit log', () => {
        this.#journal.operation(operationOf(isJsonObject(operation) ? operation : {}));
      });
    return this.#journal.finish();
  }

  /** The Rust journal stores policies without an entry. Ours are in the log. */
  #addPolicy(vcluster: string, json: unknown): void {
    const given = parsePolicy(isJsonObject(json) ? { ...json, vcluster_id: vcluster } : json);
    const policy = { ...given, policy_id: given.policy_id || `${vcluster}@${String(this.nextSequence)}` };
    const entry = placeholderOf({ scope: { VCluster: vcluster } }, 'The policy in the Rust journal');
    const { policy_id: policy_ref } = policy;
    this.#journal.entry({ ...entry, entry_type: 'PolicyUpdate', policy_ref }, '', { policy });
  }

  /** An approval of the Rust journal contains no changes, so approving it only adds a record. */
  #addApproval(id: string, json: RustRecord): void {
    const { action, approver, created_at, expires_at, original_request, requester, scope, status } = json;
    const detail = `${textOf(action)}: ${textOf(original_request)}`;
    if (status === 'Pending') {
      const entry = placeholderOf({ author: requester, scope }, detail);
      const proposal = { entry_type: 'Commit', expires_at: timeOf(expires_at) } as const;
      this.#journal.entry({ ...entry, entry_type: 'PendingApproval' }, timeOf(created_at), { proposal });
      return;
    }
    const operation_type = `Approval ${textOf(status)}`;
    this.#operations.push({
      ...{ actor: approver, detail, operation_id: id, operation_type, scope, timestamp: created_at },
    });
  }
}

/** Entries and operations have times with nanoseconds. */
const identityOf = ({ author, actor = author, timestamp }: RustRecord): string =>
  `${textOf(timestamp)} ${textOf(isJsonObject(actor) && actor['principal'])}`;

const certificateOf = ({ cert_expires_at, cert_serial }: RustRecord): RustRecord => ({
  cert_expires_at,
  cert_serial,
});

const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);
