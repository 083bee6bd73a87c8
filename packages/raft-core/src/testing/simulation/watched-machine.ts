import type { Entry } from '../../core/types.ts';
import type { SnapshotContent, SnapshotSection, StateMachine } from '../../runtime/interfaces.ts';
import { readIndexOnDisk } from '../../runtime/storage/resume.ts';
import { ensureSame, linesOf } from './reference.ts';
import type { Reference } from './reference.ts';

interface Watch<Machine extends StateMachine<unknown>> {
  readonly id: number;
  readonly reference: Reference<Machine>;
  readonly batchSize: number;
  /** Runs work while the simulated time stands still, so that real I/O cannot change the run. */
  readonly betweenSteps: (work: () => Promise<void>) => void;
}

/** The user's machine in one process of a member. Checks it after each call of the node. */
export class WatchedMachine<Machine extends StateMachine<unknown>> implements StateMachine<unknown> {
  isClosed = false;
  readonly #machine: Machine;
  readonly #watch: Watch<Machine>;
  #who: string;
  /** The lines of each sealed section, by its key. */
  readonly #sealed = new Map<string, readonly string[]>();
  #saving: { readonly content: SnapshotContent; readonly lines: readonly string[] } | undefined;

  constructor(machine: Machine, watch: Watch<Machine>) {
    this.#machine = machine;
    this.#watch = watch;
    this.#who = `member ${watch.id}`;
  }

  appliedIndexOnDisk(): number {
    const index = readIndexOnDisk(this.#machine);
    if (index === 0) return 0;
    this.#who = `member ${this.#watch.id} (restarted with appliedIndexOnDisk ${index})`;
    this.#watch.reference.check(this.#machine, this.#who, index);
    return index;
  }

  apply(entries: readonly Entry[]): readonly unknown[] {
    const { id, reference } = this.#watch;
    const batchSize = this.#saving === undefined ? this.#watch.batchSize : 1;
    for (let from = 0; from < entries.length; from += batchSize) {
      const batch = entries.slice(from, from + batchSize);
      reference.apply(this.#machine, id, this.#who, batch, this.#saving !== undefined);
      if (this.#saving === undefined) continue;
      const { when } = reference.at(batch.at(-1)?.index ?? 0);
      const problem = `a snapshot of member ${id} changed ${when}: it must not share mutable state with the machine`;
      ensureSame(linesOf(this.#saving.content), this.#saving.lines, problem);
    }
    return entries;
  }

  snapshot(): SnapshotContent {
    const content = this.#machine.snapshot();
    const lines = content.sections.flatMap((section) => this.#checked(section));
    if (this.#watch.batchSize === 1) return copyOf(content);
    this.#saving = { content, lines };
    return { sections: content.sections, release: () => this.#release() };
  }

  #checked(section: SnapshotSection): readonly string[] {
    const read = (): readonly string[] => linesOf({ sections: [section] });
    const [lines, name] = [read(), `the section ${JSON.stringify(section.key)} of ${this.#who}`];
    ensureSame(read(), lines, `${name} has other records at the second call of records()`);
    if (!section.sealed) return lines;
    ensureSame(
      lines,
      this.#sealed.get(section.key) ?? lines,
      `${name} is sealed, but has changed since an earlier snapshot`,
    );
    this.#sealed.set(section.key, lines);
    return lines;
  }

  restore(...[sections, snapshot]: Parameters<StateMachine<unknown>['restore']>): Promise<void> {
    const { id, reference, betweenSteps } = this.#watch;
    const index = snapshot?.meta.index ?? 0;
    return new Promise((resolve) => {
      betweenSteps(async () => {
        if (this.isClosed) return;
        this.#sealed.clear();
        await this.#machine.restore(withReusedMemory(sections), snapshot);
        if (index > 1) this.#who = `member ${id} (restored from the snapshot at entry ${index})`;
        reference.check(this.#machine, this.#who, index);
        resolve();
      });
    });
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#release();
    await closeMachine(this.#machine);
  }

  #release(): void {
    this.#saving?.content.release();
    this.#saving = undefined;
  }
}

type Sections = Parameters<StateMachine<unknown>['restore']>[0];

/** A record is valid only until the next one is read. Afterward, it has this text. */
const OVERWRITTEN = new TextEncoder().encode('(restore must copy a record to keep it)');

async function* withReusedMemory(sections: Sections): Sections {
  for await (const { key, records } of sections) yield { key, records: overwritten(records) };
}

async function* overwritten(records: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const record of records) {
    yield record;
    record.fill('?'.charCodeAt(0)).set(OVERWRITTEN.subarray(0, record.length));
  }
}

/** Releases a snapshot at once, so that the search for the exact command can read the state after each one. */
function copyOf(content: SnapshotContent): SnapshotContent {
  const sections = content.sections.map((section) => {
    const copies = Array.from(section.records(), (record) => new Uint8Array(record));
    return { key: section.key, sealed: section.sealed, records: () => copies };
  });
  content.release();
  return { sections, release: () => undefined };
}

export async function closeMachine(machine: StateMachine<unknown> & { close?(): unknown }): Promise<void> {
  if (typeof machine.close === 'function') await machine.close();
}
