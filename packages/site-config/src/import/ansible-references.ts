/** Evaluates the Jinja in the variables of an inventory, with the converter and the engine that files use. */
import {
  AnsibleRendering,
  attempt,
  extentOf,
  fail,
  FailedValue,
  fitting,
  hostVariables,
  isFact,
  isMap,
  isNeverImported,
  isRange,
  LazyDict,
  parserOf,
  problemOf,
  unknownHost,
  used,
  type Dict,
} from '@pact-journal/boot-files/internal/ansible';
import { TemplateError, toEnd } from '@pact-journal/journal-state/internal/config';
import { SiteConfigError } from '../errors.ts';
import { convertJinja } from '../jinja/convert.ts';
import { RANDOM_ORDER } from '../jinja/expressions.ts';
import { JinjaRefusal } from '../jinja/tree.ts';
import { TypedKey, UNSAFE, UNSTORABLE } from './ansible-values.ts';
import { isList } from './source.ts';

/** One place that gives a variable a value. Hosts share it. */
export interface Definition {
  readonly value: unknown;
}

export interface InventoryHost {
  readonly name: string;
  readonly groups: readonly string[];
  readonly definition: (name: string) => Definition | undefined;
}

type Parsed = Parameters<AnsibleRendering['run']>[0];

interface Evaluation {
  readonly result: unknown;
  /** The host's own variables that it has read. Another host with the same values gets the same result. */
  readonly read: ReadonlyMap<string, unknown>;
}

const CHAIN_MAX = 64;
const RESULTS_MAX = 100_000;
/** For the whole inventory. */
const STEPS_MAX = 3_000_000;
const STEPS_PER_HOST = 5_000;
const CHARACTERS_PER_STEP = 64;

/** Ansible reports an undefined name in a value where the value is used, so `default` can handle it there. */
const failureIn = (error: unknown): FailedValue =>
  error instanceof Error && 'originalError' in error && error.originalError instanceof FailedValue
    ? error.originalError
    : new FailedValue(problemOf(error));

function checkComplete(value: unknown): void {
  if (used(value) instanceof LazyDict) fail('the value contains all variables of a host');
  if (isRange(value)) fail('the value is a range');
  if (isList(value) || isMap(value)) for (const each of value.values()) checkComplete(each);
}

/** A short name does not show the domain, and an address shows no name. */
const followsFromName = (fact: string, host: string): boolean =>
  !/^[\d.]+$|:/u.test(host) &&
  (fact === 'ansible_hostname' || (/^ansible_(?:fqdn|domain)$/u.test(fact) && host.includes('.')));

function storableKey(given: unknown): string | number {
  const key = given instanceof TypedKey ? given.value : given;
  if (typeof key === 'string' || typeof key === 'number') return key;
  throw given instanceof TypedKey ? UNSTORABLE : new FailedValue('a key is no string');
}

export class References {
  readonly warnings: Set<string>;
  /** The same inventory without its roles. */
  readonly #hostvars: References;
  /** The texts that use a set operation. */
  readonly #withSets = new Set<string>();
  readonly #hosts: ReadonlyMap<string, InventoryHost>;
  readonly #groups: Dict;
  readonly #isSecret: (name: string, value: unknown) => boolean;
  readonly #parsed = new Map<string, Parsed | string>();
  readonly #last = new Map<Definition, Evaluation>();
  readonly #results = new Map<string, unknown>();
  /** The names of the variables that are being evaluated. */
  readonly #chain = new Map<string, string>();
  readonly #hidden = new FailedValue('the value needs a secret or a fact');
  #stepsLeft: number;

  constructor(
    hosts: readonly InventoryHost[],
    groups: Dict,
    isSecret: (name: string, value: unknown) => boolean,
    hostvars?: References,
  ) {
    this.#hostvars = hostvars ?? this;
    this.warnings = hostvars?.warnings ?? new Set();
    this.#hosts = new Map(hosts.map((host) => [host.name, host]));
    this.#groups = groups;
    this.#isSecret = isSecret;
    this.#stepsLeft = STEPS_MAX + STEPS_PER_HOST * hosts.length;
  }

