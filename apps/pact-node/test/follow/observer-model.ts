/** An observer between a model of Slurm and a naive member. Its time passes only when a test lets it. */
import { setImmediate } from 'node:timers/promises';
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { onTestFinished, vi } from 'vitest';
import type { JournalContact } from '../../src/follow/contact.ts';
import { Observer } from '../../src/follow/observer.ts';
import type { Cluster } from '../slurm/cluster.ts';
import { JournalModel } from './journal-model.ts';

export const STAMP = 'items.outputs.h-1f';

interface Sleeper {
  readonly until: number;
  readonly wake: () => void;
}

interface Report {
  readonly at: number;
  /** The order's entry and the stamp. */
  readonly head: string;
  readonly lines: readonly string[];
}

export class ObserverModel {
  /** Without a leader, a member still responds, but confirms nothing. */
  journal: 'led' | 'leaderless' | 'unreachable' = 'led';
  /** The member still wants reports. */
  isOpen = true;
  readonly reports: Report[] = [];
  /** The bodies of the questions whether a reservation is still wanted. */
  readonly questions: string[] = [];
  readonly log: string[] = [];
  readonly #cluster: Cluster;
  readonly #observer: Observer;
  readonly #sleepers = new Set<Sleeper>();
  #now = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    cluster.host.clock.uptime = () => this.#now;
    cluster.host.clock.sleep = (seconds, signal) => this.#sleep(seconds, signal);
    const write = vi
      .spyOn(process.stderr, 'write')
      .mockImplementation((text) => this.log.push(String(text)) > 0);
    const journal = {
      reportObserved: (body: string): Promise<boolean> => {
        const [head = '', ...lines] = body.split('\n').filter((line) => line !== '');
        return Promise.resolve(this.reports.push({ at: this.#now, head, lines }) > 0 && this.isOpen);
      },
      confirmReservation: (body: string): Promise<boolean> =>
        Promise.resolve(this.questions.push(body) > 0 && this.journal === 'led'),
    };
    const open = (): Promise<object> =>
      this.journal === 'unreachable'
        ? Promise.reject(new Error('no member responds'))
        : Promise.resolve({ journal });
    this.#observer = new Observer({ host: cluster.host, open } as JournalContact);
    onTestFinished(async () => {
      await this.follow({});
      write.mockRestore();
    });
  }

  get lastLines(): readonly string[] | undefined {
    return this.reports.at(-1)?.lines;
  }

  /** Hands the observer a new bundle, and lets that many seconds pass. */
  follow(fields: Partial<BundleHeader>, seconds = 0): Promise<void> {
    this.#observer.follow({ ...new JournalModel().bundle.header, stamp: STAMP, ...fields });
    return this.pass(seconds);
  }

  async pass(seconds: number): Promise<void> {
    const end = this.#now + seconds;
    for (;;) {
      await this.#settle();
      const [next] = [...this.#sleepers].sort((a, b) => a.until - b.until);
      if (next === undefined || next.until > end) break;
      this.#now = next.until;
      next.wake();
    }
    this.#now = end;
  }

  #sleep(seconds: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#sleepers.delete(sleeper);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      const sleeper = { until: this.#now + seconds, wake };
      this.#sleepers.add(sleeper);
      signal?.addEventListener('abort', wake);
      if (signal?.aborted === true) wake();
    });
  }

  /** Returns when the observer only sleeps. Its only other waits are imports, which end no later than the same ones here. */
  async #settle(): Promise<void> {
    for (let quiet = 0; quiet < 3; quiet += 1) {
      const { length } = this.#cluster.calls;
      await Promise.all([
        import('../../src/slurm/hooks.ts'),
        import('../../src/slurm/observe/room.ts'),
        import('../../src/slurm/observe/review.ts'),
      ]);
      await setImmediate();
      if (this.#cluster.calls.length > length) quiet = -1;
    }
  }
}
