/** Executes operations on registers, and records them for the checker. */
import { writeFileSync } from 'node:fs';
import type { Client, Reading } from './target.ts';

/** A line of a history file. Times are microseconds since the start of the command. */
interface Operation {
  readonly client: number;
  readonly member: number;
  readonly key: string;
  /** `swap` is compare-and-set. */
  readonly kind: 'read' | 'write' | 'swap';
  readonly expected?: number;
  readonly callUs: number;
  /** The value that was read or written. Each write has its own. */
  value?: number;
  outcome: 'done' | 'refused' | 'unknown';
  returnUs?: number;
  error?: string;
}

/** The origin of an operation. */
export interface Caller {
  readonly client: number;
  readonly member: number;
  readonly calls: Pick<Client, 'read' | 'write'>;
}

export const nowUs = (): number => Math.round(performance.now() * 1000);

export class History {
  /** When the newest acknowledged write was called. */
  lastWriteUs = 0;
  readonly #operations: Operation[] = [];

  /** Returns undefined after an error. */
  async read({ calls, ...caller }: Caller, key: string, isStale: boolean): Promise<Reading | undefined> {
    const operation = this.#begin({ ...caller, key, kind: 'read' });
    try {
      const reading = await calls.read(key, isStale);
      Object.assign(operation, { outcome: 'done', value: reading.value, returnUs: nowUs() });
      return reading;
    } catch (error) {
      operation.error = String(error);
      return undefined;
    }
  }

  /** Writes a new value. Returns true if the write was acknowledged. */
  async write({ calls, ...caller }: Caller, key: string, expected?: Reading): Promise<boolean> {
    const value = this.#operations.length + 1;
    const operation = this.#begin(
      expected === undefined
        ? { ...caller, key, kind: 'write', value }
        : { ...caller, key, kind: 'swap', value, expected: expected.value },
    );
    try {
      const isWritten = await calls.write(key, value, expected);
      Object.assign(operation, { outcome: isWritten ? 'done' : 'refused', returnUs: nowUs() });
      if (isWritten) this.lastWriteUs = Math.max(this.lastWriteUs, operation.callUs);
      return isWritten;
    } catch (error) {
      operation.error = String(error);
      return false;
    }
  }

  /** Counts the operations by kind and outcome. */
  summary(): string {
    const count = (kind: Operation['kind'], outcome: Operation['outcome']): number =>
      this.#operations.filter((operation) => operation.kind === kind && operation.outcome === outcome).length;
    return [
      `${count('read', 'done')} reads`,
      `${count('write', 'done')} writes`,
      `${count('swap', 'done')} swaps`,
      `${count('swap', 'refused')} refused swaps`,
      `${count('write', 'unknown') + count('swap', 'unknown')} changes with an unknown outcome`,
    ].join(', ');
  }

  save(file: string): void {
    writeFileSync(file, this.#operations.map((operation) => `${JSON.stringify(operation)}\n`).join(''));
  }

  #begin(call: Omit<Operation, 'callUs' | 'outcome'>): Operation {
    const operation: Operation = { ...call, callUs: nowUs(), outcome: 'unknown' };
    this.#operations.push(operation);
    return operation;
  }
}
