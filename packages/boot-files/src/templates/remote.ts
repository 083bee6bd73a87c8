/** Has another thread render templates, and gives it the values that they read. */
import { MessageChannel } from 'node:worker_threads';
import type { DeltaKind } from '@pact-journal/journal-state';
import type { Item } from '../system-file.ts';
import { habitsOf, SHORT_STEPS_MAX } from './habits.ts';
import {
  keyOf,
  type SentValue,
  type Inquiry,
  type RemoteJob,
  type RemoteResult,
  type RemoteTarget,
  type Topic,
} from './remote-site.ts';
import { declared, type RunResult } from './run.ts';
import type { ValueInventory, ValueJournal } from './values.ts';

/** Calls `renderRemotely` in another thread. A job with a line can take seconds, so the others need their own thread. */
export type RemoteRenderer = (job: RemoteJob) => Promise<RemoteResult>;

type Readers = Readonly<Record<Topic, (subject: string, ...details: readonly string[]) => unknown>>;

const ANSWER_MS = 2;
/** How often a job without a line is repeated with the value that it has lacked. */
const REPEATS_MAX = 8;

function readersOf(journal: ValueJournal, inventory: ValueInventory): Readers {
  return {
    nodes: (_, vcluster) => inventory.nodes(vcluster),
    assignment: (node) => journal.assignment(node),
    groups: (node) => inventory.groupsOf(node),
    items: (node, kind, prefix) =>
      Array.from(inventory.items(node, kind as DeltaKind, prefix), ([key, item]) => [key, declared(item)]),
    file: (Node, path) => declared(journal.effectiveItem({ Node }, 'files', path)),
    content: (hash) => {
      const content = journal.fileContent(hash);
      return content && Buffer.from(content).toString('base64');
    },
    access: (hash) => journal.contentAccess(hash),
  };
}

/** For one version of the journal. Its methods return undefined if `isCurrent` has become false. */
export class RemoteRuns {
  readonly #readers: Readers;
  /** The contents that the thread for short jobs has. */
  readonly #sent = new Set<string>();

  constructor(journal: ValueJournal, inventory: ValueInventory) {
    this.#readers = readersOf(journal, inventory);
  }

  async run(
    renderer: RemoteRenderer,
    target: RemoteTarget,
    isCurrent: () => boolean,
  ): Promise<RunResult | undefined> {
    const habits = habitsOf(target.hash);
    const result = await (habits.isShort
      ? this.#send(renderer, target, isCurrent)
      : this.#converse(renderer, target, isCurrent));
    if (result !== undefined) habits.ran(result);
    return result;
  }

  /** Answers each question of the template when it comes. */
  async #converse(
    renderer: RemoteRenderer,
    target: RemoteTarget,
    isCurrent: () => boolean,
  ): Promise<RunResult | undefined> {
    const { port1: own, port2: port } = new MessageChannel();
    const isAnswered = new Int32Array(new SharedArrayBuffer(4));
    let failure: { readonly error: unknown } | undefined;
    const answer = (inquiry: Inquiry): void => {
      const [topic, details, subjects] = inquiry;
      const answers: string[] = [];
      const endMs = performance.now() + ANSWER_MS;
      habitsOf(target.hash).asked(target.nodeId, inquiry);
      try {
        for (const subject of isCurrent() ? subjects : []) {
          answers.push(JSON.stringify(this.#readers[topic](subject, ...details) ?? null));
          if (performance.now() > endMs) break;
        }
      } catch (error) {
        failure = { error };
      }
      own.postMessage(answers);
      Atomics.store(isAnswered, 0, 1);
      Atomics.notify(isAnswered, 0);
    };
    // Node would deliver the next inquiry in the same turn of the event loop.
    own.on('message', (inquiry: Inquiry) => setImmediate(answer, inquiry));
    const result = await renderer({ ...target, line: { port, isAnswered } }).catch((error: unknown) => {
      failure ??= { error };
      return undefined;
    });
    own.close();
    if (!isCurrent()) return undefined;
    if (failure !== undefined) throw failure.error;
    return result as RunResult;
  }

  /** Sends the values that earlier runs have read with the job, so that a run usually needs one message each way. */
  async #send(
    renderer: RemoteRenderer,
    target: RemoteTarget,
    isCurrent: () => boolean,
  ): Promise<RunResult | undefined> {
    const lacked: Inquiry[] = [];
    for (let repeats = 0; repeats <= REPEATS_MAX; repeats += 1) {
      const answers = this.#answersFor(target, lacked);
      const result = await renderer({ ...target, answers, stepsMax: SHORT_STEPS_MAX });
      if (!isCurrent()) return undefined;
      if (!('lacks' in result)) {
        if (result.steps <= SHORT_STEPS_MAX) return result;
        break;
      }
      const [topic] = result.lacks;
      habitsOf(target.hash).asked(target.nodeId, result.lacks);
      if (topic === 'nodes') break;
      // The thread has ended meanwhile, or has worked for another version.
      if (topic === 'content' || topic === 'access') this.#sent.clear();
      else lacked.push(result.lacks);
    }
    return this.#converse(renderer, target, isCurrent);
  }

  #answersFor({ hash, nodeId }: RemoteTarget, lacked: readonly Inquiry[]): readonly SentValue[] {
    const answers: SentValue[] = [];
    const hashes = [hash];
    for (const [topic, details] of [...habitsOf(hash).inquiries.values(), ...lacked]) {
      const value = this.#readers[topic](nodeId, ...details);
      answers.push([keyOf(topic, details), nodeId, JSON.stringify(value ?? null)]);
      if (topic === 'file') hashes.push((value as Item | undefined)?.value ?? hash);
    }
    for (const each of hashes) {
      if (this.#sent.has(each)) continue;
      this.#sent.add(each);
      try {
        for (const topic of ['access', 'content'] as const)
          answers.push([topic, each, JSON.stringify(this.#readers[topic](each) ?? null)]);
      } catch {
        // The error counts only if this run reads the content. Then it ends in `#converse`.
      }
    }
    return answers;
  }
}
