/** The way to the journal, by the present settings. A change can replace them. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isSignName, VERSION_PATH, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { formatFacts, readFacts } from '@pact-journal/host-capture/internal/readers';
import { sortedOnce, type Difference } from '../apply/outcome.ts';
import { slurmNamesOf } from '../hooks.ts';
import type { Invocation } from '../invocation.ts';
import type { Reachability } from '../journal/probe.ts';
import { ExitError, messageOf, say } from '../messages.ts';
import type { AskJournal } from '../scene.ts';
import { readSettings, type NodeSettings } from '../settings.ts';
import { readLines } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { Journal } from './journal.ts';

/** The limits of the journal for one report. */
const REPORTED_NAMES_MAX = 100;
const REPORTED_BYTES_MAX = 16_384;
/** In a rollout, the node reports every few seconds. It reads its hardware less often. */
const FACTS_SECONDS = 60;
const ASK_AGAIN_SECONDS = 3;
const SIGN_SECONDS = 8;

interface OpenContact {
  readonly journal: Journal;
  readonly settings: NodeSettings;
}

/** A report has the names of items, never contents. So a vital sign counts as a part of this program. */
function reportOf({ root }: Host, names: readonly string[]): string {
  const version = readLines(root + VERSION_PATH).flatMap((line) =>
    /^\d+$/u.test(line) ? `version ${line}` : [],
  );
  let bytes = 0;
  // Hundreds of captured packages must not hide a failed service.
  const fitting = sortedOnce(
    names.map((name) => (isSignName(name) ? `services pact-node.service: misses ${name}` : name)),
  )
    .toSorted((a, b) => Number(a.startsWith('packages ')) - Number(b.startsWith('packages ')))
    .slice(0, REPORTED_NAMES_MAX)
    .filter((name) => (bytes += Buffer.byteLength(name)) <= REPORTED_BYTES_MAX);
  return [...version, ...fitting].map((line) => `${line}\n`).join('');
}

/** Keeps the report of a boot from the disk until the journal answers. */
export function noteFallback(host: Host): void {
  writeFileSync(
    `${host.run}/fallback`,
    reportOf(host, ['services pact-node-boot.service: booted without the journal']),
  );
}

export class JournalContact {
  readonly #invocation: Invocation;
  readonly host: Host;
  #open: OpenContact | undefined;
  #factsDue = 0;
  #unanswered: { readonly error: unknown; readonly until: number } | undefined;

  constructor(invocation: Invocation) {
    this.#invocation = invocation;
    this.host = invocation.host;
  }

  /** Throws ExitError if the settings have never been right. */
  async open(): Promise<OpenContact> {
    return this.#open ?? this.#readSettings();
  }

  async #readSettings(): Promise<OpenContact> {
    const settings = await readSettings(this.#invocation);
    this.#open?.journal.reconfigure(settings);
    this.#open = { settings, journal: this.#open?.journal ?? new Journal(this.host, settings) };
    return this.#open;
  }

  /** Tries what a new process would try. */
  async probe(seconds: number, isLight = false): Promise<Reachability> {
    try {
      return await (await this.#readSettings()).journal.probe(seconds, isLight);
    } catch (error) {
      if (error instanceof ExitError) return 'unreached';
      throw error;
    }
  }

  /** A run can ask about many items, and must not wait for silent members each time. */
  readonly askJournal: AskJournal = async (item, nodes) => {
    if (this.#unanswered !== undefined && this.host.clock.uptime() < this.#unanswered.until)
      throw this.#unanswered.error;
    try {
      return await (await this.open()).journal.isDeclaredBy(item, nodes);
    } catch (error) {
      this.#unanswered = { error, until: this.host.clock.uptime() + ASK_AGAIN_SECONDS };
      throw error;
    }
  };

  /**
   * Packages and commands can take long, and the node must not count as silent. An outdated stamp gets its answer at once.
   * `delays` returns what holds up a boot, or undefined to send nothing.
   */
  withSignsOfLife<Result>(
    { stamp, sequence: since }: BundleHeader,
    work: Promise<Result>,
    delays: () => readonly string[] | undefined,
  ): Promise<Result> {
    const done = new AbortController();
    const send = async (): Promise<void> => {
      const problems = delays()?.map((name) => ({ since, name, reason: { code: 'starting' as const } }));
      if (problems === undefined) return;
      const atWork = { stamp: `old${stamp}`, applied: undefined, problems };
      await (await this.open()).journal.waitForChange(atWork, SIGN_SECONDS / 2, done.signal);
    };
    // A boot continues with wrong settings.
    const stop = this.host.clock.every(SIGN_SECONDS, () => send().catch(() => undefined));
    return work.finally(() => {
      stop();
      done.abort();
    });
  }

  #facts(): string | undefined {
    const facts = this.host.clock.uptime() >= this.#factsDue ? readFacts(this.host.root) : undefined;
    return facts && formatFacts(facts);
  }

  /** Returns false if the journal does not have the report. */
  async report(differences: readonly Difference[]): Promise<boolean> {
    const fallback = `${this.host.run}/fallback`;
    try {
      const { journal } = await this.open();
      if (existsSync(fallback)) await journal.report(readFileSync(fallback, 'utf8'));
      rmSync(fallback, { force: true });
      const facts = this.#facts();
      await journal.report(
        reportOf(
          this.host,
          differences.flatMap(({ name, reason }) => (reason.code === 'starting' ? [] : name)),
        ),
        facts,
        facts === undefined ? undefined : await slurmNamesOf(this.host),
      );
      if (this.host.clock.uptime() >= this.#factsDue)
        this.#factsDue = this.host.clock.uptime() + FACTS_SECONDS;
      return true;
    } catch (error) {
      say(`cannot report: ${messageOf(error)}`);
      return false;
    }
  }
}
