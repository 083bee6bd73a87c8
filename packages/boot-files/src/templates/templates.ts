/** Renders the templates of nodes. Nodes share a result if the template has read the same values of each. */
import { fileOfNode, VARIABLES_FOLDER, toEnd, type Steps } from '@pact-journal/journal-state';
import type { ComputeNodeId, FileResult } from '@pact-journal/journal-state';
import type { Template } from 'liquidjs';
import { LARGE_BYTES_MIN, share } from '../joined.ts';
import { fileSpecOf, type Item } from '../system-file.ts';
import { Rendering, STEPS_PER_NODE } from './engine.ts';
import { endsWithin } from '@pact-journal/utilities';
import { parserOf, problemOf } from './syntax.ts';
import { Roster, Values, type TemplateInventory, type TemplateJournal } from './values.ts';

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
  /** True if its last run was short. Then the next one does not wait for other templates. */
  isQuick: boolean;
}

/** A Liquid template for one node. */
interface Job extends Rights {
  readonly source: Source;
  readonly nodeId: ComputeNodeId;
  readonly hash: string;
  /** Identifies the tree of results. */
  readonly key: string;
  readonly values: Values;
}

const QUICK_STEPS_MAX = 500;
/** Prepared results are kept for at least this many nodes, and for more while they are small. */
const PREPARED_NODES = 8;
const PREPARED_BYTES = 4 * 1024 * 1024;
const CACHE_BYTES_MAX = 128 * 1024 * 1024;
/** About the memory of a branch. */
const BRANCH_BYTES = 400;

/** For each result that other nodes can get too: the paths of the node's variables that the template has read. */
const variablesRead = new WeakMap<FileResult, readonly string[]>();

