/** The command watch. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import {
  digestOf,
  isFailure,
  type BundleHeader,
  type DatedProblem,
  type WaitProgress,
} from '@pact-journal/boot-files/internal/protocol';
import { differenceLines, type RunOutcome } from '../apply/outcome.ts';
import { runOwnJobs } from '../apply/system-jobs.ts';
import type { Bundle } from '../bundle/bundle.ts';
import { loadStored, takeFetched } from '../bundle/store.ts';
import { appliedRollout, applyDownload, firstEntry, runBundle } from '../follow/configuration.ts';
import { JournalContact } from '../follow/contact.ts';
import { hasHook, IdleHook, resumeNode } from '../follow/hooks.ts';
import { Rebooter } from '../follow/reboot.ts';
import { settleTrial } from '../follow/rescue.ts';
import { loadTrials } from '../follow/trial.ts';
import { checkHeader, checkWave, type WaveCheck } from '../follow/wave.ts';
import type { Invocation } from '../invocation.ts';
import { JournalError } from '../journal/members.ts';
import { patiently } from '../journal/patience.ts';
import { failedWith, print } from '../messages.ts';
import { outboxPaths } from '../sessions/outbox.ts';
import { Recorder } from '../sessions/recorder.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';

/** Without a commit, the node is compared with its configuration about this often. */
const CHECK_SECONDS = 3_600;
const FIRST_RETRY_SECONDS = 4;
/** A unit can still cut the node off this long after its start. In a rollout, the trial lasts until the node has passed. */
const LOCKOUT_SECONDS = 25;
/** How long the end of the process waits for its last records. */
const FINISH_MS = 2_000;

const SIGN_SECONDS = 8;

interface Pause {
  readonly progress: WaitProgress;
  readonly seconds: number;
  readonly signal?: AbortSignal | undefined;
}

const problemsOf = ({ differences }: RunOutcome): readonly DatedProblem[] =>
  differences.flatMap(({ name, reason, origin }) =>
    origin === undefined ? [] : { since: origin.since, name, reason },
  );

/** The bundle must not stay in memory next to the jobs. */
const collectSoon = (): NodeJS.Timeout =>
  setTimeout(() => globalThis.gc?.({ type: 'major', flavor: 'last-resort' }), 1_000);

const driftOf = ({ differences }: RunOutcome): string =>
  differences
    .flatMap(({ name, origin }) => (origin === undefined && name.startsWith('files ') ? name : []))
    .join();

/** An outdated bundle must not reboot a node for a rollout that has ended, or undo a repair in an emergency that has begun. */
async function isHarmless(host: Host, bundle: Bundle): Promise<boolean> {
  const { mode, reboot, rollout } = bundle.header;
  if (rollout !== undefined || reboot !== undefined) return false;
  if (mode !== 'enforce') return true;
  const { differences } = await withLock(host, 'lock', () => runBundle(host, bundle, { task: 'look' }));
  return differences.every(({ isOnlyCompared, origin }) => isOnlyCompared === true || origin !== undefined);
}

class Watcher {
  readonly #contact: JournalContact;
  readonly #host: Host;
  readonly #rebooter: Rebooter;
  #recorder: Recorder | undefined;
  #isWaiting = false;
  #comparison: Promise<boolean> | undefined;
  /** The manual changes in the last report. */
  #reportedDrift = '';
  #retrySeconds = FIRST_RETRY_SECONDS;
  #printed = '';
  #idle: IdleHook | undefined;
  #outcome: RunOutcome | undefined;
  #isEmergency = false;
  /** The uptime of the process until which a contact does not end the trial of a change. */
  #trialEnds = 0;

  constructor(invocation: Invocation) {
    this.#contact = new JournalContact(invocation);
    this.#host = invocation.host;
    this.#rebooter = new Rebooter(invocation);
  }

