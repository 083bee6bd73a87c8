/** One run of a template for one node. */
import {
  fileOfNode,
  type ComputeNodeId,
  type EffectiveConfig,
  type EffectiveItem,
  type FileResult,
} from '@pact-journal/journal-state';
import { toEnd, VARIABLES_FOLDER, type Steps } from '@pact-journal/journal-state/internal/config';
import type { Template } from 'liquidjs';
import type { Item } from '../system-file.ts';
import { fail, LazyDict, type Dict } from './ansible/data.ts';
import {
  completeGroups,
  GROUP_ORDER,
  hostGroups,
  hostVariables,
  inventoryVariables,
  outsideOfScope,
  unknownHost,
  type AnsibleHost,
} from './ansible/hosts.ts';
import { AnsibleRendering, isAnsible } from './ansible/rendering.ts';
import { Rendering, STEPS_PER_NODE } from './engine.ts';
import { problemOf } from './syntax.ts';
import { Roster, type ValueJournal, type Values } from './values.ts';

export interface RunTarget {
  readonly nodeId: ComputeNodeId;
  /** The template sees all nodes, not only those in the virtual cluster of its node. */
  readonly isGlobal: boolean;
  readonly isSecret: boolean;
  /** Replaces the usual limit. A run that needs more has infinite `steps`. */
  readonly stepsMax?: number;
}

export interface RunResult {
  readonly file: FileResult;
  readonly steps: number;
  /** The names of the node's values that the template has read, for `valueNamed`. Undefined if no other node shares the file. */
  readonly read: readonly string[] | undefined;
}

/** Drops the entry that has set an item, because it does not affect a template. */
export const declared = (item: Item | undefined): Item | undefined =>
  item && { value: item.value, ...(item.spec && { spec: item.spec }) };

export function valueNamed(
  name: string,
  Node: ComputeNodeId,
  journal: ValueJournal,
  values: Values,
): unknown {
  if (name === 'groups') return values.groups(Node);
  if (name === 'vcluster') return journal.assignment(Node);
  if (name === 'variables') return values.variableNames(Node);
  return declared(journal.effectiveItem({ Node }, 'files', name));
}

export function* runTemplate(
  parse: () => Steps<Template[] | string>,
  journal: ValueJournal,
  values: Values,
  target: RunTarget,
): Steps<RunResult> {
  const parsed = yield* parse();
  if (typeof parsed === 'string') return { file: { problem: parsed }, steps: 0, read: undefined };
  const run = new Run(journal, values, target, isAnsible(parsed));
  const { rendering } = run;
  rendering.stepsMax = target.stepsMax ?? rendering.stepsMax;
  const file = yield* run.render(parsed);
  const steps = target.stepsMax !== undefined && rendering.isExhausted ? Infinity : rendering.steps;
  return { file, steps, read: run.isPersonal ? undefined : [...run.read] };
}

