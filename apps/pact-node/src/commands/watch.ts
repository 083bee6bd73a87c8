/** The command watch. It adds the recording of sessions and of manual changes to the rounds of the driver. */
import { existsSync } from 'node:fs';
import { digestOf, isOfKind } from '@pact-journal/boot-files/internal/protocol';
import { differenceLines, type RunOutcome } from '../apply/outcome.ts';
import type { Bundle } from '../bundle/bundle.ts';
import { loadStored, takeFetched } from '../bundle/store.ts';
import { CanaryGuard } from '../follow/canary-guard.ts';
import { runBundle } from '../follow/configuration.ts';
import { known, type FollowAction, type ResultOf } from '../follow/decide/model.ts';
import { Driver } from '../follow/driver.ts';
import { Observer } from '../follow/observer.ts';
import { SlurmReporter } from '../follow/slurm-reporter.ts';
import { UpdateSchedule } from '../follow/update-schedule.ts';
import type { Invocation } from '../invocation.ts';
import { JournalError } from '../journal/members.ts';
import { print } from '../messages.ts';
import { outboxPaths } from '../sessions/outbox.ts';
import { Recorder } from '../sessions/recorder.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';
import { reportUpdates } from './updates.ts';

/** How long the end of the process waits for its last records. */
const FINISH_MS = 2_000;
/** A collection also drops compiled code, so it does not pay before the next look of a healthy time. */
const SHORT_WAIT_SECONDS = 3;

/** The bundle must not stay in memory next to the jobs. */
const collectSoon = (): NodeJS.Timeout =>
  setTimeout(() => globalThis.gc?.({ type: 'major', flavor: 'last-resort' }), 1_000);

const driftOf = ({ differences }: RunOutcome): string =>
  differences
    .flatMap(({ name, origin }) => (origin === undefined && isOfKind(name, 'files') ? name : []))
    .join();

/** An outdated bundle must not reboot a node for a rollout that has ended, or undo a repair in an emergency that has begun. */
async function isHarmless(host: Host, bundle: Bundle): Promise<boolean> {
  const { mode, reboot, rollout } = bundle.header;
  if (rollout !== undefined || reboot !== undefined) return false;
  if (mode !== 'enforce') return true;
  const { differences } = await withLock(host, 'lock', () => runBundle(host, bundle, { task: 'look' }));
  return differences.every(({ isOnlyCompared, origin }) => isOnlyCompared === true || origin !== undefined);
}

class Watcher extends Driver {
  readonly #observer = new Observer(this.contact);
  readonly #slurm = new SlurmReporter(this.contact);
  readonly #canary = new CanaryGuard(this.host);
  readonly #updates = new UpdateSchedule(this.host, () => reportUpdates(this.#invocation));
  readonly #invocation: Invocation;
  #recorder: Recorder | undefined;
  #isWaiting = false;
  #comparison: Promise<boolean> | undefined;
  /** The manual changes in the last report. */
  #reportedDrift = '';
  #printed = '';

  constructor(invocation: Invocation) {
    super(invocation);
    this.#invocation = invocation;
  }

  async watch(): Promise<number> {
    await this.#beginWith(loadStored(this.host)?.bundle);
    await this.run('watch');
    return 0;
  }

  /** The journal can be down, so the stored bundle counts until the first fetch. */
  async #beginWith(bundle: Bundle | undefined): Promise<void> {
    this.#record(bundle);
    if (bundle !== undefined) await this.#canary.follow(bundle.header);
  }

  override async fetch(action: FollowAction<'fetch'>): Promise<ResultOf<'fetch'>> {
    const { host } = this;
    try {
      const result = await super.fetch(
        action,
        async (stored) => takeFetched(host) && stored !== undefined && isHarmless(host, stored.bundle),
      );
      this.#record(this.fetched?.download.bundle);
      this.#observer.follow(known(result.header));
      this.#slurm.follow(known(result.header));
      await this.#canary.follow(known(result.header));
      return result;
    } catch (error) {
      if (error instanceof JournalError) return {};
      throw error;
    }
  }

  override checkWayBack(): Promise<ResultOf<'checkWayBack'>> {
    return this.#withSignsOfLife(super.checkWayBack());
  }

  override apply(action: FollowAction<'apply'>): Promise<ResultOf<'apply'>> {
    return this.#withSignsOfLife(super.apply(action));
  }

  #withSignsOfLife<Result>(work: Promise<Result>): Promise<Result> {
    return this.contact.withSignsOfLife(known(this.fetched).download.bundle.header, work, () => []);
  }

  override async report(action: FollowAction<'report'>): Promise<ResultOf<'report'>> {
    const { bundle } = known(this.fetched).download;
    const { mode } = bundle.header;
    if (this.host.hasSystemd)
      this.#updates.notice(bundle, action.outcome, (await this.contact.open()).settings.updatesSeconds);
    this.#reportedDrift = driftOf(action.outcome);
    // systemd reads <4> as a warning.
    const text = differenceLines(action.outcome.differences)
      .map((line) => (mode === 'warn' ? `<4>${line}` : line))
      .join('\n');
    if (text !== '' && this.#printed !== digestOf(mode + text)) print(text);
    this.#printed = digestOf(mode + text);
    return super.report(action);
  }

  override async wait(action: FollowAction<'wait'>): Promise<ResultOf<'wait'>> {
    const collection = action.seconds > SHORT_WAIT_SECONDS ? collectSoon() : undefined;
    this.#isWaiting = true;
    const result = await super.wait(action);
    clearTimeout(collection);
    this.#isWaiting = false;
    await this.#comparison;
    return result;
  }

  #record(bundle: Bundle | undefined): void {
    if (bundle === undefined || !this.host.hasSystemd) return;
    const { node, recordedGroups } = bundle.header;
    if (
      this.#recorder === undefined &&
      (recordedGroups !== undefined || outboxPaths(this.host).some(existsSync))
    ) {
      const recorder = (this.#recorder = new Recorder(this.contact, node, async () => {
        if (!this.#isWaiting || this.#comparison !== undefined) return false;
        this.#comparison = this.#reportDrift().catch(() => false);
        return this.#comparison.finally(() => (this.#comparison = undefined));
      }));
      const exit = (): never => process.exit(143);
      process.removeAllListeners('SIGTERM').on('SIGTERM', () => {
        // A change must not go on while systemd ends its programs.
        if (!this.#isWaiting) exit();
        this.#comparison = recorder.finish().then(exit, exit);
        setTimeout(exit, FINISH_MS);
      });
    }
    this.#recorder?.configure(bundle);
  }

  /** Changes nothing, so that an administrator can still commit the change. Returns false if the report has failed. */
  async #reportDrift(): Promise<boolean> {
    const { host } = this;
    const outcome = await withLock(host, 'lock', () => {
      const stored = loadStored(host);
      return stored && runBundle(host, stored.bundle, { task: 'look' });
    });
    collectSoon();
    if (outcome === undefined || driftOf(outcome) === this.#reportedDrift) return true;
    const isReported = await this.contact.report(outcome.differences);
    if (isReported) this.#reportedDrift = driftOf(outcome);
    return isReported;
  }
}

export const commandWatch = (invocation: Invocation): Promise<number> => new Watcher(invocation).watch();