  async run(): Promise<never> {
    this.#record(loadStored(this.#host)?.bundle);
    for (;;) {
      if (!this.#isEmergency)
        await settleTrial(this.#contact, this.#outcome, process.uptime() < this.#trialEnds);
      const pause = await this.#follow();
      if (pause === undefined) continue;
      const { journal } = await this.#contact.open();
      const collection = collectSoon();
      this.#isWaiting = true;
      const result = await journal.waitForChange(pause.progress, pause.seconds, pause.signal);
      clearTimeout(collection);
      this.#isWaiting = false;
      await this.#comparison;
      this.#retrySeconds = result === 'changed' ? FIRST_RETRY_SECONDS : 2 * this.#retrySeconds;
    }
  }

  #record(bundle: Bundle | undefined): void {
    if (bundle === undefined || !this.#host.hasSystemd) return;
    const { node, recordedGroups } = bundle.header;
    if (
      this.#recorder === undefined &&
      (recordedGroups !== undefined || outboxPaths(this.#host).some(existsSync))
    ) {
      const recorder = (this.#recorder = new Recorder(this.#contact, node, async () => {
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
    const host = this.#host;
    const outcome = await withLock(host, 'lock', () => {
      const stored = loadStored(host);
      return stored && runBundle(host, stored.bundle, { task: 'look' });
    });
    collectSoon();
    if (outcome === undefined || driftOf(outcome) === this.#reportedDrift) return true;
    const isReported = await this.#contact.report(outcome.differences);
    if (isReported) this.#reportedDrift = driftOf(outcome);
    return isReported;
  }

  /** Returns undefined if the journal has stopped answering during the trial of a change. */
  async #follow(): Promise<Pause | undefined> {
    const host = this.#host;
    const { journal, settings } = await this.#contact.open();
    const stored = loadStored(host);
    const patience = !this.#isEmergency && loadTrials(host).open?.phase === 'reached' ? 1 : Infinity;
    const current =
      takeFetched(host) && stored && (await isHarmless(host, stored.bundle)) ? stored : undefined;
    const download = await patiently(patience, async () => current ?? journal.fetchBundle(stored)).catch(
      (error: unknown) => {
        if (!(error instanceof JournalError)) throw error;
      },
    );
    if (download === undefined) return undefined;
    const { header } = download.bundle;
    await this.#rebooter.notice(header);
    this.#record(download.bundle);
    const busy = await this.#whileBusy(header, stored?.bundle.header.sequence);
    if (busy !== undefined) return busy;

    this.#isEmergency = header.mode === 'emergency';
    // Packages and commands can take long, and the node must not count as silent. An outdated stamp gets its answer at once.
    const atWork = { stamp: `old${header.stamp}`, applied: undefined, problems: [] };
    const done = new AbortController();
    const signs = setInterval(
      () => void journal.waitForChange(atWork, SIGN_SECONDS / 2, done.signal),
      1_000 * SIGN_SECONDS,
    );
    let outcome = await applyDownload(host, download, {
      task: 'follow',
      confirmSeconds: settings.confirmSeconds,
      stored,
      askJournal: this.#contact.askJournal,
    }).finally(() => {
      clearInterval(signs);
      done.abort();
    });
    if (!this.#isEmergency && loadTrials(host).open?.phase === 'applied') {
      this.#trialEnds = outcome.isSettling ? process.uptime() + LOCKOUT_SECONDS : 0;
      outcome =
        (await settleTrial(this.#contact, outcome, outcome.isSettling || header.rollout !== undefined)) ??
        outcome;
    }
    this.#outcome = outcome;
    this.#reportedDrift = driftOf(outcome);
    this.#printDifferences(header, outcome);
    const isReported = await this.#contact.report(outcome.differences);
    if (outcome.hasOwnJobs && !this.#isEmergency) await runOwnJobs(host);
    return this.#pauseAfter(download.bundle, outcome, isReported);
  }

  /** Returns undefined when the node can apply the bundle. */
  async #whileBusy(
    { rollout, mode, stamp, sequence }: BundleHeader,
    applied: number | undefined,
  ): Promise<Pause | undefined> {
    if (this.#idle?.rollout !== rollout?.id) {
      await this.#idle?.end();
      this.#idle = undefined;
    }
    if (
      rollout === undefined ||
      mode === 'emergency' ||
      !hasHook(this.#host, 'idle') ||
      appliedRollout(this.#host) === rollout.id
    )
      return undefined;
    const { ended, failure } = (this.#idle ??= new IdleHook(this.#host, rollout.id));
    if (ended.aborted && failure === undefined) return undefined;
    const check: WaveCheck =
      failure === undefined
        ? { state: 'checking', text: 'waits until it is idle' }
        : { state: 'failed', text: failure };
    const problems = [{ since: sequence, name: '', reason: { code: 'busy' } }] as const;
    return {
      progress: { stamp, applied, problems, check: checkHeader(rollout.id, check) },
      seconds: process.uptime() < this.#trialEnds ? LOCKOUT_SECONDS : CHECK_SECONDS,
      signal: ended.aborted ? undefined : ended,
    };
  }

  #prolongTrial(): void {
    this.#trialEnds = Math.max(this.#trialEnds, process.uptime() + 2 * FIRST_RETRY_SECONDS);
  }

  #printDifferences({ mode }: BundleHeader, { differences }: RunOutcome): void {
    // systemd reads <4> as a warning.
    const text = differenceLines(differences)
      .map((line) => (mode === 'warn' ? `<4>${line}` : line))
      .join('\n');
    if (text !== '' && this.#printed !== digestOf(mode + text)) print(text);
    this.#printed = digestOf(mode + text);
  }

  async #pauseAfter(bundle: Bundle, outcome: RunOutcome, isReported: boolean): Promise<Pause> {
    const host = this.#host;
    const { stamp, sequence, rollout, reboot } = bundle.header;
    const problems = this.#isEmergency
      ? [{ since: sequence, name: '', reason: { code: 'emergency' as const } }]
      : problemsOf(outcome);
    const progress = { stamp, applied: sequence, problems, booted: firstEntry(host) };
    if (reboot !== undefined && !this.#isEmergency) {
      let check = await this.#rebooter.advance(reboot, bundle, outcome);
      const { signal } = this.#rebooter;
      const seconds = check.state === 'checking' && rollout && !signal ? 3 : 15;
      if (check.state !== 'passed') this.#prolongTrial();
      // An undo cannot be undone, so the node tries again.
      if (check.state === 'failed' && rollout === undefined) {
        const failure = {
          name: 'reboot',
          reason: failedWith(check.text.replaceAll('\n', ' ')),
          origin: { since: reboot.id },
        };
        progress.problems = problemsOf({ ...outcome, differences: [failure, ...outcome.differences] });
        check = { state: 'checking', text: '' };
      }
      return { progress: { ...progress, check: checkHeader(reboot.id, check) }, seconds, signal };
    }
    if (this.#rebooter.isShuttingDown) return { progress, seconds: 15 };
    if (rollout !== undefined && !this.#isEmergency) {
      // A node without a disk that boots during its wave has forgotten that it is drained.
      if (hasHook(host, 'idle') && !existsSync(`${host.run}/wave.json`))
        writeFileSync(`${host.state}/drained`, '');
      const check = await checkWave(host, rollout, outcome);
      if (check.state === 'passed') await resumeNode(host);
      else this.#prolongTrial();
      return {
        progress: { ...progress, check: checkHeader(rollout.id, check) },
        seconds: check.state === 'checking' ? 3 : 15,
      };
    }
    let isPending = !isReported;
    if (!this.#isEmergency) {
      rmSync(`${host.run}/wave.json`, { force: true });
      // A node gets no jobs while its undo has failed.
      const isBroken = outcome.differences.some(
        ({ origin, reason }) =>
          origin?.undoes !== undefined && origin.since === sequence && isFailure(reason),
      );
      isPending =
        isBroken ||
        !(await resumeNode(host)) ||
        isPending ||
        outcome.isPending ||
        loadTrials(host).open !== undefined;
    }
    if (!isPending) this.#retrySeconds = FIRST_RETRY_SECONDS / 2;
    return {
      progress,
      seconds: Math.min(isPending ? this.#retrySeconds : Infinity, CHECK_SECONDS - 600 * Math.random()),
    };
  }
}

export const commandWatch = (invocation: Invocation): Promise<number> => new Watcher(invocation).run();
