/**
 * Reports the status of the service to systemd, as described in sd_notify(3). Node cannot use Unix datagram sockets, so
 * this runs systemd-notify. The unit therefore needs `NotifyAccess=all`.
 *
 * Before version 246, systemd-notify can exit before systemd has looked up its unit. systemd then drops the message, and
 * the sender gets no error. So each message contains the whole state, and is repeated as long as the event loop runs.
 */
import { execFile } from 'node:child_process';
import type { Logger } from './log.ts';

const EXTEND_US = 180_000_000;
/** The pause between two messages doubles. With `WatchdogSec=60s`, ten messages in a row can get lost. */
const PAUSE_MS = { first: 250, last: 5_000 } as const;

/** Does nothing if systemd does not expect reports. */
export class ServiceManager {
  readonly #log: Logger;
  readonly #asked: boolean;
  readonly #watchdogMs: number;
  #failed = false;
  #phase: 'READY=1' | 'STOPPING=1' | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(env: Readonly<Record<string, string | undefined>>, log: Logger) {
    this.#log = log;
    this.#asked = (env['NOTIFY_SOCKET'] ?? '') !== '';
    const watchdogUs = Number(env['WATCHDOG_USEC'] ?? 0);
    this.#watchdogMs = watchdogUs > 0 ? watchdogUs / 1_000 : Infinity;
  }

  /** Reports that the service is ready. From now on, the watchdog is notified too. */
  ready(status: string): void {
    this.#report('READY=1', status);
  }

  /** Reports that the service cannot start yet, and extends TimeoutStartSec. */
  waiting(reason: string): void {
    this.#report(this.#phase, `waiting: ${reason}`);
  }

  /** Reports that the service is stopping. The watchdog is still notified, because this can take long. */
  stopping(): void {
    this.#report('STOPPING=1', 'stopping: finishing running requests');
  }

  #report(phase: 'READY=1' | 'STOPPING=1' | undefined, status: string): void {
    if (!this.#asked || this.#phase === 'STOPPING=1') return;
    this.#phase = phase;
    const watchdog = this.#watchdogMs === Infinity ? [] : ['WATCHDOG=1'];
    const message =
      phase === undefined
        ? [`STATUS=${status}`, `EXTEND_TIMEOUT_USEC=${String(EXTEND_US)}`]
        : [phase, `STATUS=${status}`, ...watchdog];
    clearTimeout(this.#timer);
    this.#repeat(message, PAUSE_MS.first);
  }

  #repeat(message: readonly string[], wantedMs: number): void {
    const pauseMs = Math.min(wantedMs, PAUSE_MS.last, this.#watchdogMs / 3);
    this.#timer = setTimeout(() => this.#repeat(message, 2 * pauseMs), pauseMs).unref();
    execFile('systemd-notify', message, (error) => {
      if (error === null || this.#failed) return;
      this.#failed = true;
      this.#log.warn({ err: error }, 'cannot report the status to systemd: install systemd-notify');
    });
  }
}
