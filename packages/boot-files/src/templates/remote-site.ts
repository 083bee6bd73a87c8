/** Renders a template in a thread that has no journal. See remote.ts for the other side. */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import type { DeltaKind, EffectiveItem } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { LRUCache } from 'lru-cache';
import { runPlain, runTemplate, type RunResult, type RunTarget } from './run.ts';
import { parserOf, UnreadableContent } from './syntax.ts';
import { Values, type ValueInventory, type ValueJournal } from './values.ts';

export type Topic = 'nodes' | 'assignment' | 'groups' | 'items' | 'file' | 'content' | 'access';
/** A subject is a node, a virtual cluster or a hash. The answers are in JSON, and can end before the subjects do. */
export type Inquiry = readonly [topic: Topic, details: readonly string[], subjects: readonly string[]];
export type SentValue = readonly [key: string, subject: string, json: string];

export const keyOf = (topic: Topic, details: readonly string[]): string => [topic, ...details].join(' ');

export interface RemoteTarget extends RunTarget {
  readonly hash: string;
  /** It has placeholders, and is not Liquid. */
  readonly isPlain: boolean;
  /** Jobs with the same number get the same answers. */
  readonly version: number;
  /** See `TemplateJournal`. */
  readonly isDraft: boolean;
}

export interface RemoteJob extends RemoteTarget {
  /** What the template will probably read. */
  readonly answers?: readonly SentValue[];
  /** The thread asks for other values here, and sleeps until `isAnswered` becomes 1. Without it, the job ends instead. */
  readonly line?: { readonly port: MessagePort; readonly isAnswered: Int32Array };
}

export type RemoteResult = RunResult | { readonly lacks: Inquiry };

const NODES_PER_INQUIRY = 500;
/** Each side of a plan has its own version, and so have the nodes in the waves of a rollout. */
const VERSIONS = { countMax: 33, bytesMax: 96 * 1024 * 1024 };
/** About the memory of an answer, without its text. */
const ANSWER_BYTES = 100;

/** The answers so far, for one version of the journal. */
class RemoteSite implements ValueJournal, ValueInventory {
  job: RemoteJob;
  sizeBytes = 0;
  readonly values: Values = new Values(this, this, new Set());
  readonly #answers = new Map<string, Map<string, string>>();
  readonly #parsers = new Map<string, ReturnType<typeof parserOf>>();
  #lacks: Inquiry | undefined;
  #listed: readonly string[] = [];
  #places: ReadonlyMap<string, number> = new Map();

  constructor(job: RemoteJob) {
    this.job = job;
  }

  get isDraft(): boolean {
    return this.job.isDraft;
  }

  render(job: RemoteJob): RemoteResult {
    const { answers = [], line, nodeId } = (this.job = job);
    this.#lacks = undefined;
    for (const [key, subject, json] of answers) {
      this.#known(key).set(subject, json);
      if (subject !== nodeId) this.sizeBytes += ANSWER_BYTES + json.length;
    }
    try {
      const result = this.#run(job);
      // A small buffer would take its whole pool along.
      const file = 'content' in result.file ? { content: new Uint8Array(result.file.content) } : result.file;
      return this.#lacking() ?? { ...result, file };
    } catch (error) {
      const lacking = this.#lacking();
      if (lacking === undefined) throw error;
      return lacking;
    } finally {
      if (line === undefined) for (const [key] of answers) this.#known(key).delete(nodeId);
    }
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

  #run(job: RemoteJob): RunResult {
    const { hash, isDraft, isPlain } = job;
    if (isPlain) return runPlain(this, this.values, job.nodeId, hash);
    const read = (): Uint8Array => this.fileContent(hash) ?? Buffer.alloc(0);
    const parse = this.#parsers.get(hash) ?? parserOf(read, isDraft);
    this.#parsers.set(hash, parse);
    return toEnd(runTemplate(parse, this, this.values, job));
  }

  #lacking(): RemoteResult | undefined {
    return this.#lacks && { lacks: this.#lacks };
  }

  #known(key: string): Map<string, string> {
    const known = this.#answers.get(key) ?? new Map<string, string>();
    this.#answers.set(key, known);
    return known;
  }

  #ask(topic: Topic, subject: string, ...details: readonly string[]): unknown {
    const known = this.#known(keyOf(topic, details));
    if (!known.has(subject)) {
      // A loop will need the same of the neighbors.
      const place = subject === this.job.nodeId ? undefined : this.#places.get(subject);
      const first = Math.floor((place ?? 0) / NODES_PER_INQUIRY) * NODES_PER_INQUIRY;
      const others = place === undefined ? [] : this.#listed.slice(first, first + NODES_PER_INQUIRY);
      const subjects = [subject, ...others.filter((name) => !known.has(name))];
      let last = '';
      // Equal answers share their memory.
      for (const [at, text] of this.#inquire([topic, details, subjects]).entries()) {
        this.sizeBytes += ANSWER_BYTES + (text === last ? 0 : text.length);
        known.set(subjects[at] ?? '', text === last ? last : (last = text));
      }
    }
    return (JSON.parse(known.get(subject) ?? '') as unknown) ?? undefined;
  }

  #inquire(inquiry: Inquiry): readonly string[] {
    const answers = this.job.line && exchange(this.job.line, inquiry);
    if (answers === undefined) this.#lacks ??= inquiry;
    else if (answers.length > 0) return answers;
    throw new UnreadableContent('no answer', { cause: new Error('the journal has not answered') });
  }
}

function exchange({ port, isAnswered }: NonNullable<RemoteJob['line']>, inquiry: Inquiry): readonly string[] {
  Atomics.store(isAnswered, 0, 0);
  port.postMessage(inquiry);
  // The notification for the previous answer can come late.
  while (Atomics.load(isAnswered, 0) === 0) Atomics.wait(isAnswered, 0, 0);
  return receiveMessageOnPort(port)?.message as readonly string[];
}

/** By version. A site grows only while it renders. The last two always stay. */
const sites = new LRUCache<number, RemoteSite>({
  max: VERSIONS.countMax,
  maxSize: VERSIONS.bytesMax,
  sizeCalculation: ({ sizeBytes }) => Math.min(1 + sizeBytes, VERSIONS.bytesMax / 2),
});

export function renderRemotely(job: RemoteJob): RemoteResult {
  const site = sites.get(job.version) ?? new RemoteSite(job);
  const result = site.render(job);
  sites.set(job.version, site);
  return result;
}
