import { canonicalJson } from '../canonical.ts';
import type { Trail } from '../config/versions.ts';
import { ASSIGNMENTS_KEPT } from '../past/layout.ts';
import type { Past } from '../past/past.ts';
import type { ComputeNodeId, ConfigState, Enrollment, EntrySeq, VClusterId } from '../types.ts';
import type { Assignment } from '../view.ts';
import { CowTable } from './cow-table.ts';
import type { CapturedTable } from './cow-table.ts';
import { EarlierAssignments } from './earlier-assignments.ts';
import { HardwareIndex } from './hardware-index.ts';
import { TableDigest, extendDigest, recordDigest } from '../table-digest.ts';
import type { RecordDigest } from '../table-digest.ts';

/** The virtual clusters and the digest of the earlier assignments. */
interface EarlierRow {
  readonly digest: RecordDigest;
  readonly names: readonly VClusterId[];
}

/** Marks a node that no longer exists. It exists again when it gets another state or a virtual cluster. */
export const REMOVED = 'Removed';
type StoredState = ConfigState | typeof REMOVED;

/** The stored data of a compute node. `state` is its state outside of emergencies. */
export interface NodeRecord {
  readonly node_id: ComputeNodeId;
  readonly state: StoredState;
  /** The assignments after the `earlier` ones, the oldest first. The last one is the present one. */
  readonly assignments: readonly Assignment[];
  /** From feature level 7 on, leads to the older assignments. */
  readonly earlier?: Trail;
  /** The newest entry in the configuration with which the node booted, if the node has reported it. */
  readonly booted?: EntrySeq;
  /** The report that made the node `Drifted`. Missing for drift that the node has not reported with `ReportNodes`. */
  readonly drifted?: EntrySeq;
  /** `STREAM.FIRST` of the node's newest batch of records. @internal */
  readonly recorded?: string;
  /** Missing for a node that is not in the registry. */
  readonly enrollment?: Enrollment;
}

export interface PresentNode extends NodeRecord {
  readonly state: ConfigState;
}

export const isPresent = (node: NodeRecord | undefined): node is PresentNode =>
  node !== undefined && node.state !== REMOVED;

const NO_ASSIGNMENTS: readonly Assignment[] = Object.freeze([]);

export const assignedTo = (node: NodeRecord): VClusterId | null =>
  node.assignments.at(-1)?.vcluster_id ?? null;

/** Compute nodes with their states, and their present and earlier virtual clusters. */
export class NodeTable {
  readonly digest = new TableDigest();
  readonly #records = new CowTable<NodeRecord>();
  /** A copy of the states. Most reports do not change the state, and this list is faster to read than the records. */
  readonly #states: StoredState[] = [];
  readonly #numbers = new Map<ComputeNodeId, number>();
  readonly #members = new Map<VClusterId, Set<number>>();
  /** Finds registered nodes by their hardware. */
  readonly #hardware = new HardwareIndex();
  #reports = 0;
  #removed = 0;
  #enrollments = 0;
  /** Increases when a node is assigned, removed or added to the registry. Reports do not change it. */
  rosterRevision = 0;
  readonly #earlier: EarlierAssignments;
  /** The part of `digest` that the records alone do not give. */
  #earlierDigest = NOTHING;
  #keepsAll = true;

  constructor(past: Past) {
    this.#earlier = new EarlierAssignments(past);
  }

  get size(): number {
    return this.#records.length;
  }

  get(nodeId: ComputeNodeId): NodeRecord | undefined {
    const number = this.#numbers.get(nodeId);
    return number === undefined ? undefined : this.#records.at(number);
  }

  /** Returns true if the node is known and was not removed. */
  has(nodeId: ComputeNodeId): boolean {
    return isPresent(this.get(nodeId));
  }

  /** The number of nodes without removed ones. */
  get presentCount(): number {
    return this.size - this.#removed;
  }

  /** True if one of the nodes is removed now. */
  get hasRemoved(): boolean {
    return this.#removed > 0;
  }

