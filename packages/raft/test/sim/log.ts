import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import type { Entry } from '@pact-journal/raft-core';
import { CoordinationMachine } from '../../src/coordination/coordination-machine.ts';
import type { Command } from '../../src/coordination/state/commands.ts';

type Sections = Parameters<CoordinationMachine['restore']>[0];

interface LoggedEntry {
  /** The proposal. */
  readonly id: number;
  readonly entry: Entry;
}

/** The committed entries. The simulator of raft-core tests how a group gets there. */
export class SimLog {
  readonly #entries: LoggedEntry[] = [];
  readonly #machine = new CoordinationMachine(
    () => undefined,
    () => undefined,
  );
  readonly #listeners: (() => void)[] = [];
  #lastId = 0;

  get lastIndex(): number {
    return this.#entries.length;
  }

  newId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  append(id: number, command: Command): void {
    const index = toLogIndex(this.#entries.length + 1);
    const entry: Entry = {
      index,
      term: toTerm(1),
      type: 'normal',
      data: Buffer.from(JSON.stringify(command)),
    };
    this.#entries.push({ id, entry });
    this.#machine.apply([entry]);
    for (const listener of this.#listeners) listener();
  }

  onAppend(listener: () => void): void {
    this.#listeners.push(listener);
  }

  entriesAfter(index: number): readonly LoggedEntry[] {
    return this.#entries.slice(index);
  }

  snapshot(): { readonly index: number; readonly sections: Sections } {
    const saved = this.#machine
      .snapshot()
      .sections.map(({ key, records }) => ({ key, lines: [...records()] }));
    async function* sections(): Sections {
      for (const { key, lines } of saved) {
        yield {
          key,
          records: (async function* () {
            yield* lines;
          })(),
        };
      }
    }
    return { index: this.lastIndex, sections: sections() };
  }
}
