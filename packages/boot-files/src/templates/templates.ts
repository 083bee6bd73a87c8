/** Renders the templates of nodes. Nodes share a result if the template has read the same values of each. */
import { fileOfNode, type ComputeNodeId, type FileResult } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER, toEnd, type Steps } from '@pact-journal/journal-state/internal/config';
import type { Template } from 'liquidjs';
import { LRUCache } from 'lru-cache';
import { LARGE_BYTES_MIN, share } from '../joined.ts';
import { fileSpecOf, type Item } from '../system-file.ts';
import { habitsOf } from './habits.ts';
import { RemoteRuns, type RemoteRenderer } from './remote.ts';
import { runPlain, runTemplate, valueNamed, type RunResult, type RunTarget } from './run.ts';
import { endsWithin } from '@pact-journal/utilities/internal/timing';
import { parserOf } from './syntax.ts';
import { Values, type TemplateInventory, type TemplateJournal } from './values.ts';

/** Returns a text that is equal for two nodes if a value is. */
type Question = (nodeId: ComputeNodeId) => string;

/**
 * A template is deterministic, so the values that it has read decide which one it reads next. Its runs form a tree, with the
 * results as leaves.
 */
interface Branch {
  question?: Question;
  readonly answers: Map<string, Branch>;
  result?: FileResult;
}

interface Source {
  readonly parse: () => Steps<Template[] | string>;
  /** False if the template probably reads no other nodes. This only decides whether they are listed in steps. */
  readonly listsNodes: boolean;
  /** False if the template cannot reach other nodes, not even by a computed name. */
  readonly mayReadNodes: boolean;
  readonly isSmall: boolean;
  lastSteps?: number;
}

/** The rendering of a template in another thread. */
export interface RemoteRun {
  /** False if other nodes should wait for it, because it is large or they can share its result. */
  readonly isLight: boolean;
  /** Gives up when `isCurrent` returns false. */
  readonly start: (renderer: RemoteRenderer, isCurrent: () => boolean) => Promise<void>;
}

/** A template for one node. */
interface Job extends RunTarget {
  readonly source: Source;
  readonly hash: string;
  /** It has placeholders, and is not Liquid. */
  readonly isPlain: boolean;
  /** Identifies the tree of results. */
  readonly key: string;
  readonly values: Values;
}

/** After such a short run, the next one does not wait for other templates. */
const QUICK_STEPS_MAX = 500;
/** Filling in the placeholders of a shorter text takes less time than a message to another thread. */
const SMALL_LENGTH_MAX = 4_096;
/** Prepared results are kept for at least this many nodes, and for more while they are small. */
const PREPARED_NODES = 8;
const PREPARED_BYTES = 16 * 1024 * 1024;
const CACHE_BYTES_MAX = 128 * 1024 * 1024;
/** About the memory of a branch. */
const BRANCH_BYTES = 400;

/** For each result that other nodes can get too: the paths of the node's variables that the template has read. */
const variablesRead = new WeakMap<FileResult, readonly string[]>();

let stepsHere = 0;
/** Returns the steps of all templates that this thread has rendered. */
export const renderedSteps = (): number => stepsHere;

let lastVersion = 0;
const newest = new WeakMap<TemplateJournal, { readonly revision: string; readonly templates: Templates }>();

/** Returns the templates for the present state of a journal. Do not keep them while the journal changes. */
export function templatesOf(journal: TemplateJournal): Templates {
  const inventory = journal.inventory;
  const revision = inventory?.templateRevision ?? '';
  let known = newest.get(journal);
  if (known?.revision !== revision || known.templates.hasMissedContent) {
    known = { revision, templates: new Templates(journal, inventory) };
    newest.set(journal, known);
  }
  return known.templates;
}

export class Templates {
  readonly #journal: TemplateJournal;
  readonly #site: { readonly inventory: TemplateInventory; readonly values: Values } | undefined;
  readonly #version = (lastVersion += 1);
  readonly #sources = new Map<string, Source>();
  /** The last results of `preparation`, because the trees lack those that are for one node. */
  readonly #prepared = new LRUCache<ComputeNodeId, Map<string, FileResult>>({ maxSize: PREPARED_BYTES });
  readonly #trees = new Map<string, Branch>();
  readonly #steps = new Map<string, number>();
  /** Contents that the journal lacked when a template needed them. */
  readonly #missing = new Set<string>();
  #remote: RemoteRuns | undefined;
  #sizeBytes = 0;