  /** Returns the value of a variable, a `FailedValue`, or undefined. A part of a list or dictionary can be a `FailedValue` too. */
  value(host: InventoryHost, name: string): unknown {
    const definition = host.definition(name);
    if (definition === undefined) return undefined;
    let last = this.#last.get(definition);
    if (last?.read.size === 0) return last.result;
    const key = `${host.name} ${name}`;
    if (this.#results.has(key)) return this.#results.get(key);
    if (this.#chain.has(key) || this.#chain.size >= CHAIN_MAX)
      return new FailedValue('the references are circular');
    if (this.#chain.size === 0 && this.#results.size > RESULTS_MAX) this.#results.clear();
    this.#chain.set(key, name);
    if (
      last === undefined ||
      [...last.read].some(([other, value]) => this.#referenced(host, other) !== value)
    ) {
      const read = new Map<string, unknown>();
      const variable = (other: string): unknown => read.set(other, this.#referenced(host, other)).get(other);
      last = { result: this.#bounded(definition.value, variable), read };
      this.#last.set(definition, last);
    }
    this.#chain.delete(key);
    this.#results.set(key, last.result);
    return last.result;
  }

  /** No secret may get into another variable. An undefined name can be one from an encrypted file. */
  #referenced(host: InventoryHost, name: string): unknown {
    const value = this.value(host, name);
    if (this.#isSecret(name, value)) return this.#hidden;
    if (value === undefined && isFact(name)) {
      if (!followsFromName(name, host.name)) return this.#hidden;
      this.warnings.add(`${name} comes from the host's name, unless the inventory declares it`);
    }
    return value === undefined && !isNeverImported(name)
      ? attempt(() =>
          hostVariables({ ...host, address: undefined, vcluster: undefined }, () => undefined).get(name),
        )
      : value;
  }

  #bounded(value: unknown, variable: LazyDict['get']): unknown {
    try {
      return fitting(this.#expanded(value, variable));
    } catch (error) {
      if (error === UNSTORABLE) return error;
      if (error instanceof TemplateError) return new FailedValue(error.message);
      throw error;
    }
  }

  #expanded(value: unknown, variable: LazyDict['get']): unknown {
    if (isList(value)) return value.map((each) => this.#expanded(each, variable));
    if (isMap(value))
      return (
        value.get(UNSAFE) ??
        value.get('__ansible_vault') ??
        new Map(
          Array.from(value as ReadonlyMap<unknown, unknown>, ([key, each]) => [
            storableKey(key),
            this.#expanded(each, variable),
          ]),
        )
      );
    return typeof value === 'string' && /\{[{%#]/u.test(value) ? this.#evaluated(value, variable) : value;
  }

  #evaluated(text: string, variable: LazyDict['get']): unknown {
    if (this.#stepsLeft < 0)
      throw new SiteConfigError(
        'invalidInput',
        'the templates in the variables need too many steps: remove their largest loops',
      );
    const parsed = this.#parsed.get(text) ?? this.#parse(text);
    this.#parsed.set(text, parsed);
    if (typeof parsed === 'string') return new FailedValue(parsed);
    const variablesOf = (name: string): LazyDict | undefined => {
      const host = this.#hostvars.#hosts.get(name);
      return host === undefined
        ? unknownHost(name)
        : new LazyDict((other) => this.#hostvars.#referenced(host, other));
    };
    // The inventory can declare `ansible_facts.os_family` as `ansible_os_family`.
    const facts = new LazyDict((key) => variable(`ansible_${key}`) ?? this.#hidden);
    const rendering = new AnsibleRendering({
      variables: new LazyDict((name) => {
        const value = variable(name);
        return name === 'ansible_facts' && value === this.#hidden ? facts : value;
      }),
      node: new LazyDict((key) => {
        const name = variable('inventory_hostname');
        return key === 'variables' ? variablesOf(String(name)) : name;
      }),
      nodes: new LazyDict(variablesOf, () => [...this.#hosts.keys()]),
      groups: this.#groups,
    });
    try {
      const result = rendering.evaluate(parsed);
      checkComplete(fitting(result));
      this.#stepsLeft -= extentOf(result).size / CHARACTERS_PER_STEP;
      if (this.#withSets.has(text))
        this.warnings.add(`${String([...this.#chain.values()].at(-1))}: a set operation ${RANDOM_ORDER}`);
      return result;
    } catch (error) {
      return failureIn(error);
    } finally {
      this.#stepsLeft -= rendering.steps;
    }
  }

  #parse(text: string): Parsed | string {
    try {
      const { liquid, warnings } = convertJinja(text, { isValue: true });
      if (warnings.some((each) => each.endsWith(RANDOM_ORDER))) this.#withSets.add(text);
      this.#stepsLeft -= liquid.length / 4;
      return toEnd(parserOf(() => Buffer.from(liquid), true)());
    } catch (error) {
      if (error instanceof JinjaRefusal) return error.message;
      throw error;
    }
  }
}