  /** Returns all nodes except removed ones, in the order in which they were added. */
  *all(): Generator<PresentNode, void, undefined> {
    for (const node of this.#records) if (isPresent(node)) yield node;
  }

  /** Returns the records of all nodes, also of removed ones. */
  records(): Iterable<NodeRecord> {
    return this.#records;
  }

  /** Returns the nodes that now belong to a virtual cluster. */
  *membersOf(vclusterId: VClusterId): Generator<PresentNode, void, undefined> {
    for (const number of this.#members.get(vclusterId) ?? []) {
      const node = this.#records.at(number);
      if (isPresent(node)) yield node;
    }
  }

  /** @internal */
  memberCount(vclusterId: VClusterId): number {
    return this.#members.get(vclusterId)?.size ?? 0;
  }

  /** Returns true if any node has ever belonged to it. */
  wasAssigned(vclusterId: VClusterId): boolean {
    return this.#members.has(vclusterId);
  }

  /** The number of virtual clusters to which a node has ever belonged. */
  get vclusterCount(): number {
    return this.#members.size;
  }

  /** Returns all virtual clusters to which a node has ever belonged. */
  assignedVClusters(): Iterable<VClusterId> {
    return this.#members.keys();
  }

  assignment(nodeId: ComputeNodeId): VClusterId | null {
    const node = this.get(nodeId);
    return node === undefined ? null : assignedTo(node);
  }

  /** Returns the virtual cluster of a node right after `sequence`. */
  assignmentAt(nodeId: ComputeNodeId, sequence: number): VClusterId | null {
    const node = this.get(nodeId);
    const kept = node?.assignments.findLast(({ at }) => at <= sequence);
    return (kept ?? (node?.earlier && this.#earlier.at(node.earlier, sequence)))?.vcluster_id ?? null;
  }

  /** Returns all assignments of a node, the oldest first. */
  assignmentsOf(nodeId: ComputeNodeId): readonly Assignment[] {
    const { assignments = NO_ASSIGNMENTS, earlier } = this.get(nodeId) ?? {};
    return earlier === undefined ? assignments : [...this.#earlier.all(earlier), ...assignments];
  }

  /** Returns the number of the node. Adds the node as `ObserveOnly` if it is new. */
  ensure(nodeId: ComputeNodeId): number {
    return (
      this.#numbers.get(nodeId) ??
      this.restore({ node_id: nodeId, state: 'ObserveOnly', assignments: NO_ASSIGNMENTS })
    );
  }

  /** Adds a node from a snapshot, and returns its number. */
  restore(record: NodeRecord): number {
    const number = this.#records.push(record);
    this.#states.push(record.state);
    this.#removed += Number(record.state === REMOVED);
    this.#numbers.set(record.node_id, number);
    for (const { vcluster_id } of record.assignments) if (vcluster_id !== null) this.#membersSet(vcluster_id);
    const vcluster = assignedTo(record);
    if (vcluster !== null) this.#membersSet(vcluster).add(number);
    const base = nodeDigest(number, record.node_id);
    this.digest.add(stateDigest(base, record.state));
    this.digest.add(reportDigest(base, record));
    this.#reports += Number(hasReport(record));
    this.digest.add(batchDigest(base, record.recorded));
    this.#countEnrollment(record, base);
    record.assignments.forEach((assignment, position) => {
      this.digest.add(assignmentDigest(base, earlierCount(record) + position, assignment));
    });
    return number;
  }

  /** Sets the state of the node with this number. Returns false if it had this state already. */
  setState(number: number, state: StoredState): boolean {
    if (this.#states[number] === state) return false;
    if (state === REMOVED || this.#states[number] === REMOVED) this.rosterRevision += 1;
    this.#removed += Number(state === REMOVED) - Number(this.#states[number] === REMOVED);
    const node = this.#records.at(number);
    const { assignments, booted, earlier, enrollment, node_id } = node;
    const base = nodeDigest(number, node_id);
    this.digest.remove(stateDigest(base, node.state));
    this.digest.add(stateDigest(base, state));
    // `drifted` belongs to the old state.
    const isLasting = booted !== undefined && state !== REMOVED;
    const kept = {
      ...(node.recorded && { recorded: node.recorded }),
      ...(earlier && { earlier }),
      ...(enrollment && { enrollment }),
    };
    const changed = { node_id, state, assignments, ...kept, ...(isLasting ? { booted } : {}) };
    this.#replace(number, changed, base);
    this.#states[number] = state;
    return true;
  }

  /** Stores what a node has reported. Missing fields do not change. Returns false if nothing has changed. */
  report(number: number, reported: Pick<NodeRecord, 'booted' | 'drifted'>): boolean {
    const node = this.#records.at(number);
    const { booted = node.booted, drifted = node.drifted } = reported;
    if (booted === node.booted && drifted === node.drifted) return false;
    const base = nodeDigest(number, node.node_id);
    const changed = {
      ...node,
      ...(booted === undefined ? {} : { booted }),
      ...(drifted === undefined ? {} : { drifted }),
    };
    this.#replace(number, changed, base);
    return true;
  }

  /** True if the table contains the report of a node. */
  get hasReports(): boolean {
    return this.#reports > 0;
  }

  /** Replaces a record whose report has changed. */
  #replace(number: number, changed: NodeRecord, base: RecordDigest): void {
    const node = this.#records.at(number);
    this.digest.remove(reportDigest(base, node));
    this.digest.add(reportDigest(base, changed));
    this.#reports += Number(hasReport(changed)) - Number(hasReport(node));
    this.#records.set(number, changed);
  }

  /** @internal */
  noteBatch(nodeId: ComputeNodeId, recorded: string): void {
    const number = this.ensure(nodeId);
    const [node, base] = [this.#records.at(number), nodeDigest(number, nodeId)];
    this.digest.remove(batchDigest(base, node.recorded));
    this.digest.add(batchDigest(base, recorded));
    this.#records.set(number, { ...node, recorded });
  }

  /** True if the registry contains a node. */
  get hasEnrollments(): boolean {
    return this.#enrollments > 0;
  }

  /** Returns the node that was registered with this MAC address. Upper and lower case do not matter. */
  withMacAddress(macAddress: string): NodeRecord | undefined {
    const nodeId = this.#hardware.find(macAddress);
    return nodeId === undefined ? undefined : this.get(nodeId);
  }

  /** Stores what the registry contains about a node. */
  enroll(nodeId: ComputeNodeId, enrollment: Enrollment): void {
    const number = this.ensure(nodeId);
    const node = this.#records.at(number);
    const base = nodeDigest(number, nodeId);
    if (node.enrollment !== undefined) {
      this.digest.remove(enrollmentDigest(base, node.enrollment));
      this.#hardware.remove(node);
      this.#enrollments -= 1;
    }
    if (node.enrollment === undefined) this.rosterRevision += 1;
    const changed = { ...node, enrollment };
    this.#records.set(number, changed);
    this.#countEnrollment(changed, base);
  }

  #countEnrollment(node: NodeRecord, base: RecordDigest): void {
    if (node.enrollment === undefined) return;
    this.digest.add(enrollmentDigest(base, node.enrollment));
    this.#hardware.add(node);
    this.#enrollments += 1;
  }

  /**
   * Marks a node as removed, and revokes its certificates. Its earlier virtual clusters stay known, for queries about the
   * past.
   */
  remove(nodeId: ComputeNodeId): void {
    this.setState(this.ensure(nodeId), REMOVED);
    const enrollment = this.get(nodeId)?.enrollment;
    if (enrollment !== undefined) this.enroll(nodeId, { ...enrollment, state: 'Revoked' });
  }

  /** Assigns a node when the journal has `at` entries. Returns false if it was already assigned there. */
  assign(nodeId: ComputeNodeId, vclusterId: VClusterId | null, at: number): boolean {
    const number = this.ensure(nodeId);
    if (vclusterId !== null && this.#states[number] === REMOVED) this.setState(number, 'ObserveOnly');
    const node = this.#records.at(number);
    const before = assignedTo(node);
    if (before === vclusterId) return false;
    this.rosterRevision += 1;
    const assignment = { at, vcluster_id: vclusterId };
    const base = nodeDigest(number, nodeId);
    this.digest.add(assignmentDigest(base, earlierCount(node) + node.assignments.length, assignment));
    const changed = { ...node, assignments: [...node.assignments, assignment] };
    this.#records.set(number, this.#keepsAll ? changed : this.#shortened(changed, base));
    if (before !== null) this.#membersSet(before).delete(number);
    if (vclusterId !== null) this.#membersSet(vclusterId).add(number);
    return true;
  }

  /** From now on, a record keeps only the newest assignments. */
  shortenRecords(): void {
    this.#keepsAll = false;
    for (let number = 0; number < this.size; number += 1) {
      const node = this.#records.at(number);
      if (node.assignments.length > ASSIGNMENTS_KEPT)
        this.#records.set(number, this.#shortened(node, nodeDigest(number, node.node_id)));
    }
  }

  #shortened(node: NodeRecord, base: RecordDigest): NodeRecord {
    let { earlier } = node;
    for (const assignment of node.assignments.slice(0, -ASSIGNMENTS_KEPT)) {
      this.#earlierDigest = sum(this.#earlierDigest, assignmentDigest(base, earlier?.[3] ?? 0, assignment));
      earlier = this.#earlier.add(assignment, earlier);
    }
    return earlier === undefined
      ? node
      : { ...node, assignments: node.assignments.slice(-ASSIGNMENTS_KEPT), earlier };
  }

  /** Reads all earlier assignments, and returns true if they have their digest. */
  hasRightHistory(): boolean {
    let digest = NOTHING;
    for (let number = 0; number < this.size; number += 1) {
      const { earlier, node_id } = this.#records.at(number);
      const base = nodeDigest(number, node_id);
      for (const [position, each] of (earlier === undefined ? [] : this.#earlier.all(earlier)).entries())
        digest = sum(digest, assignmentDigest(base, position, each));
    }
    return digest.high === this.#earlierDigest.high && digest.low === this.#earlierDigest.low;
  }

  capturePresent(): Iterable<EarlierRow> {
    return [{ digest: this.#earlierDigest, names: [...this.#earlier.names] }];
  }

  restorePresent({ digest, names }: EarlierRow): void {
    this.#earlierDigest = { high: digest.high, low: digest.low };
    this.digest.add(digest);
    for (const name of names) {
      this.#earlier.numberOf(name);
      this.#membersSet(name);
    }
  }

  /** How often the table has changed. */
  get changes(): number {
    return this.#records.changes;
  }

  /** Call this after all nodes were restored: see `CowTable.restoreChanges`. */
  restoreChanges(changes: number, changedAt: ReadonlyMap<number, number>): void {
    this.#records.restoreChanges(changes, changedAt);
  }

  capture(): CapturedTable<NodeRecord> {
    return this.#records.capture();
  }

  #membersSet(vclusterId: VClusterId): Set<number> {
    let members = this.#members.get(vclusterId);
    if (members === undefined) this.#members.set(vclusterId, (members = new Set()));
    return members;
  }
}

const earlierCount = ({ earlier }: NodeRecord): number => earlier?.[3] ?? 0;

const sum = (a: RecordDigest, b: RecordDigest): RecordDigest => ({
  high: (a.high + b.high) | 0,
  low: (a.low + b.low) | 0,
});

/** The base for the digests of a node. It includes the position, because that determines the order of the nodes. */
const nodeDigest = (number: number, nodeId: ComputeNodeId): RecordDigest =>
  extendDigest(recordDigest(nodeId), number, 0);

/** The digest of a node is the sum of the digests of its state and its assignments, so each can change separately. */
const stateDigest = (base: RecordDigest, state: StoredState): RecordDigest => recordDigest(state, base);

/** A node without a report has none, so that the digest of such a journal does not change with the version. */
const NOTHING: RecordDigest = { high: 0, low: 0 };

const hasReport = ({ booted, drifted }: NodeRecord): boolean => booted !== undefined || drifted !== undefined;

function reportDigest(base: RecordDigest, node: NodeRecord): RecordDigest {
  const { booted = -1, drifted = -1 } = node;
  return hasReport(node) ? extendDigest(recordDigest('report', base), booted, drifted) : NOTHING;
}

const batchDigest = (base: RecordDigest, recorded: string | undefined): RecordDigest =>
  recorded === undefined ? NOTHING : recordDigest(recorded, base);

const enrollmentDigest = (base: RecordDigest, enrollment: Enrollment): RecordDigest =>
  recordDigest(canonicalJson(enrollment), base);

function assignmentDigest(
  base: RecordDigest,
  position: number,
  { at, vcluster_id }: Assignment,
): RecordDigest {
  const digest = extendDigest(base, position + 1, at);
  return vcluster_id === null ? digest : recordDigest(vcluster_id, digest);
}
