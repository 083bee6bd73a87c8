/** Decides when `watch` looks for package updates. Each look asks the mirror, so the nodes spread them over time. */
import { digestOf, isOfKind, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { doubled } from '@pact-journal/utilities/internal/timing';
import type { RunOutcome } from '../apply/outcome.ts';
import type { Bundle } from '../bundle/bundle.ts';
import { messageOf, say } from '../messages.ts';
import { bestEffort, exists, statOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';

/** About this many nodes ask the mirror per second after a power cut, or after a change of their packages. */
const NODES_PER_SECOND = 10;
/** A node that has never had adopted updates leaves the mirror to the booting nodes at first. */
const FIRST_LOOK_SECONDS = 900;
const RETRY_SECONDS = 900;
/** Each transaction changes one of these files. */
const DATABASES = [
  '/var/lib/dpkg/status',
  ...['rpmdb.sqlite', 'Packages', 'Packages.db'].map((file) => `/var/lib/rpm/${file}`),
];

const isAboutPackages = ({ name }: { readonly name: string }): boolean =>
  name === `files ${UPDATES_PATH}` || isOfKind(name, 'packages');

export class UpdateSchedule {
  readonly #host: Host;
  readonly #look: () => Promise<boolean>;
  /** A digest of everything on the node that outdates its last report. */
  #circumstances = '';
  #intervalSeconds = 0;
  #next: { readonly at: number; readonly timer: AbortController } | undefined;
  /** The last look. Only one runs at a time. */
  #running: Promise<void> | undefined;
  #failures = 0;

  /** `look` finds and reports the updates, and returns false if they are unknown. */
  constructor(host: Host, look: () => Promise<boolean>) {
    this.#host = host;
    this.#look = look;
  }

  /** Call this after each run. The interval 0 turns the looks off. */
  notice(
    { header, items }: Bundle,
    { differences }: Pick<RunOutcome, 'differences'>,
    intervalSeconds: number,
  ): void {
    const { root, state } = this.#host;
    const circumstances = digestOf(
      JSON.stringify([
        intervalSeconds,
        DATABASES.map((path) => bestEffort(() => statOf(root + path)?.mtimeMs)),
        items.filter(isAboutPackages).map(({ line }) => line),
        differences.filter(isAboutPackages).map(({ name, reason }) => [name, reason.code]),
      ]),
    );
    if (circumstances === this.#circumstances) return;
    [this.#circumstances, this.#intervalSeconds] = [circumstances, intervalSeconds];
    const isUrgent =
      this.#running !== undefined || bestEffort(() => exists(`${state}/updates.json`)) === true;
    const spread = (Math.random() * (header.peers ?? 0)) / NODES_PER_SECOND;
    this.#lookWithin((isUrgent ? 0 : Math.min(FIRST_LOOK_SECONDS, intervalSeconds)) + spread);
  }

  #lookWithin(seconds: number): void {
    const { clock } = this.#host;
    const next = { at: clock.uptime() + seconds, timer: new AbortController() };
    if (next.at >= (this.#next?.at ?? Infinity)) return;
    this.#next?.timer.abort();
    this.#next = next;
    void clock.sleep(seconds, next.timer.signal).then(async () => {
      await this.#running;
      if (this.#next !== next) return;
      this.#next = undefined;
      if (this.#intervalSeconds > 0) this.#running = this.#lookNow();
    });
  }

  async #lookNow(): Promise<void> {
    const isKnown = await this.#look().catch((error: unknown) => {
      say(`cannot report the updates: ${messageOf(error)}`);
      return false;
    });
    this.#failures = isKnown ? 0 : this.#failures + 1;
    const seconds = isKnown
      ? this.#intervalSeconds
      : doubled(this.#failures, RETRY_SECONDS, this.#intervalSeconds);
    this.#lookWithin(seconds * (1 - Math.random() / 4));
  }
}
