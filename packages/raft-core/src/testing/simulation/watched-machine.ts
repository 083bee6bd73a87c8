import type { Entry } from '../../core/types.ts';
import type { AsyncStateMachine, SnapshotContent, SnapshotSection } from '../../runtime/interfaces.ts';
import { copyOf } from '../../runtime/storage/machine-snapshot.ts';
import type { TakenSnapshot } from '../../runtime/storage/machine-snapshot.ts';
import { readIndexOnDisk } from '../../runtime/storage/resume.ts';
import { ensureSame, linesOf } from './reference.ts';
import type { Reference } from './reference.ts';

interface Watch<Machine extends AsyncStateMachine<unknown>> {
  readonly id: number;
  readonly reference: Reference<Machine>;
  readonly batchSize: number;
  /** Runs work while the simulated time stands still, so that real I/O cannot change the run. */
  readonly betweenSteps: (work: () => Promise<void>) => void;
  /** Resolves after a simulated time, like a slow database. */
  readonly delay: () => Promise<void>;
}

/** The user's machine in one process of a member. Checks it after each call of the node. */
export class WatchedMachine<
  Machine extends AsyncStateMachine<unknown>,
> implements AsyncStateMachine<unknown> {
  isClosed = false;
  readonly #machine: Machine;
  readonly #watch: Watch<Machine>;
  #who: string;
  /** The lines of each sealed section, by its key. */
  readonly #sealed = new Map<string, readonly string[]>();
  #saving: { readonly content: Awaited<TakenSnapshot>; readonly lines: readonly string[] } | undefined;

  constructor(machine: Machine, watch: Watch<Machine>) {
    this.#machine = machine;
    this.#watch = watch;
    this.#who = `member ${watch.id}`;
  }

  appliedIndexOnDisk(): Promise<number> {
    return this.#call(async () => {
      const index = await readIndexOnDisk(this.#machine);
      if (index === 0) return 0;
      this.#who = `member ${this.#watch.id} (restarted with appliedIndexOnDisk ${index})`;
      await this.#watch.reference.check(this.#machine, this.#who, index);
      return index;
    });
  }

  async apply(entries: readonly Entry[]): Promise<readonly unknown[]> {
    const { id, reference, delay } = this.#watch;
    await this.#call(async () => {
      const batchSize = this.#saving === undefined ? this.#watch.batchSize : 1;
      for (let from = 0; from < entries.length; from += batchSize) {
        const batch = entries.slice(from, from + batchSize);
        await reference.apply(this.#machine, id, this.#who, batch, this.#saving !== undefined);
        if (this.#saving === undefined) continue;
        const { when } = reference.at(batch.at(-1)?.index ?? 0);
        const problem = `a snapshot of member ${id} changed ${when}: it must not share mutable state with the machine`;
        ensureSame(await linesOf(this.#saving.content.sections), this.#saving.lines, problem);
      }
    });
    await delay();
    return entries;
  }

  snapshot(): Promise<SnapshotContent> {
    return this.#call(async () => {
      const content = await this.#machine.snapshot();
      // If a check fails, `close` releases it.
      this.#saving = { content, lines: [] };
      const sections: SnapshotSection[] = [];
      for (const section of content.sections) sections.push(await this.#checked(section));
      this.#saving = { content, lines: await linesOf(sections) };
      // The search for the exact command reads the state after each one.
      if (this.#watch.batchSize === 1) await this.#release();
      return { sections, release: () => void this.#call(() => this.#release()) };
    });
  }

  async #checked(section: Parameters<typeof copyOf>[0]): Promise<SnapshotSection> {
    const copy = await copyOf(section);
    const [lines, name] = [
      await linesOf([copy]),
      `the section ${JSON.stringify(section.key)} of ${this.#who}`,
    ];
    ensureSame(await linesOf([section]), lines, `${name} has other records at the second call of records()`);
    if (!section.sealed) return copy;
    ensureSame(
      lines,
      this.#sealed.get(section.key) ?? lines,
      `${name} is sealed, but has changed since an earlier snapshot`,
    );
    this.#sealed.set(section.key, lines);
    return copy;
  }

  restore(...[sections, snapshot]: Parameters<AsyncStateMachine<unknown>['restore']>): Promise<void> {
    const { id, reference } = this.#watch;
    const index = snapshot?.meta.index ?? 0;
    return this.#call(async () => {
      this.#sealed.clear();
      await this.#machine.restore(withReusedMemory(sections), snapshot);
      this.#machine.smallMachineHooks?.setVersion(reference.at(index).version ?? 0, false);
      if (index > 1) this.#who = `member ${id} (restored from the snapshot at entry ${index})`;
      await reference.check(this.#machine, this.#who, index);
    });
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    await this.#release();
    await closeMachine(this.#machine);
  }

  /** Never settles after a crash or an error. An error ends the run. */
  #call<Value>(work: () => Promise<Value>): Promise<Value> {
    return new Promise((resolve) => {
      this.#watch.betweenSteps(async () => {
        if (!this.isClosed) resolve(await work());
      });
    });
  }

  async #release(): Promise<void> {
    const content = this.#saving?.content;
    this.#saving = undefined;
    await content?.release();
  }
}

type Sections = Parameters<AsyncStateMachine<unknown>['restore']>[0];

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

export async function closeMachine(
  machine: AsyncStateMachine<unknown> & { close?(): unknown },
): Promise<void> {
  if (typeof machine.close === 'function') await machine.close();
}
