/** Runs the hook `observe` for the orders in the bundle, next to the node's own rounds, and reports its results. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { historyIn, WAIT_CHECK, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { messageOf, say } from '../messages.ts';
import { callHook, slurmHooksOf } from '../hooks.ts';
import type { Host } from '../system/host.ts';
import type { ProgramResult } from '../system/programs.ts';
import type { JournalContact } from './contact.ts';
import { inPhase } from './hooks.ts';
import { Reservations } from './reservations.ts';

type Order = NonNullable<BundleHeader['observe']>[number];

const HOOK_MS_MAX = 300_000;
/** A member keeps a report only in memory, so the node repeats it while its order is open. */
const REPEAT_SECONDS = 5;
/** The longest pause between two looks at the reserved nodes. */
const LOOK_SECONDS_MAX = 10;
/** A wait for room survives a restart of the controller. */
const OUTAGE_SECONDS = 120;
const [REVERT_ATTEMPTS, REVERT_PAUSE_SECONDS] = [3, 15];
/** The leader ends a review after 30 minutes, so a canary whose test job still waits must be drained before that. */
const REVERT_WAIT_MINUTES = 20;
const REPORT_LENGTH_MAX = 128 * 1024;
const LINE_LENGTH_MAX = 600;
const DIRECTORIES_KEPT = 32;
const RESULT_LINE = /^\s*(?:works|broken|unknown):?\s/iu;

/** Returns the directory in which the hook can keep notes from `before` until `after`. */
function stateFor({ run }: Host, { phase, rollout }: Order): string {
  const [parent, name] = [`${run}/observed`, String(rollout)];
  mkdirSync(parent, { recursive: true, mode: 0o700 });
  const outdated = readdirSync(parent)
    .sort((a, b) => Number(b) - Number(a))
    .slice(DIRECTORIES_KEPT);
  for (const each of phase === 'before' ? [name, ...outdated] : [])
    rmSync(`${parent}/${each}`, { recursive: true, force: true });
  mkdirSync(`${parent}/${name}`, { recursive: true });
  return `${parent}/${name}`;
}

/** Returns the hook's result lines, and one more for its exit status. */
async function observe(
  host: Host,
  order: Order,
  signal: AbortSignal,
  onWait?: (reason: string) => void,
): Promise<string> {
  const env = {
    ...inPhase(order.phase === 'before' ? 'before' : 'after').env,
    PACT_STATE: stateFor(host, order),
  };
  const run = (): Promise<ProgramResult | undefined> =>
    callHook(host, 'observe', { env, onWait, order, signal, timeoutMs: HOOK_MS_MAX }, order.nodes);
  const first = await run();
  if (first === undefined) return 'unknown hook * the observer has no /etc/pact/hooks/observe';
  // A shutdown of the observer says nothing about the change, and also ends this process before the second run.
  const wasKilled = first.status === 137 || first.status === 143;
  if (wasKilled) await host.clock.sleep(REPEAT_SECONDS, signal);
  const { status, stdout, output } = wasKilled && !signal.aborted ? ((await run()) ?? first) : first;
  const results = stripVTControlCharacters(stdout)
    .split(/[\r\n]/u)
    .flatMap((line) => (RESULT_LINE.test(line) ? line.slice(0, LINE_LENGTH_MAX) : []))
    .join('\n');
  const tail = output
    .split('\n')
    .filter((line) => !RESULT_LINE.test(line))
    .join(' ')
    .slice(-240);
  const failure = status === 124 ? 'the hook timed out' : `the hook has ended with status ${String(status)}`;
  return [
    results.slice(0, REPORT_LENGTH_MAX),
    results.length > REPORT_LENGTH_MAX ? 'unknown output * the hook printed too many results' : '',
    status === 0 ? 'works hook *' : `broken hook * ${failure}: ${tail}`,
  ].join('\n');
}

/** Replaces the report that the member has. */
type Publish = (lines: string) => void;

const waitLine = (reason: string): string => `unknown ${WAIT_CHECK} * ${reason}`;

interface TakenOrder {
  readonly order: Order;
  readonly work: AbortController;
  readonly ended: Promise<void>;
}

export class Observer {
  readonly #contact: JournalContact;
  readonly #reservations: Reservations;
  readonly #taken = new Map<string, TakenOrder>();
  /** One hook runs at a time, because its test jobs would make the nodes look busy to another. A proof has its own nodes, and can wait long. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(contact: JournalContact) {
    this.#contact = contact;
    this.#reservations = new Reservations(contact);
  }

  /** Starts each new order once, and cancels those that the header no longer has. */
  follow(header: BundleHeader): void {
    const { observe: orders = [], stamp } = header;
    // A restored journal reuses entry numbers.
    const open = new Map(orders.map((order) => [[historyIn(stamp), order.entry].join(), order]));
    for (const [key, { ended, order, work }] of this.#taken) {
      if (open.delete(key)) continue;
      work.abort();
      if (order.reserves) this.#reservations.holdUntil(order.rollout, ended);
      this.#taken.delete(key);
    }
    this.#reservations.follow(header);
    for (const [key, order] of open) {
      const work = new AbortController();
      this.#taken.set(key, { ended: this.#serve(order, stamp, work.signal), order, work });
    }
  }

