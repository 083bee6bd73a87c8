import { append, changesOf } from '../apply/append.ts';
import { checkParent } from '../apply/entry.ts';
import { wholeEntry } from '../apply/modify.ts';
import { RULES_FOR_SEVERAL_NODES } from '../parse/rules.ts';
import { isJournalStateError } from '../errors.ts';
import { journalFrom } from '../journal-state.ts';
import type { JournalState, JournalStateOptions } from '../journal-state.ts';
import type { EntryExtras } from '../log/entry-log.ts';
import { parseEnrollment } from '../parse/enrollment.ts';
import { Tables } from '../tables/tables.ts';
import type {
  ComputeNodeId,
  ConfigState,
  DeltaItem,
  DeltaKind,
  EntrySeq,
  NewAdminOperation,
  NewConfigEntry,
  StateDelta,
  Timestamp,
  VClusterId,
} from '../types.ts';

/**
 * Builds a journal from the records of another program. Records keep their order and their times. The rules for new
 * commands do not apply, because the other program has accepted these records already. The result is the first state of
 * a new cluster: no command could create it.
 */
export class ImportBuilder {
  readonly #tables: Tables;
  #operationTime: Timestamp = '';

  constructor(options: JournalStateOptions = {}) {
    this.#tables = new Tables(options.sha256);
    this.#tables.featureLevel = RULES_FOR_SEVERAL_NODES;
  }

  /** The number of entries, which is also the sequence of the next one. */
  get entryCount(): number {
    return this.#tables.entries.length;
  }

  /**
   * Appends an entry in its normal form, and returns its sequence. The times of entries never go back, so an entry
   * gets at least the time of the one before it. @throws JournalStateError if the journal cannot store the entry. Then
   * it is not appended
   */
  entry(entry: NewConfigEntry, time: Timestamp, extras?: Pick<EntryExtras, 'policy' | 'proposal'>): EntrySeq {
    const tables = this.#tables;
    checkParent(tables, entry);
    if (time > tables.clock) tables.clock = time;
    const { appended, layers } = append(tables, this.#whole(entry), extras);
    changesOf(tables, appended, layers);
    return appended.sequence;
  }

  /** A Modify without a value to change declares a new item. */
  #whole(entry: NewConfigEntry): NewConfigEntry {
    try {
      return wholeEntry(this.#tables, entry);
    } catch (error) {
      const { state_delta } = entry;
      if (!isJournalStateError(error) || state_delta === null) throw error;
      return { ...entry, state_delta: declaring(state_delta) };
    }
  }

  /** Assigns a node from the next entry on. */
  assign(nodeId: ComputeNodeId, vclusterId: VClusterId | null): void {
    this.#tables.nodes.assign(nodeId, vclusterId, this.entryCount);
  }

  /** Sets the state of a compute node. */
  nodeState(nodeId: ComputeNodeId, state: ConfigState): void {
    const { nodes } = this.#tables;
    nodes.setState(nodes.ensure(nodeId), state);
  }

  /** Adds a node to the registry. @throws JournalStateError `malformed` or `tooLarge` */
  enroll(nodeId: ComputeNodeId, json: unknown): void {
    this.#tables.nodes.enroll(nodeId, parseEnrollment(json, 'enrollment'));
  }

  /** Appends an operation to the audit log. @throws JournalStateError `tooLarge` */
  operation(operation: NewAdminOperation): void {
    const { history, operations } = this.#tables;
    if (operation.occurred_at > this.#operationTime) this.#operationTime = operation.occurred_at;
    operations.append(operation, this.#operationTime);
    history.add(operation.author.principal, this.#operationTime, operations.segments.newestSizeBytes);
  }

  /** Returns the journal. Do not use the builder afterwards. */
  finish(): JournalState {
    if (this.#operationTime > this.#tables.clock) this.#tables.clock = this.#operationTime;
    return journalFrom(this.#tables);
  }
}

function declaring(delta: StateDelta): StateDelta {
  const items = (kind: DeltaKind): readonly DeltaItem[] =>
    delta[kind].map(({ cleared: _cleared, ...item }) =>
      item.action === 'Modify' ? { ...item, action: 'Add' } : item,
    );
  return {
    files: items('files'),
    gpu: items('gpu'),
    kernel: items('kernel'),
    mounts: items('mounts'),
    network: items('network'),
    packages: items('packages'),
    services: items('services'),
  };
}
