/** On an observer, keeps reporting the nodes that Slurm has out of service. A member has that report only in memory. */
import type { BundleHeader, SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { slurmHooksOf } from '../hooks.ts';
import { messageOf, say } from '../messages.ts';
import type { JournalContact } from './contact.ts';

const REPEAT_SECONDS = 60;
/** The pauses after a new bundle. It can come from a test or an undo, whose effects should show soon. */
const FIRST_SECONDS = [0.5, 5, 10, 20];

export class SlurmReporter {
  readonly #contact: JournalContact;
  #work = new AbortController();
  #stamp = '';
  #last: SlurmReport = { total: 0, outages: [], isStale: true };

  constructor(contact: JournalContact) {
    this.#contact = contact;
  }

  follow({ stamp, watchesSlurm }: BundleHeader): void {
    if (stamp === this.#stamp) return;
    this.#stamp = stamp;
    this.#work.abort();
    this.#work = new AbortController();
    if (watchesSlurm === true && this.#contact.host.isLive) void this.#repeat(this.#work.signal);
  }

  /** Never rejects. */
  async #repeat(signal: AbortSignal): Promise<void> {
    for (let round = 0; ; round += 1) {
      await this.#contact.host.clock.sleep(FIRST_SECONDS[round] ?? REPEAT_SECONDS, signal);
      if (signal.aborted) return;
      await this.#report().catch((error: unknown) => say(`cannot report Slurm's nodes: ${messageOf(error)}`));
    }
  }

  async #report(): Promise<void> {
    const hooks = await slurmHooksOf(this.#contact.host);
    this.#last = (await hooks?.outages()) ?? { ...this.#last, isStale: true };
    await (await this.#contact.open()).journal.reportSlurm(JSON.stringify(this.#last));
  }
}
