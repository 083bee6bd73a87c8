/** Renders a template in a thread that has no journal. It asks for each value when the template reads it, and sleeps until the answer. */
import { MessageChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { toEnd, type DeltaKind, type EffectiveItem } from '@pact-journal/journal-state';
import { declared, runTemplate, type RunResult, type RunTarget } from './run.ts';
import { parserOf, UnreadableContent } from './syntax.ts';
import { Values, type ValueInventory, type ValueJournal } from './values.ts';

interface RemoteTarget extends RunTarget {
  readonly hash: string;
  /** Jobs with the same number get the same answers. */
  readonly version: number;
}

export interface RemoteJob extends RemoteTarget {
  readonly port: MessagePort;
  /** Becomes 1 when the port has an answer. */
  readonly isAnswered: Int32Array;
}

/** Calls `renderRemotely` in another thread. */
export type RemoteRenderer = (job: RemoteJob) => Promise<RunResult>;

type Topic = 'nodes' | 'assignment' | 'groups' | 'items' | 'file' | 'content' | 'access';
/** A subject is a node, a virtual cluster or a hash. The answers are in JSON, and can end before the subjects do. */
type Inquiry = readonly [topic: Topic, details: readonly string[], subjects: readonly string[]];

const ANSWER_MS = 2;
const NODES_PER_INQUIRY = 500;

function readersOf(
  journal: ValueJournal,
  inventory: ValueInventory,
): Readonly<Record<Topic, (subject: string, ...details: readonly string[]) => unknown>> {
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

/** In the thread with the journal. Returns undefined if `isCurrent` has become false. */
export async function renderWith(
  renderer: RemoteRenderer,
  target: RemoteTarget,
  { journal, inventory }: { readonly journal: ValueJournal; readonly inventory: ValueInventory },
  isCurrent: () => boolean,
): Promise<RunResult | undefined> {
  const { port1: own, port2: port } = new MessageChannel();
  const isAnswered = new Int32Array(new SharedArrayBuffer(4));
  const readers = readersOf(journal, inventory);
  let failure: { readonly error: unknown } | undefined;
  const answer = ([topic, details, subjects]: Inquiry): void => {
    const answers: string[] = [];
    const endMs = performance.now() + ANSWER_MS;
    try {
      for (const subject of isCurrent() ? subjects : []) {
        answers.push(JSON.stringify(readers[topic](subject, ...details) ?? null));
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
  const result = await renderer({ ...target, port, isAnswered }).catch((error: unknown) => {
    failure ??= { error };
    return undefined;
  });
  own.close();
  if (!isCurrent()) return undefined;
  if (failure !== undefined) throw failure.error;
  return result;
}

/** The answers so far, for one version of the journal. */
class RemoteSite implements ValueJournal, ValueInventory {
  job: RemoteJob;
  readonly values: Values = new Values(this, this, new Set());
  readonly #answers = new Map<string, Map<string, string>>();
  #listed: readonly string[] = [];
  #places: ReadonlyMap<string, number> = new Map();

  constructor(job: RemoteJob) {
    this.job = job;
  }

  nodes(vcluster?: string): readonly string[] {
    this.#listed = this.#ask('nodes', '', ...(vcluster === undefined ? [] : [vcluster])) as string[];
    this.#places = new Map(this.#listed.map((name, at) => [name, at]));
    return this.#listed;
  }

  assignment(node: string): string | undefined {
    return this.#ask('assignment', node) as string | undefined;
  }

  groupsOf(node: string): readonly string[] {
    return this.#ask('groups', node) as string[];
  }

  items(node: string, kind: DeltaKind, prefix = ''): ReadonlyMap<string, EffectiveItem> {
    return new Map(this.#ask('items', node, kind, prefix) as [string, EffectiveItem][]);
  }

  effectiveItem({ Node }: { readonly Node: string }, _: 'files', path: string): EffectiveItem | undefined {
    return this.#ask('file', Node, path) as EffectiveItem | undefined;
  }

  fileContent(hash: string): Uint8Array | undefined {
    const text = this.#ask('content', hash) as string | undefined;
    return text === undefined ? undefined : Buffer.from(text, 'base64');
  }

  contentAccess(hash: string): 'public' | 'secret' | undefined {
    return this.#ask('access', hash) as 'public' | 'secret' | undefined;
  }

  #ask(topic: Topic, subject: string, ...details: readonly string[]): unknown {
    const key = [topic, ...details].join(' ');
    const known = this.#answers.get(key) ?? new Map<string, string>();
    if (!known.has(subject)) {
      this.#answers.set(key, known);
      // A loop will need the same of the neighbors.
      const place = subject === this.job.nodeId ? undefined : this.#places.get(subject);
      const first = Math.floor((place ?? 0) / NODES_PER_INQUIRY) * NODES_PER_INQUIRY;
      const others = place === undefined ? [] : this.#listed.slice(first, first + NODES_PER_INQUIRY);
      const subjects = [subject, ...others.filter((name) => !known.has(name))];
      let last = '';
      // Equal answers share their memory.
      for (const [at, text] of this.#inquire([topic, details, subjects]).entries())
        known.set(subjects[at] ?? '', text === last ? last : (last = text));
    }
    return (JSON.parse(known.get(subject) ?? '') as unknown) ?? undefined;
  }

  #inquire(inquiry: Inquiry): readonly string[] {
    const { port, isAnswered } = this.job;
    Atomics.store(isAnswered, 0, 0);
    port.postMessage(inquiry);
    // The notification for the previous answer can come late.
    while (Atomics.load(isAnswered, 0) === 0) Atomics.wait(isAnswered, 0, 0);
    const answers = receiveMessageOnPort(port)?.message as readonly string[];
    if (answers.length > 0) return answers;
    throw new UnreadableContent('no answer', { cause: new Error('the journal has not answered') });
  }
}

let site: RemoteSite | undefined;

/** In the other thread. */
export function renderRemotely(job: RemoteJob): RunResult {
  const present = (site = site?.job.version === job.version ? site : new RemoteSite(job));
  present.job = job;
  const parse = parserOf(() => present.fileContent(job.hash) ?? Buffer.alloc(0), false);
  return toEnd(runTemplate(parse, present, present.values, job));
}
