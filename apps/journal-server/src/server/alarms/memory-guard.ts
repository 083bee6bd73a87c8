/**
 * Refuses commands that add data before the memory runs out. Every member must apply a committed command, also after a
 * restart. So a command that does not fit would end all of them for good.
 */
import { status } from '@grpc/grpc-js';
import { DELTA_KINDS, nodesIn, type Change, type JournalCommand } from '@pact-journal/journal-state';
import { RpcError } from '@pact-journal/rpc-server';
import type { Alarms } from './alarms.ts';
import type { MemoryUse, Use } from './memory-use.ts';

/** The rest of the heap is for garbage, boots, and a snapshot from the leader. */
const SHARES = { heap: { low: 0.45, full: 0.6 }, machine: { low: 0.7, full: 0.85 } } as const;
/** Commands must not fill the heap beyond this share before the next measurement. */
const HEAP_SHARE_MAX = 0.75;
/** About the memory of one key in one scope, and of one node. */
const ITEM_BYTES = 200;
const NODE_BYTES = 800;

const ADVICE = {
  heap: 'raise --max-old-space-size in NODE_OPTIONS, and restart one member at a time',
  machine: 'give its machine or container more memory',
} as const;

type Kind = keyof MemoryUse;

export class MemoryGuard {
  readonly #alarms: Alarms;
  readonly #nodeId: number;
  /** Why members cannot take more data, by their IDs. */
  readonly #full = new Map<number, string>();
  #heap: Use = { usedBytes: 0, limitBytes: Infinity };
  readonly #heapWithGarbage: () => number;
  /** The estimates for commands that wait for their commit, and for those that were applied since the last measurement. */
  #waitingBytes = 0;
  #appliedBytes = 0;

  constructor(alarms: Alarms, nodeId: number, heapWithGarbage: () => number) {
    this.#heapWithGarbage = heapWithGarbage;
    this.#alarms = alarms;
    this.#nodeId = nodeId;
  }

  measured(use: MemoryUse): void {
    this.#heap = use.heap;
    this.#appliedBytes = 0;
    const [low, full] = (['low', 'full'] as const).map((level) => {
      const kind = (['heap', 'machine'] as const).find(
        (each) => use[each].usedBytes >= SHARES[each][level] * use[each].limitBytes,
      );
      return kind && this.#describe(kind, use[kind]);
    });
    if (low === undefined) this.#alarms.clear('memoryLow');
    else this.#alarms.raise('memoryLow', low);
    const refusal = full && `the cluster refuses commits that add data: ${full}. Reads and boots still work`;
    if (refusal === undefined) this.#alarms.clear('memoryFull');
    else this.#alarms.raise('memoryFull', refusal);
    this.#note(this.#nodeId, refusal);
  }

  /** Takes the alarms of another voter. One that does not answer has none. */
  heard(memberId: number, alarms: readonly { readonly code: string; readonly message: string }[]): void {
    this.#note(memberId, alarms.find(({ code }) => code === 'memoryFull')?.message);
  }

  /** Returns the error if a command that adds so much must not be proposed. `voters` returns their IDs. */
  refusal(addedBytes: number, voters: () => readonly number[]): RpcError | undefined {
    if (addedBytes === 0) return undefined;
    for (const [id, reason] of this.#full)
      if (voters().includes(id)) return new RpcError(status.RESOURCE_EXHAUSTED, reason);
    const { usedBytes, limitBytes } = this.#heap;
    const roomBytes = HEAP_SHARE_MAX * limitBytes - this.#waitingBytes - addedBytes;
    // Both are upper limits: a command can replace values, and the heap contains garbage.
    if (usedBytes + this.#appliedBytes <= roomBytes || this.#heapWithGarbage() <= roomBytes) return undefined;
    const needed = mib(addedBytes + this.#waitingBytes + this.#appliedBytes);
    const reason = `this change and those just before it can need ${needed} of memory, but ${this.#describe('heap', this.#heap)}`;
    // Clients repeat a call after RESOURCE_EXHAUSTED, but waiting makes no room for a change of this size.
    const isHopeless =
      addedBytes > HEAP_SHARE_MAX * limitBytes - Math.min(usedBytes, SHARES.heap.full * limitBytes);
    return new RpcError(isHopeless ? status.FAILED_PRECONDITION : status.RESOURCE_EXHAUSTED, reason);
  }

  /** Counts the memory of a proposal until a measurement includes it. Returns its outcome. */
  reserve<Outcome>(addedBytes: number, outcome: Promise<Outcome>): Promise<Outcome> {
    if (addedBytes === 0) return outcome;
    this.#waitingBytes += addedBytes;
    const ended = (): void => {
      this.#waitingBytes -= addedBytes;
      this.#appliedBytes += addedBytes;
    };
    outcome.then(ended, ended);
    return outcome;
  }

  #note(memberId: number, reason: string | undefined): void {
    if (reason === undefined) this.#full.delete(memberId);
    else this.#full.set(memberId, reason);
  }

  #describe(kind: Kind, { usedBytes, limitBytes }: Use): string {
    const what = `${mib(limitBytes)} of ${kind === 'heap' ? 'heap' : 'memory'}`;
    return `member ${String(this.#nodeId)} uses ${mib(usedBytes)} of its ${what}: ${ADVICE[kind]}`;
  }
}

const mib = (bytes: number): string => `${String(Math.round(bytes / 2 ** 20))} MiB`;

/** Returns about how much memory a command can add. 0 for those that repair, remove, or let nodes boot. */
export function addedBy(command: JournalCommand): number {
  if (command.type === 'AppendEntry') {
    const { entry_type, scope, state_delta } = command.entry;
    if (entry_type === 'Rollback' || entry_type === 'DriftDetected' || state_delta === null) return 0;
    return addedByValues([{ scope, state_delta }]);
  }
  if (command.type === 'CommitChange') {
    const { groups, moves, undoes, values } = command.change;
    const nodes = [...groups, ...moves].reduce((sum, each) => sum + (each.nodes?.length ?? 0), 0);
    return undoes === undefined ? addedByValues(values) + nodes * NODE_BYTES : 0;
  }
  if (command.type === 'AssignNodes' && command.vcluster_id === null) return 0;
  if (command.type === 'AssignNodes' || command.type === 'SetGroup')
    return (command.node_ids?.length ?? 0) * NODE_BYTES;
  if (command.type === 'AssignNode' || command.type === 'RegisterNode') return NODE_BYTES;
  return command.type === 'StoreContent' ? ITEM_BYTES : 0;
}

function addedByValues(values: Change['values']): number {
  let items = 0;
  for (const { scope, state_delta } of values) {
    const scopes = Math.max(1, nodesIn(scope).length);
    for (const kind of DELTA_KINDS)
      for (const { action } of state_delta[kind]) if (action !== 'Unset') items += scopes;
  }
  return items * ITEM_BYTES;
}
