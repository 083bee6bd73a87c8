/** Runs the hook `observe` for the orders in the bundle, next to the node's own rounds, and reports its results. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { historyIn, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { messageOf, say } from '../messages.ts';
import { callHook, slurmHooksOf } from '../hooks.ts';
import type { Host } from '../system/host.ts';
import type { ProgramResult } from '../system/programs.ts';
import type { JournalContact } from './contact.ts';
import { inPhase } from './hooks.ts';

type Order = NonNullable<BundleHeader['observe']>[number];

const HOOK_MS_MAX = 300_000;
/** A member keeps a report only in memory, so the node repeats it while its order is open. */
const REPEAT_SECONDS = 5;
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
async function observe(host: Host, order: Order, signal: AbortSignal): Promise<string> {
  const env = {
    ...inPhase(order.phase).env,
    PACT_STATE: stateFor(host, order),
    PACT_SPARED: order.spared?.join(' ') ?? '',
    PACT_AWAITS_JOB: order.awaitsJob ? '1' : '',
  };
  const run = (): Promise<ProgramResult | undefined> =>
    callHook(host, 'observe', { env, signal, timeoutMs: HOOK_MS_MAX }, order.nodes);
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

/** Returns the one candidate that the hook tests, and a result line if the wait has failed. */
async function firstWithRoom(
  host: Host,
  { awaitsStep, nodes, phase }: Order,
  signal: AbortSignal,
): Promise<{ readonly nodes: readonly string[]; readonly note?: string | undefined }> {
  const request = { candidates: nodes, isBefore: phase === 'before', needsPeer: awaitsStep === true };
  const { failure, node } = (await (await slurmHooksOf(host))?.awaitRoom(request, signal)) ?? {};
  return {
    nodes: node === undefined ? nodes.slice(0, 1) : [node],
    note: failure && `unknown placeholder * ${failure.replaceAll(/\s+/gu, ' ').slice(-240)}\n`,
  };
}

export class Observer {
  readonly #contact: JournalContact;
  readonly #taken = new Map<string, AbortController>();
  /** One hook runs at a time, because its test jobs would make the nodes look busy to another. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(contact: JournalContact) {
    this.#contact = contact;
  }

  /** Starts each new order once, and cancels those that the header no longer has. */
  follow({ observe: orders = [], stamp }: BundleHeader): void {
    // A restored journal reuses entry numbers.
    const open = new Map(orders.map((order) => [[historyIn(stamp), order.entry].join(), order]));
    for (const [key, work] of this.#taken) {
      if (open.delete(key)) continue;
      work.abort();
      this.#taken.delete(key);
    }
    for (const [key, order] of open) {
      const work = new AbortController();
      this.#taken.set(key, work);
      void this.#serve(order, stamp, work.signal);
    }
  }

  async #test(order: Order, signal: AbortSignal): Promise<string> {
    const { host } = this.#contact;
    // The wait for a busy node must not hold up other orders.
    const { nodes, note = '' } = order.awaitsJob
      ? await firstWithRoom(host, order, signal)
      : { nodes: order.nodes };
    const results = this.#queue.then(() =>
      signal.aborted ? '' : observe(host, { ...order, nodes }, signal),
    );
    this.#queue = results.catch(() => undefined);
    return note + (await results);
  }

  /** Never rejects. */
  async #serve(order: Order, stamp: string, signal: AbortSignal): Promise<void> {
    const { host } = this.#contact;
    const results = this.#test(order, signal).catch((error: unknown) => `unknown hook * ${messageOf(error)}`);
    const report = `${String(order.entry)} ${stamp}\n${await results}\n`;
    while (!signal.aborted) {
      try {
        if (!(await (await this.#contact.open()).journal.reportObserved(report))) return;
      } catch (error) {
        say(`cannot report as an observer: ${messageOf(error)}`);
      }
      await host.clock.sleep(REPEAT_SECONDS, signal);
    }
  }
}