  constructor(journal: TemplateJournal, inventory: TemplateInventory | undefined) {
    this.#journal = journal;
    this.#site = inventory && { inventory, values: new Values(journal, inventory, this.#missing) };
  }

  /** True if the journal now has a content that a template has missed. */
  get hasMissedContent(): boolean {
    for (const hash of this.#missing) if (this.#journal.contentAccess(hash) !== undefined) return true;
    return false;
  }

  /** Returns the steps of all runs of a template so far. */
  stepsOf({ value }: Item): number {
    return this.#steps.get(value ?? '') ?? 0;
  }

  /** Returns undefined before the first run of a template. */
  lastStepsOf({ value }: Item): number | undefined {
    return this.#sources.get(value ?? '')?.lastSteps;
  }

  /** Returns a text that changes with whatever a file depends on, besides its item, and the variables and interfaces of its node. */
  revisionOf(item: Item): string {
    const hash = item.value ?? '';
    const access = this.#journal.contentAccess(hash);
    const readsNodes =
      access !== undefined && fileSpecOf(item).syntax === 'liquid' && this.#sourceOf(hash).mayReadNodes;
    return `${String(access)} ${String(readsNodes && this.#version)}`;
  }

  /** Returns a file as a node gets it. `item`: the item for this path in the node's configuration. */
  file(nodeId: ComputeNodeId, path: string, item: Item): FileResult {
    const job = this.#jobOf(nodeId, path, item);
    if (job === undefined) return this.#unrenderedFile(nodeId, item);
    return this.#known(job) ?? toEnd(this.#render(job));
  }

  /** Returns true if the file is equal for all nodes whose configuration differs only in their networks and these own files. */
  isCommon(nodeId: ComputeNodeId, path: string, item: Item, ownPaths: ReadonlySet<string>): boolean {
    if (fileSpecOf(item).template !== true) return true;
    return variablesRead.get(this.file(nodeId, path, item))?.every((read) => !ownPaths.has(read)) === true;
  }

  /** Returns a file that needs no run of a template. */
  #unrenderedFile(nodeId: ComputeNodeId, item: Item): FileResult {
    const { template, syntax } = fileSpecOf(item);
    if (this.#site === undefined || template === true || syntax === 'liquid')
      return fileOfNode(this.#journal, nodeId, item);
    const key = `content ${String(item.value)}`;
    const known = this.#known({ key, nodeId });
    if (known !== undefined) return known;
    const file = fileOfNode(this.#journal, nodeId, item);
    if ('content' in file && file.content.length >= LARGE_BYTES_MIN)
      this.#remember(key, nodeId, new Map(), file);
    return file;
  }

  /** Returns the work after which `file` returns at once, or undefined if it is done. */
  preparation(nodeId: ComputeNodeId, path: string, item: Item): Steps<unknown> | undefined {
    const job = this.#jobOf(nodeId, path, item);
    if (job === undefined || job.isPlain || this.#known(job) !== undefined) return undefined;
    const steps = this.#prepare(job);
    const { lastSteps = Infinity, listsNodes } = job.source;
    return lastSteps <= QUICK_STEPS_MAX && !listsNodes && endsWithin(steps) ? undefined : steps;
  }

  /** Like `preparation`, but for another thread. */
  remoteRun(nodeId: ComputeNodeId, path: string, item: Item): RemoteRun | undefined {
    const [job, site, journal] = [this.#jobOf(nodeId, path, item), this.#site, this.#journal];
    if (site === undefined || job === undefined) return undefined;
    const { hash, isGlobal, isPlain, isSecret, source } = job;
    if ((isPlain && source.isSmall) || this.#known(job) !== undefined) return undefined;
    const isDraft = journal.isDraft === true;
    const target = { nodeId, hash, isDraft, isGlobal, isPlain, isSecret, version: this.#version };
    const remote = (this.#remote ??= new RemoteRuns(
      {
        assignment: (id) => journal.assignment(id),
        effectiveItem: (scope, kind, key) => journal.effectiveItem(scope, kind, key),
        fileContent: (value) => journal.fileContent(value),
        contentAccess: (value) => site.values.accessOf({ value }),
      },
      site.inventory,
    ));
    const start: RemoteRun['start'] = async (renderer, isCurrent) => {
      const result = await remote.run(renderer, target, isCurrent);
      if (result !== undefined) this.#keep(job, this.#learn(job, result));
    };
    return { isLight: habitsOf(hash).isLight, start };
  }

  #jobOf(nodeId: ComputeNodeId, path: string, item: Item): Job | undefined {
    const { syntax, template } = fileSpecOf(item);
    const isPlain = syntax !== 'liquid';
    if (this.#site === undefined || (isPlain && template !== true)) return undefined;
    const hash = item.value ?? '';
    const access = this.#journal.contentAccess(hash);
    if (access === undefined) return undefined;
    const { inventory, values } = this.#site;
    const isGlobal = !isPlain && inventory.isGlobalFile(nodeId, path);
    const key = `${isPlain ? 'plain' : String(isGlobal)} ${hash}`;
    return {
      source: this.#sourceOf(hash),
      nodeId,
      hash,
      values,
      isPlain,
      isGlobal,
      isSecret: access === 'secret',
      key,
    };
  }

  #sourceOf(hash: string): Source {
    const known = this.#sources.get(hash);
    if (known !== undefined) return known;
    const read = (): Uint8Array => this.#journal.fileContent(hash) ?? Buffer.alloc(0);
    const text = Buffer.from(read()).toString();
    const source = {
      parse: parserOf(read, this.#journal.isDraft === true),
      isSmall: text.length < SMALL_LENGTH_MAX,
      mayReadNodes: /nodes|groups|self|_exp|\[/u.test(text),
      listsNodes: /(?<![.\w])(?:nodes|groups)\b/u.test(text),
    };
    this.#sources.set(hash, source);
    return source;
  }

  #known({ key, nodeId }: Pick<Job, 'key' | 'nodeId'>): FileResult | undefined {
    let branch = this.#trees.get(key);
    while (branch?.question !== undefined) branch = branch.answers.get(branch.question(nodeId));
    return branch?.result ?? this.#prepared.peek(nodeId)?.get(key);
  }

  *#prepare(job: Job): Steps<void> {
    const vcluster = this.#journal.assignment(job.nodeId);
    if (job.source.listsNodes && (job.isGlobal || vcluster !== undefined))
      yield* job.values.roster(job.isGlobal ? undefined : vcluster);
    this.#keep(job, yield* this.#render(job));
  }

  #keep(job: Job, result: FileResult): void {
    if (this.#known(job) !== undefined) return;
    const own = this.#prepared.get(job.nodeId) ?? new Map<string, FileResult>();
    const size = (this.#prepared.info(job.nodeId)?.size ?? 0) + sizeOf(result);
    this.#prepared.set(job.nodeId, own.set(job.key, result), {
      size: Math.min(size, PREPARED_BYTES / PREPARED_NODES),
    });
  }

  *#render(job: Job): Steps<FileResult> {
    const { hash, isPlain, nodeId, source, values } = job;
    const result = isPlain
      ? runPlain(this.#journal, values, nodeId, hash)
      : yield* runTemplate(source.parse, this.#journal, values, job);
    stepsHere += result.steps;
    return this.#learn(job, result);
  }

  #learn({ hash, isPlain, key, nodeId, source, values }: Job, { file, steps, read }: RunResult): FileResult {
    source.lastSteps = steps;
    if (!isPlain) this.#steps.set(hash, (this.#steps.get(hash) ?? 0) + steps);
    const questions = read?.map((name): [string, Question] => [
      name,
      (other) => JSON.stringify([valueNamed(name, other, this.#journal, values)]),
    ]);
    if (questions !== undefined) this.#remember(key, nodeId, new Map(questions), file);
    return file;
  }

  #remember(
    key: string,
    nodeId: ComputeNodeId,
    questions: ReadonlyMap<string, Question>,
    result: FileResult,
  ): void {
    if (this.#sizeBytes > CACHE_BYTES_MAX) {
      this.#trees.clear();
      this.#sizeBytes = 0;
    }
    let branch = branchIn(this.#trees, key);
    for (const question of questions.values()) {
      branch.question = question;
      branch = branchIn(branch.answers, question(nodeId));
    }
    branch.result = result;
    variablesRead.set(
      result,
      [...questions.keys()].filter((name) => name.startsWith(VARIABLES_FOLDER)),
    );
    if ('content' in result) share(result.content);
    this.#sizeBytes +=
      ('content' in result ? result.content.length : 0) + (questions.size + 1) * BRANCH_BYTES;
  }
}

/** A small buffer keeps the pool that it comes from. */
const sizeOf = (result: FileResult): number =>
  BRANCH_BYTES + ('content' in result ? result.content.buffer.byteLength : 0);

function branchIn(branches: Map<string, Branch>, key: string): Branch {
  const branch = branches.get(key) ?? { answers: new Map<string, Branch>() };
  branches.set(key, branch);
  return branch;
}
