import { decodeBase64, encodeBase64 } from '../base64.ts';
import { canonicalJson, decodeUtf8 } from '../canonical.ts';
import type { Sha256 } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { ENTRY_SIZE_BYTES_MAX } from '../limits.ts';
import { nodeSetOf } from '../parse/node-set.ts';
import { scopeKey } from '../parse/scope.ts';
import type { Column } from '../past/column.ts';
import type { Past } from '../past/past.ts';
import { recordDigest } from '../table-digest.ts';
import type { AdminOperation, NewAdminOperation, Scope, Timestamp } from '../types.ts';
import { ChainedLog } from './chained-log.ts';
import { LargeMap } from '../past/large.ts';
import { RecentIds } from './recent-ids.ts';

interface OperationsRow {
  readonly head: string;
  readonly length: number;
  /** The result of `RecentIds.capture`, in base64. */
  readonly ids: string;
}

/** The audit log: all remote commands and shell sessions, in the order in which they were recorded. */
export class OperationLog {
  readonly #chain: ChainedLog;
  /** The positions by ID. Undefined from feature level 7 on. */
  #allIds: LargeMap<string, number> | undefined = new LargeMap();
  readonly #recentIds: RecentIds;
  /** For each operation, the hash of its scope. */
  readonly #scopes: Column;

  constructor(past: Past, sha256: Sha256) {
    this.#chain = new ChainedLog(sha256);
    past.log('operations', this.#chain.log);
    this.#scopes = past.column('operations');
    this.#recentIds = new RecentIds(sha256);
  }

  get length(): number {
    return this.#chain.length;
  }

  /** The position of the oldest operation that is not archived. */
  get start(): number {
    return this.#chain.log.start;
  }

  get headHash(): string {
    return this.#chain.headHash;
  }

  get segments(): ChainedLog['log'] {
    return this.#chain.log;
  }

  /** Appends an operation in its normal form. @throws JournalStateError `tooLarge`. Then nothing is appended */
  append(operation: NewAdminOperation, timestamp: Timestamp): AdminOperation {
    const { author, detail, exit_code, occurred_at, operation_id, operation_type, scope } = operation;
    const audit_sequence = this.length;
    const unhashed = {
      audit_sequence,
      author,
      detail,
      exit_code,
      occurred_at,
      operation_id,
      operation_type,
      scope,
      timestamp,
    };
    const json = JSON.stringify(unhashed);
    const size = this.#chain.prepare(json, json.indexOf(',"occurred_at":'));
    if (size > ENTRY_SIZE_BYTES_MAX) {
      throw new JournalStateError(
        'tooLarge',
        `operation: has ${String(size)} bytes, may have ${String(ENTRY_SIZE_BYTES_MAX)}`,
      );
    }
    this.#index(unhashed);
    return Object.assign(unhashed, { hash: this.#chain.commit() });
  }

  /** Appends an operation from a snapshot. Returns false if its hash is wrong. */
  restore(bytes: Uint8Array, text: string, operation: AdminOperation): boolean {
    if (!this.#chain.appendVerified(bytes, text, operation.hash)) return false;
    this.#index(operation);
    return true;
  }

  #index({ audit_sequence, operation_id, scope }: Omit<AdminOperation, 'hash'>): void {
    this.#allIds?.set(operation_id, audit_sequence);
    this.#recentIds.add(operation_id);
    this.#scopes.push(hashOfScope(scope));
  }

  /** Returns a record, which must exist. */
  get(position: number): AdminOperation {
    return JSON.parse(decodeUtf8(this.#chain.log.record(position))) as AdminOperation;
  }

  /** Returns {@link hashOfScope} of a record without parsing it. */
  scopeHashOf(position: number): number {
    return this.#scopes.at(position);
  }

  /** Returns the newest operation with this ID. After `forgetOldIds`, it finds only the newest `OPERATION_IDS_MAX` operations. */
  find(operationId: string): AdminOperation | undefined {
    if (this.#allIds !== undefined) {
      const position = this.#allIds.get(operationId);
      return position === undefined ? undefined : this.get(position);
    }
    for (const position of this.#recentIds.candidates(operationId)) {
      if (position < this.start) break;
      const operation = this.get(position);
      if (operation.operation_id === operationId) return operation;
    }
    return undefined;
  }

  forgetOldIds(): void {
    this.#allIds = undefined;
  }

  capturePresent(): Iterable<OperationsRow> {
    const [head, length, ids] = [this.headHash, this.length, this.#recentIds.capture()];
    return {
      *[Symbol.iterator]() {
        yield { head, length, ids: encodeBase64(ids) };
      },
    };
  }

  restorePresent({ head, length, ids }: OperationsRow): void {
    this.#chain.restoreHead(head);
    this.#recentIds.restore(decodeBase64(ids) ?? new Uint8Array(0), length);
  }
}

/** Returns a number of 32 bits. Different scopes rarely have the same one. */
export const hashOfScope = (scope: Scope): number =>
  nodeSetOf(scope) === undefined ? recordDigest(scopeKey(scope)).low >>> 0 : NODE_SET_HASH;

/** The result of `hashOfScope` for every operation on several nodes. */
export const NODE_SET_HASH = 1;

/** Returns true if both are equal, except for the fields that the journal adds. */
export function sameOperation(recorded: AdminOperation, given: NewAdminOperation): boolean {
  const { audit_sequence: _position, timestamp: _time, hash: _hash, ...rest } = recorded;
  return canonicalJson(rest) === canonicalJson(given);
}
