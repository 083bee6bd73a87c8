/** Follows journald during `watch`, and forwards the records. Without sessions, it has no timer. */
import { existsSync } from 'node:fs';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { doubled } from '@pact-journal/utilities/internal/timing';
import type { Bundle } from '../bundle/bundle.ts';
import { refusalIn } from '../journal/members.ts';
import { messageOf, say } from '../messages.ts';
import { bestEffort, statOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { pathIn } from './drift.ts';
import { RecordOutbox } from './outbox.ts';
import { People } from './people.ts';
import { SCRIPT_PATH } from './script.ts';
import { followLog, loginsAhead, oldestMessageMs } from './system-log.ts';
import { timeOf, Tracker } from './tracker.ts';

/** Records collect for this time. A command that runs longer gets its exit status in a second record. */
const COLLECT_MS = 1_000;
const OPEN_SESSION_MS = 30_000;
const RETRY_SECONDS_MAX = 30;

/** In a container, the kernel is older than the first process. */
const bootTimeMs = ({ clock, root }: Host): number =>
  clock.nowMs() - 1_000 * clock.uptime() + 10 * Number(readText(`${root}/proc/1/stat`)?.split(' ')[21] ?? 0);

interface RecordSink {
  readonly host: Host;
  open(): Promise<{ readonly journal: { record(batch: string): Promise<void> } }>;
}

export class Recorder {
  readonly #contact: RecordSink;
  readonly #host: Host;
  readonly #compare: () => Promise<boolean>;
  readonly #people: People;
  readonly #outbox: RecordOutbox;
  readonly #tracker: Tracker;
  readonly #boot: string;
  #reading: AbortController | undefined;
  #reader: Promise<void> | undefined;
  /** The uptime at the last line. Infinity while the reader cannot take one. */
  #lastLine = Infinity;
  #timer: AbortController | undefined;
  #isSoon = false;
  #sending: Promise<void> | undefined;
  #failures = 0;
  #paths: readonly string[] = [];
  #comparedTimes = 0;

  /** `compare` reports manual changes, and returns false if it should be called again. */
  constructor(contact: RecordSink, node: string, compare: () => Promise<boolean>) {
    this.#contact = contact;
    this.#host = contact.host;
    this.#boot =
      readText(`${contact.host.kernel.proc}/sys/kernel/random/boot_id`)?.replaceAll(/\W/gu, '') ?? '';
    this.#people = new People(contact.host);
    this.#compare = compare;
    this.#outbox = new RecordOutbox(contact.host, node);
    this.#tracker = new Tracker(
      this.#outbox.stored.spans,
      this.#people,
      (record) => this.#outbox.add(record),
      loginsAhead(contact.host),
      contact.host.startedMs,
    );
  }

  /** Starts or ends the recording. Records that wait are sent in both cases. */
  configure(bundle: Bundle): void {
    const { stored } = this.#outbox;
    const isOn = bundle.header.recordedGroups !== undefined;
    this.#catchUp();
    this.#people.configure(bundle);
    this.#paths = isOn ? bundle.items.flatMap(({ name }) => pathIn(name) ?? []) : [];
    if (isOn && this.#reading === undefined)
      this.#reader = this.#read((this.#reading = new AbortController()).signal);
    if (!isOn && stored.readUntilMs !== undefined) {
      this.#reading?.abort();
      this.#tracker.release(Infinity);
      stored.endedMs = this.#host.clock.nowMs();
      this.#addGap(
        stored.endedMs,
        `the policy has ended the recording: it is complete until ${timeOf(stored.readUntilMs)}`,
      );
      this.#reading = stored.cursor = stored.readUntilMs = undefined;
      stored.spans.length = 0;
    }
    this.#schedule(true);
  }

  /** Sends the last records, such as `reboot`. A node without a disk would lose them. */
  async finish(): Promise<void> {
    const { stored } = this.#outbox;
    this.#reading?.abort();
    await this.#reader;
    stored.isShutDown =
      (await this.#host.programs.run('systemctl', ['is-system-running'])).stdout === 'stopping\n';
    if (stored.readUntilMs !== undefined) {
      const nowMs = this.#host.clock.nowMs();
      // journald wakes its readers only four times per second.
      await this.#follow(stored.readUntilMs);
      stored.readUntilMs = nowMs;
    }
    this.#tracker.release(Infinity);
    this.#outbox.save();
    await this.#send();
  }

  #addGap(timeMs: number, detail: string): void {
    this.#outbox.add({ type: 'gap', at: timeOf(timeMs), detail });
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { stored } = this.#outbox;
    let canHaveGap = stored.readUntilMs !== undefined && stored.isShutDown !== true;
    stored.isShutDown = false;
    stored.readUntilMs ??= Math.max(
      bootTimeMs(this.#host),
      stored.endedMs ?? 0,
      statOf(this.#host.root + SCRIPT_PATH)?.mtimeMs ?? this.#host.clock.nowMs(),
    );
    if (stored.boot !== this.#boot)
      this.#outbox.add({
        type: 'boot',
        at: timeOf(bootTimeMs(this.#host)),
        detail: `booted Linux ${this.#host.kernel.release()}`,
      });
    stored.boot = this.#boot;
    for (; !signal.aborted; canHaveGap = true) {
      const sinceMs = stored.readUntilMs;
      const oldestMs = canHaveGap ? await oldestMessageMs(this.#host) : 0;
      if (oldestMs > sinceMs && this.#reading?.signal === signal) {
        this.#addGap(
          sinceMs,
          `records until ${timeOf(oldestMs)} can be missing: journald no longer has that time`,
        );
        stored.readUntilMs = oldestMs - 1;
      }
      await this.#follow(sinceMs, signal).catch((error: unknown) =>
        say(`cannot read journald: ${messageOf(error)}`),
      );
      this.#lastLine = Infinity;
      await this.#host.clock.sleep(RETRY_SECONDS_MAX, signal);
    }
  }

  async #follow(sinceMs: number, signal?: AbortSignal): Promise<void> {
    const { stored } = this.#outbox;
    // journalctl can take seconds to find its first line.
    this.#lastLine = this.#host.clock.uptime() + 10;
    for await (const line of followLog(this.#host, stored.cursor, sinceMs, signal)) {
      this.#lastLine = Infinity;
      while (this.#outbox.isCrowded && this.#failures === 0) await this.#host.clock.sleep(1);
      if (signal?.aborted === true) return;
      // One bad line must not stop all later ones.
      const isNews = await this.#tracker
        .read(line)
        .catch((error: unknown) =>
          this.#addGap(line.timeMs, `cannot read a line of journald: ${messageOf(error)}`),
        );
      if (this.#reading === undefined) return;
      [stored.cursor, stored.readUntilMs, this.#lastLine] = [
        line.cursor,
        line.timeMs,
        this.#host.clock.uptime(),
      ];
      if (isNews !== false) this.#schedule(true);
    }
  }

  #schedule(isSoon: boolean): void {
    if (this.#isSoon) return;
    this.#timer?.abort();
    this.#isSoon = isSoon;
    const tick = (): void =>
      void this.#tick().catch((error: unknown) => {
        say(`cannot store the records of sessions: ${messageOf(error)}`);
        this.#schedule(false);
      });
    const { signal } = (this.#timer = new AbortController());
    void this.#host.clock
      .sleep((isSoon ? COLLECT_MS : OPEN_SESSION_MS) / 1_000, signal)
      .then(() => signal.aborted || tick());
  }

  /** Returns true if the reader has all lines up to now. */
  #catchUp(): boolean {
    const isIdle =
      this.#reading !== undefined && 1_000 * (this.#host.clock.uptime() - this.#lastLine) > COLLECT_MS / 2;
    if (isIdle) this.#outbox.stored.readUntilMs = this.#host.clock.nowMs();
    return isIdle;
  }

  async #tick(): Promise<void> {
    const { stored } = this.#outbox;
    this.#isSoon = false;
    if (this.#catchUp()) this.#sweep();
    this.#tracker.release((stored.readUntilMs ?? 0) - COLLECT_MS);
    if (this.#outbox.isEmpty || this.#sending !== undefined) this.#outbox.save();
    const { open } = this.#tracker;
    if (open.length > 0) this.#schedule(open.some(({ held }) => held !== undefined));
    if (this.#sending !== undefined) return;
    await this.#send();
    if (stored.spans.length > 0) await this.#compareFiles();
  }

  /** The last line of a process can still be on its way, so the process must be missing for some seconds. */
  #sweep(): void {
    this.#tracker.sweep((span) => {
      if (span.boot !== this.#boot) return false;
      return (
        existsSync(`${this.#host.kernel.proc}/${span.pid}`) ||
        this.#host.clock.nowMs() - (span.missingSinceMs ??= this.#host.clock.nowMs()) < 5_000
      );
    }, this.#host.clock.nowMs());
  }

  /** Finds the drift of a session now, and not at the hourly comparison. */
  async #compareFiles(): Promise<void> {
    const times = this.#paths.reduce(
      (sum, path) => (sum + (bestEffort(() => statOf(this.#host.root + path))?.ctimeMs ?? 0)) % 2 ** 40,
      0,
    );
    if (times === this.#comparedTimes) return;
    if (await this.#compare()) this.#comparedTimes = times;
    else this.#schedule(false);
  }

  /** Resolves when the journal has all records. */
  #send(): Promise<void> {
    return (this.#sending ??= this.#sendAll().finally(() => (this.#sending = undefined)));
  }

  async #sendAll(): Promise<void> {
    while (!this.#outbox.isEmpty) {
      try {
        await this.#sendBatches();
      } catch (error) {
        if (this.#failures === 0) say(`the records of sessions wait: ${messageOf(error)}`);
        this.#failures += 1;
        await this.#host.clock.sleep(
          doubled(this.#failures, 2, RETRY_SECONDS_MAX) * (0.5 + Math.random() / 2),
        );
      }
    }
  }

  /** Shares the connection that waits for changes, so a parallel command causes no TLS handshakes. */
  async #sendBatches(): Promise<void> {
    const { journal } = await this.#contact.open();
    for (let batch; (batch = this.#outbox.nextBatch()) !== undefined; this.#failures = 0) {
      const { records } = batch;
      await journal.record(JSON.stringify(batch)).catch((error: unknown) => {
        // A malformed batch would block all later ones.
        if (refusalIn(error)?.code !== 'MALFORMED_RECORDS' || records.every(({ type }) => type === 'gap'))
          throw error;
        this.#addGap(
          this.#host.clock.nowMs(),
          `${String(records.length)} records were dropped: ${messageOf(error)}`,
        );
      });
      this.#outbox.stored.batch = undefined;
    }
  }
}
