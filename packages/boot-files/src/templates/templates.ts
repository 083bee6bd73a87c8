/** Renders the templates of nodes. Nodes share a result if the template has read the same values of each. */
import { fileOfNode, VARIABLES_FOLDER } from '@pact-journal/journal-state';
import type { ComputeNodeId, FileResult, InventoryQueries } from '@pact-journal/journal-state';
import type { Template } from 'liquidjs';
import { fileSpecOf, type Item } from '../system-file.ts';
import { Rendering, STEPS_PER_NODE } from './engine.ts';
import { parseLiquid, problemOf } from './syntax.ts';
import { Roster, Values, type TemplateJournal } from './values.ts';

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

const CACHE_BYTES_MAX = 128 * 1024 * 1024;
/** About the memory of a branch. */
const BRANCH_BYTES = 400;

const shared = new WeakSet<Uint8Array>();

/** Returns true if other nodes can get this same content from a template. */
export const isSharedOutput = (content: Uint8Array): boolean => shared.has(content);

const newest = new WeakMap<TemplateJournal, { readonly revision: string; readonly templates: Templates }>();

/** Returns the templates for the present state of a journal. Do not keep them while the journal changes. */
export function templatesOf(journal: TemplateJournal): Templates {
  const inventory = journal.changes?.inventory;
  const revision = inventory?.revision ?? '';
  let known = newest.get(journal);
  if (known?.revision !== revision) {
    known = { revision, templates: new Templates(journal, inventory) };
    newest.set(journal, known);
  }
  return known.templates;
}

export class Templates {
  readonly #journal: TemplateJournal;
  readonly #site: { readonly inventory: InventoryQueries; readonly values: Values } | undefined;
  readonly #parsed = new Map<string, Template[] | string>();
  readonly #trees = new Map<string, Branch>();
  readonly #steps = new Map<string, number>();
  #sizeBytes = 0;

  constructor(journal: TemplateJournal, inventory: InventoryQueries | undefined) {
    this.#journal = journal;
    this.#site = inventory && { inventory, values: new Values(journal, inventory) };
  }

  /** Returns the steps of all runs of a template so far. */
  stepsOf({ value }: Item): number {
    return this.#steps.get(value ?? '') ?? 0;
  }

  /** Returns a file as a node gets it. `item`: the item for this path in the node's configuration. */
  file(nodeId: ComputeNodeId, path: string, item: Item): FileResult {
    const journal = this.#journal;
    const hash = item.value ?? '';
    if (
      fileSpecOf(item).syntax !== 'liquid' ||
      this.#site === undefined ||
      journal.contentAccess(hash) === undefined
    )
      return fileOfNode(journal, nodeId, item);
    const parsed = this.#parsed.get(hash) ?? parseLiquid(journal.fileContent(hash) ?? Buffer.alloc(0));
    this.#parsed.set(hash, parsed);
    if (typeof parsed === 'string') return { problem: parsed };

    const isGlobal = this.#site.inventory.isGlobalFile(nodeId, path);
    const key = `${String(isGlobal)} ${hash}`;
    let branch = this.#trees.get(key);
    while (branch?.question !== undefined) branch = branch.answers.get(branch.question(nodeId));
    if (branch?.result !== undefined) return branch.result;

    const run = new Run(journal, this.#site.values, nodeId, {
      isGlobal,
      isSecret: journal.contentAccess(hash) === 'secret',
    });
    const result = run.render(parsed);
    this.#steps.set(hash, this.stepsOf(item) + run.rendering.steps);
    if (!run.isPersonal) this.#remember(key, nodeId, [...run.questions.values()], result);
    return result;
  }

  #remember(key: string, nodeId: ComputeNodeId, questions: readonly Question[], result: FileResult): void {
    if (this.#sizeBytes > CACHE_BYTES_MAX) {
      this.#trees.clear();
      this.#sizeBytes = 0;
    }
    let branch = branchIn(this.#trees, key);
    for (const question of questions) {
      branch.question = question;
      branch = branchIn(branch.answers, question(nodeId));
    }
    branch.result = result;
    if ('content' in result) shared.add(result.content);
    this.#sizeBytes +=
      ('content' in result ? result.content.length : 0) + (questions.length + 1) * BRANCH_BYTES;
  }
}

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

  render(parsed: Template[]): FileResult {
    try {
      return { content: this.rendering.run(parsed) };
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
      : this.#values.roster(vcluster);
    this.rendering.stepsMax += STEPS_PER_NODE * this.#roster.nodes.length;
    return this.#roster;
  }

  /** A proxy, because the result also depends on the variables that the node lacks. */
  #variables(): object {
    const [journal, values] = [this.#journal, this.#values];
    const itemOf = (name: string | symbol): Item | undefined =>
      typeof name === 'symbol'
        ? undefined
        : this.#ask(`variables.${name}`, (Node) => {
            const item = journal.effectiveItem({ Node }, 'files', VARIABLES_FOLDER + name);
            return item && { value: item.value, ...(item.spec && { spec: item.spec }) };
          });
    return new Proxy(
      {},
      {
        get: (_, name) => values.variable(String(name), itemOf(name), this.#rights.isSecret),
        ownKeys: () => this.#ask('variables', (id) => values.variableNames(id)),
        getOwnPropertyDescriptor: (_, name) => itemOf(name) && { enumerable: true, configurable: true },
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
