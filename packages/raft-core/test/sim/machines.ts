import type { AsyncStateMachine, Entry, SnapshotContent, StateMachine } from '../../src/index.ts';

export type Bug = 'clock' | 'missingField' | 'sharedState' | 'oldData' | 'lowIndex';

/** Gives each name a ticket, or takes it back. `data` outlives the machine if it has its own storage. */
export class Tickets implements StateMachine<number> {
  data = { held: new Map<string, number>(), issued: 0, index: 0 };
  readonly #bug: Bug | undefined;

  constructor(bug?: Bug) {
    this.#bug = bug;
  }

  appliedIndexOnDisk(): number {
    return Math.max(0, this.data.index - (this.#bug === 'lowIndex' ? 1 : 0));
  }

  apply(entries: readonly Entry[]): number[] {
    return entries.map(({ data, index }) => {
      const name = Buffer.from(data).toString();
      this.data.index = index;
      if (this.data.held.delete(name)) return 0;
      this.data.issued += 1;
      this.data.held.set(
        name,
        this.#bug === 'clock' && name === 'n3' ? new Date().setUTCHours(0, 0, 0, 0) : this.data.issued,
      );
      return this.data.issued;
    });
  }

  snapshot(): SnapshotContent {
    const held = this.#bug === 'sharedState' ? this.data.held : new Map(this.data.held);
    const issued = this.#bug === 'missingField' || this.data.issued === 0 ? [] : [['', this.data.issued]];
    const records = () => [...issued, ...held].sort().map((each) => Buffer.from(JSON.stringify(each)));
    return { sections: [{ key: 'tickets', sealed: false, records }], release: () => undefined };
  }

  async restore(...[sections, snapshot]: Parameters<StateMachine<number>['restore']>): Promise<void> {
    if (this.#bug !== 'oldData') this.data.held.clear();
    Object.assign(this.data, { issued: 0, index: snapshot?.meta.index ?? 0 });
    for await (const { records } of sections) {
      for await (const record of records) {
        const [name, ticket] = JSON.parse(Buffer.from(record).toString()) as [string, number];
        if (name === '') this.data.issued = ticket;
        else this.data.held.set(name, ticket);
      }
    }
  }
}

export function onDisk(bug?: Bug): (disk: string) => Tickets {
  const disks = new Map<string, Tickets['data']>();
  return (disk) => {
    const machine = new Tickets(bug);
    disks.set(disk, (machine.data = disks.get(disk) ?? machine.data));
    return machine;
  };
}

/** Tickets in a database that answers later. */
export function waiting(
  bug?: 'lateClock' | 'parallel' | 'lateView',
): (disk: string) => AsyncStateMachine<number> {
  const open = onDisk();
  const later = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
  return (disk) => {
    const tickets = open(disk);
    const applyOne = async (entry: Entry): Promise<number> => {
      await later();
      if (Buffer.from(entry.data).toString() === 'n3') await later();
      if (bug === 'lateClock') tickets.data.held.set('day', Math.floor(Date.now() / 86_400_000));
      return tickets.apply([entry])[0] ?? 0;
    };
    return {
      appliedIndexOnDisk: () => later().then(() => tickets.appliedIndexOnDisk()),
      restore: (...args) => tickets.restore(...args),
      async apply(entries) {
        if (bug === 'parallel') return await Promise.all(entries.map(applyOne));
        const results = [];
        for (const entry of entries) results.push(await applyOne(entry));
        return results;
      },
      async snapshot() {
        const view = await later().then(() => tickets.snapshot());
        async function* records(): AsyncIterable<Uint8Array> {
          await later();
          for (const section of (bug === 'lateView' ? tickets.snapshot() : view).sections)
            yield* section.records();
        }
        return { sections: [{ key: 'tickets', sealed: false, records }], release: later };
      },
    };
  };
}

export const command = (random: (bound: number) => number): string => `n${random(8)}`;