/** Finds every placeholder of a plain template that has another value on each node. */
const PERSONAL = /\{\{\s*node\./u;
/** Filling in so many bytes takes about as long as a step of Liquid. */
const BYTES_PER_STEP = 1_024;

/** Fills in the placeholders of a template that is not Liquid. */
export function runPlain(
  journal: ValueJournal,
  values: Values,
  nodeId: ComputeNodeId,
  hash: string,
): RunResult {
  const read = new Set<string>();
  const source = journal.fileContent(hash);
  const watched: Parameters<typeof fileOfNode>[0] = {
    assignment: () => {
      read.add('vcluster');
      return journal.assignment(nodeId);
    },
    effectiveItem: (_, __, path) => {
      read.add(path);
      const variable = journal.effectiveItem({ Node: nodeId }, 'files', path);
      if (variable !== undefined) values.accessOf(variable);
      return variable as EffectiveItem | undefined;
    },
    effectiveConfig: () => ({ network: values.network(nodeId) }) as EffectiveConfig,
    fileContent: (value) => (value === hash ? source : journal.fileContent(value)),
    contentAccess: (value) => journal.contentAccess(value),
  };
  const file = fileOfNode(watched, nodeId, { value: hash, spec: { template: true } });
  const isShared = source !== undefined && !PERSONAL.test(Buffer.from(source).toString());
  const steps = Math.floor((source?.length ?? 0) / BYTES_PER_STEP);
  return { file, steps, read: isShared ? [...read] : undefined };
}

/** Renders a template for one node, and records which values of this node it reads. */
class Run {
  readonly read = new Set<string>();
  /** True if the template has read a value that no other node has. */
  isPersonal = false;
  readonly rendering: Rendering;
  readonly #journal: ValueJournal;
  readonly #values: Values;
  readonly #nodeId: ComputeNodeId;
  readonly #rights: RunTarget;
  #roster: Roster | undefined;

  constructor(journal: ValueJournal, values: Values, rights: RunTarget, isFromAnsible: boolean) {
    const { nodeId } = rights;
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
      groups: () => this.#ask('groups'),
      vcluster: () => this.#vcluster(),
      variables: () => variables,
    });
    this.rendering = isFromAnsible
      ? this.#ansibleRendering(node as AnsibleHost)
      : new Rendering(
          lazy({
            node: () => node,
            vcluster: () => ({ name: this.#vcluster() }),
            variables: () => variables,
            nodes: () => this.#visible().nodes,
            groups: () => this.#visible().groups,
          }),
        );
  }

  #ansibleRendering(node: AnsibleHost): Rendering {
    const values = this.#values;
    const read = new Map<string, unknown>();
    const declared = (name: string): unknown => {
      if (!read.has(name))
        read.set(
          name,
          values.variable(
            name,
            this.#ask(VARIABLES_FOLDER + name) as Item | undefined,
            this.#rights.isSecret,
            true,
          ),
        );
      return read.get(name);
    };
    const variables = hostVariables(node, declared);
    let groups: Dict | undefined;
    let hosts: ReadonlyMap<string, AnsibleHost> | undefined;
    const allGroups = (): Dict => (groups ??= hostGroups(this.#visible().nodes, declared(GROUP_ORDER)));
    const allHosts = (): readonly AnsibleHost[] => toEnd(values.roster(undefined)).nodes;
    const seesAll = (): boolean => this.#visible().nodes.length >= allHosts().length;
    const hostvars = new LazyDict(
      (name) => {
        const host = (hosts ??= new Map(this.#visible().nodes.map((each) => [each.name, each]))).get(name);
        if (host === undefined && !seesAll()) outsideOfScope();
        return host === undefined
          ? unknownHost(name)
          : inventoryVariables(host, (variable) => {
              this.rendering.charge(1);
              return values.hostVariable(name, variable);
            });
      },
      () => {
        this.rendering.charge(this.#visible().nodes.length / 4);
        return seesAll() ? (allGroups().get('all') as readonly string[]) : outsideOfScope();
      },
    );
    return new AnsibleRendering(
      lazy({
        node: () =>
          new LazyDict((key) =>
            key === 'name' || key === 'address' || key === 'groups' || key === 'vcluster'
              ? node[key]
              : key === 'variables'
                ? inventoryVariables(node, declared)
                : fail(`a template from Ansible has no node.${key}`),
          ),
        vcluster: () => new Map([['name', node.vcluster]]),
        variables: () => variables,
        nodes: () => hostvars,
        groups: () => (seesAll() ? allGroups() : completeGroups(allGroups(), allHosts())),
      }),
      this.#rights.isSecret,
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

  #ask(name: string): unknown {
    this.read.add(name);
    return valueNamed(name, this.#nodeId, this.#journal, this.#values);
  }

  #vcluster(): string | undefined {
    return this.#ask('vcluster') as string | undefined;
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
    const values = this.#values;
    const itemOf = (name: string | symbol): Item | undefined =>
      typeof name === 'symbol' ? undefined : (this.#ask(VARIABLES_FOLDER + name) as Item | undefined);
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
        ownKeys: () => this.#ask('variables') as string[],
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