  /** Keeps reporting which nodes have room, until the leader has chosen. */
  async #watchRoom(order: Order, publish: Publish, signal: AbortSignal): Promise<void> {
    const { host } = this.#contact;
    const began = host.clock.uptime();
    const { failureLines } = await import('../slurm/observe/room.ts');
    for (let [isReserved, workedAt] = [false, began]; !signal.aborted;) {
      const failure: string | undefined = isReserved
        ? undefined
        : await this.#reservations.update(order.rollout);
      const room: readonly string[] | string =
        failure ?? (await (await slurmHooksOf(host))?.room(order)) ?? [];
      const now = host.clock.uptime();
      isReserved = typeof room !== 'string';
      if (isReserved) workedAt = now;
      publish(
        (typeof room === 'string' ? failureLines(order, room, now - workedAt > OUTAGE_SECONDS) : room).join(
          '\n',
        ),
      );
      await host.clock.sleep(Math.min(LOOK_SECONDS_MAX, 1 + (now - began) / 20), signal);
    }
  }

  async #test(order: Order, onWait: (reason: string) => void, signal: AbortSignal): Promise<string> {
    const { host } = this.#contact;
    if (order.reserves) {
      const failure = await this.#reservations.update(order.rollout);
      // A lease that is still running does not depend on this renewal, and the change can have broken the controller.
      if (failure !== undefined && order.phase === 'before')
        return `unknown job * cannot reserve the node: ${failure.replaceAll(/\s+/gu, ' ')}`;
      return observe(host, order, signal, onWait);
    }
    // A survey that version 0.21 has begun can list several candidates for a proof.
    const nodes = order.awaitsJob ? order.nodes.slice(0, 1) : order.nodes;
    const results = this.#queue.then(() =>
      signal.aborted ? '' : observe(host, { ...order, nodes }, signal),
    );
    this.#queue = results.catch(() => undefined);
    return results;
  }

  /** A node can need a moment to recover, for example from a job whose epilog has hung. */
  async #review(order: Order, publish: Publish, signal: AbortSignal): Promise<string> {
    const { host } = this.#contact;
    const { whyNotReturned } = await import('../slurm/observe/review.ts');
    const failures = new Map<string, string>();
    const deadline = host.clock.uptime() + 60 * REVERT_WAIT_MINUTES;
    const patience = new AbortController();
    const onWait = (reason: string): void => {
      publish(waitLine(reason));
      if (host.clock.uptime() > deadline)
        patience.abort(`job: the test job has waited for ${String(REVERT_WAIT_MINUTES)} minutes: ${reason}`);
    };
    for (let left = order.reserves ? REVERT_ATTEMPTS : 0; left > 0 && !signal.aborted; left -= 1) {
      const lines = (await this.#test(order, onWait, AbortSignal.any([signal, patience.signal]))).split('\n');
      failures.clear();
      for (const canary of order.nodes) {
        const failure = patience.signal.aborted
          ? String(patience.signal.reason)
          : whyNotReturned(order, canary, lines);
        if (failure !== undefined) failures.set(canary, failure);
      }
      if (failures.size === 0 || patience.signal.aborted) break;
      if (left > 1) await host.clock.sleep(REVERT_PAUSE_SECONDS, signal);
    }
    return signal.aborted
      ? ''
      : ((await (await slurmHooksOf(host))?.review(order, failures)) ?? []).join('\n');
  }

  /** Resolves when the work has ended too. Never rejects. */
  async #serve(order: Order, stamp: string, signal: AbortSignal): Promise<void> {
    const { host } = this.#contact;
    let [report, news] = [undefined as string | undefined, new AbortController()];
    const publish: Publish = (lines) => {
      if (lines !== report) news.abort();
      report = lines;
    };
    const work =
      order.phase === 'reserve'
        ? this.#watchRoom(order, publish, signal)
        : (order.phase === 'revert'
            ? this.#review(order, publish, signal)
            : this.#test(order, (reason) => publish(waitLine(reason)), signal)
          ).then(publish);
    const ended = work.catch((error: unknown) => publish(`unknown hook * ${messageOf(error)}`));
    while (!signal.aborted) {
      news = new AbortController();
      try {
        const body = report === undefined ? undefined : `${String(order.entry)} ${stamp}\n${report}\n`;
        if (body !== undefined && !(await (await this.#contact.open()).journal.reportObserved(body))) break;
      } catch (error) {
        say(`cannot report as an observer: ${messageOf(error)}`);
      }
      await host.clock.sleep(REPEAT_SECONDS, AbortSignal.any([signal, news.signal]));
    }
    await ended;
  }
}