/** Finds every placeholder of a plain template that has another value on each node. */
const PERSONAL = /\{\{\s*node\./u;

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
  readonly #sources = new Map<string, Source>();
  /** The last results of `preparation`, because the trees lack those that are for one node. */
  readonly #prepared = new Map<ComputeNodeId, Map<string, FileResult>>();
  #preparedBytes = 0;
  readonly #trees = new Map<string, Branch>();
  readonly #steps = new Map<string, number>();
  /** Contents that the journal lacked when a template needed them. */
  readonly #missing = new Set<string>();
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

  /** Returns a file as a node gets it. `item`: the item for this path in the node's configuration. */
  file(nodeId: ComputeNodeId, path: string, item: Item): FileResult {
    const job = this.#jobOf(nodeId, path, item);
    if (job === undefined) return this.#plainFile(nodeId, item);
    return this.#known(job) ?? toEnd(this.#render(job));
  }

  /** Returns true if the file is equal for all nodes whose configuration differs only in their networks and these own files. */
  isCommon(nodeId: ComputeNodeId, path: string, item: Item, ownPaths: ReadonlySet<string>): boolean {
    if (fileSpecOf(item).template !== true) return true;
    return variablesRead.get(this.file(nodeId, path, item))?.every((read) => !ownPaths.has(read)) === true;
  }

  /** Returns a file that is not a Liquid template. */
  #plainFile(nodeId: ComputeNodeId, item: Item): FileResult {
    const journal = this.#journal;
    const { template, syntax } = fileSpecOf(item);
    if (this.#site === undefined || syntax === 'liquid') return fileOfNode(journal, nodeId, item);
    const key = `${template === true ? 'plain' : 'content'} ${String(item.value)}`;
    const known = this.#known({ key, nodeId });
    if (known !== undefined) return known;
    const { values } = this.#site;
    const questions = new Map<string, Question>();
    let source: Uint8Array | undefined;
    const watched: TemplateJournal = {
      assignment: (id) => {
        questions.set('vcluster', (other) => JSON.stringify([journal.assignment(other)]));
        return journal.assignment(id);
      },
      effectiveItem: (scope, kind, path) => {
        questions.set(path, (Node) =>
          JSON.stringify([declared(journal.effectiveItem({ Node }, kind, path))]),
        );
        const variable = journal.effectiveItem(scope, kind, path);
        if (variable !== undefined) values.accessOf(variable);
        return variable;
      },
      fileContent: (hash) =>
        hash === item.value ? (source ??= journal.fileContent(hash)) : journal.fileContent(hash),
      effectiveConfig: (scope) => journal.effectiveConfig(scope),
      contentAccess: (hash) => journal.contentAccess(hash),
    };
    const result = fileOfNode(watched, nodeId, item);
    const isWorthKeeping =
      source !== undefined &&
      (template === true ? !PERSONAL.test(Buffer.from(source).toString()) : source.length >= LARGE_BYTES_MIN);
    if (isWorthKeeping) this.#remember(key, nodeId, questions, result);
    return result;
  }

  /** Returns the work after which `file` returns at once, or undefined if it is done. */
  preparation(nodeId: ComputeNodeId, path: string, item: Item): Steps<unknown> | undefined {
    const job = this.#jobOf(nodeId, path, item);
    if (job === undefined || this.#known(job) !== undefined) return undefined;
    const steps = this.#prepare(job);
    return job.source.isQuick && endsWithin(steps) ? undefined : steps;
  }

  #jobOf(nodeId: ComputeNodeId, path: string, item: Item): Job | undefined {
    const hash = item.value ?? '';
    const access = this.#journal.contentAccess(hash);
    if (fileSpecOf(item).syntax !== 'liquid' || this.#site === undefined || access === undefined)
      return undefined;
    let source = this.#sources.get(hash);
    if (source === undefined) {
      const read = (): Uint8Array => this.#journal.fileContent(hash) ?? Buffer.alloc(0);
      source = {
        parse: parserOf(read, this.#journal.isDraft === true),
        isQuick: false,
        listsNodes: /(?<![.\w])(?:nodes|groups)\b/u.test(Buffer.from(read()).toString()),
      };
      this.#sources.set(hash, source);
    }
    const { inventory, values } = this.#site;
    const isGlobal = inventory.isGlobalFile(nodeId, path);
    return {
      source,
      nodeId,
      hash,
      values,
      isGlobal,
      isSecret: access === 'secret',
      key: `${String(isGlobal)} ${hash}`,
    };
  }

  #known({ key, nodeId }: Pick<Job, 'key' | 'nodeId'>): FileResult | undefined {
    let branch = this.#trees.get(key);
    while (branch?.question !== undefined) branch = branch.answers.get(branch.question(nodeId));
    return branch?.result ?? this.#prepared.get(nodeId)?.get(key);
  }

  *#prepare(job: Job): Steps<void> {
    const vcluster = this.#journal.assignment(job.nodeId);
    if (job.source.listsNodes && (job.isGlobal || vcluster !== undefined))
      yield* job.values.roster(job.isGlobal ? undefined : vcluster);
    const result = yield* this.#render(job);
    if (this.#known(job) !== undefined) return;
    const own = this.#prepared.get(job.nodeId) ?? new Map<string, FileResult>();
    this.#prepared.delete(job.nodeId);
    this.#prepared.set(job.nodeId, own.set(job.key, result));
    this.#preparedBytes += sizeOf(result);
    for (const [oldest, results] of this.#prepared) {
      if (this.#prepared.size <= PREPARED_NODES || this.#preparedBytes <= PREPARED_BYTES) break;
      this.#prepared.delete(oldest);
      for (const each of results.values()) this.#preparedBytes -= sizeOf(each);
    }
  }

  *#render(job: Job): Steps<FileResult> {
    const { hash, key, nodeId, source, values } = job;
    const parsed = yield* source.parse();
    if (typeof parsed === 'string') return { problem: parsed };
    const run = new Run(this.#journal, values, nodeId, job);
    const result = yield* run.render(parsed);
    source.isQuick = run.rendering.steps <= QUICK_STEPS_MAX && !source.listsNodes;
    this.#steps.set(hash, (this.#steps.get(hash) ?? 0) + run.rendering.steps);
    if (!run.isPersonal) this.#remember(key, nodeId, run.questions, result);
    return result;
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
  Buffer.poolSize + ('content' in result ? result.content.length : 0);

/** Drops the entry that has set an item, because it does not affect a template. */
const declared = (item: Item | undefined): Item | undefined =>
  item && { value: item.value, ...(item.spec && { spec: item.spec }) };

function branchIn(branches: Map<string, Branch>, key: string): Branch {
  const branch = branches.get(key) ?? { answers: new Map<string, Branch>() };
  branches.set(key, branch);
  return branch;
}

interface Rights {
  /** The template sees all nodes, not only those in the virtual cluster of its node. */
  readonly isGlobal: boolean;
  readonly isSecret: boolean;
}

/** Renders a template for one node, and records which values of this node it reads. */
class Run {
  readonly questions = new Map<string, Question>();
  /** True if the template has read a value that no other node has. */
  isPersonal = false;
  readonly rendering: Rendering;
  readonly #journal: TemplateJournal;
  readonly #values: Values;
  readonly #nodeId: ComputeNodeId;
  readonly #rights: Rights;
  #roster: Roster | undefined;

  constructor(journal: TemplateJournal, values: Values, nodeId: ComputeNodeId, rights: Rights) {
    this.#journal = journal;
    this.#values = values;
    this.#nodeId = nodeId;
    this.#rights = rights;
    const own = values.node(nodeId);
    const variables = this.#variables();
    const node = lazy({
      name: () => this.#personal(nodeId),
      address: () => this.#personal(own.address),
      interfaces: () => this.#personal(own.interfaces),
      groups: () => this.#ask('groups', (id) => values.groups(id)),
      vcluster: () => this.#vcluster(),
      variables: () => variables,
    });
    this.rendering = new Rendering(
      lazy({
        node: () => node,
        vcluster: () => ({ name: this.#vcluster() }),
        variables: () => variables,
        nodes: () => this.#visible().nodes,
        groups: () => this.#visible().groups,
      }),
    );
  }

  *render(parsed: Template[]): Steps<FileResult> {
    try {
      return { content: yield* this.rendering.run(parsed) };
    } catch (error) {
      const { lacking } = this.rendering;
      return { problem: problemOf(error, typeof lacking === 'string' ? lacking : undefined) };
    }
  }

  #personal<Value>(value: Value): Value {
    this.isPersonal = true;
    return value;
  }

  #ask<Value>(name: string, read: (nodeId: ComputeNodeId) => Value): Value {
    if (!this.questions.has(name)) this.questions.set(name, (nodeId) => JSON.stringify([read(nodeId)]));
    return read(this.#nodeId);
  }

  #vcluster(): string | undefined {
    const journal = this.#journal;
    return this.#ask('vcluster', (id) => journal.assignment(id));
  }

  #visible(): Roster {
    if (this.#roster !== undefined) return this.#roster;
    const vcluster = this.#rights.isGlobal ? undefined : this.#vcluster();
    const isAlone = !this.#rights.isGlobal && vcluster === undefined;
    this.#roster = isAlone
      ? this.#personal(new Roster([this.#values.node(this.#nodeId)]))
      : toEnd(this.#values.roster(vcluster));
    this.rendering.stepsMax += STEPS_PER_NODE * this.#roster.nodes.length;
    return this.#roster;
  }

  /** A proxy, because the result also depends on the variables that the node lacks. */
  #variables(): object {
    const [journal, values] = [this.#journal, this.#values];
    const itemOf = (name: string | symbol): Item | undefined =>
      typeof name === 'symbol'
        ? undefined
        : this.#ask(VARIABLES_FOLDER + name, (Node) =>
            declared(journal.effectiveItem({ Node }, 'files', VARIABLES_FOLDER + name)),
          );
    // A loop over all nodes reads the same variable each time.
    const read = new Map<string | symbol, unknown>();
    return new Proxy(
      {},
      {
        get: (_, name) => {
          if (!read.has(name))
            read.set(name, values.variable(String(name), itemOf(name), this.#rights.isSecret));
          return read.get(name);
        },
        ownKeys: () => this.#ask('variables', (id) => values.variableNames(id)),
        getOwnPropertyDescriptor: (_, name) =>
          (read.get(name) ?? itemOf(name)) === undefined
            ? undefined
            : { enumerable: true, configurable: true },
      },
    );
  }
}

/** Returns an object that computes each field when a template reads it. */
function lazy(fields: Readonly<Record<string, () => unknown>>): object {
  const object = {};
  for (const [name, get] of Object.entries(fields))
    Object.defineProperty(object, name, { get, enumerable: true });
  return object;
}
