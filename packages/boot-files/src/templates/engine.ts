/** LiquidJS without a clock, randomness and files, and with limits that count work instead of time. */
import { TemplateError, type Steps } from '@pact-journal/journal-state/internal/config';
import { foldSteps } from '@pact-journal/journal-state/internal/names';
import { CaptureTag, Context, defaultOperators, filters, Liquid, toValue } from 'liquidjs';
import type { Emitter, LiquidOptions, Template } from 'liquidjs';
import { isList, jsonLength, limitOf, weightOf } from './filter-limits.ts';
import { liquidSteps } from './steps.ts';

export const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

/** A step is a tag, an output, a piece of text, an operator or a filter. */
const STEPS_MAX = 1_000_000;
/** More steps for each node that the template sees. */
export const STEPS_PER_NODE = 60;
/** Work inside of steps has its own count: calls, lookups of fields, and elements of ranges. */
const WORK_PER_STEP = 32;
const WORK_PER_ELEMENT = 8;
const RANGE_LENGTH_MAX = 1_000_000;

/** Characters and elements that filters and ranges create. */
const ALLOCATIONS_MAX = 4 * OUTPUT_BYTES_MAX;

const TAGS = new Set(
  '# assign break capture case comment continue decrement for if increment raw unless'.split(' '),
);

/** Their results depend on the clock, the locale or chance. `raw` would skip the check of an output. */
const UNSAFE_FILTER = /^(?:date.*|sample|raw)$/u;
/** These filters are conditions, so an element can lack the field that they test. */
const TESTING_FILTER = /^(?:where|reject|has|find|find_index|group_by)(?:_exp)?$/u;
/** Their cost does not depend on the size of the input. */
const CHEAP_FILTER = /^(?:default|first|last|size)$/u;

const JSON_FILTER = /^(?:json|jsonify|inspect)$/u;

const OWN_NAMES: ReadonlySet<unknown> = new Set(['node', 'vcluster', 'variables', 'groups']);

const isMissing = (value: unknown): boolean => value === undefined || value === null;
const nameOf = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'name' in value ? value.name : value;

/** One run of a template. */
export class Rendering extends Context {
  steps = 0;
  stepsMax = STEPS_MAX;
  /** The name of the element in which the last lookup has failed. */
  lacking: unknown;
  /** True while a filter runs that evaluates no expressions. Otherwise, LiquidJS allocates only lists. */
  isInPlainFilter = false;
  #work = 0;
  /** The last two results that LiquidJS has got. Before it creates a range, these are its bounds. */
  #low: unknown;
  #high: unknown;
  /** Counts characters, and throws beyond the limit. */
  readonly allocate = this.memoryLimit.use.bind(this.memoryLimit);

  constructor(values: object, engine = liquid) {
    super(values, engine.options, { sync: true }, { liquid: engine });
    // LiquidJS calls this before each step, to look at the clock.
    this.renderLimit.check = () => {
      this.charge(1);
    };
    this.memoryLimit.use = (count) => {
      if (!this.isInPlainFilter) this.#beforeList(count);
      this.allocate(count);
    };
  }

  get isExhausted(): boolean {
    return this.steps > this.stepsMax || this.#work > WORK_PER_STEP * this.stepsMax;
  }

  charge(steps: number, work = 0): void {
    this.steps += steps;
    this.#work += work;
    if (this.isExhausted)
      throw new TemplateError(
        `the template needs more than ${String(this.stepsMax)} steps: replace loops in loops by groups or group_by`,
      );
  }

  #beforeList(length: number): void {
    if (length > RANGE_LENGTH_MAX)
      throw new TemplateError(`a range or a list has more than ${String(RANGE_LENGTH_MAX)} elements`);
    this.charge(
      0,
      WORK_PER_ELEMENT * ((length > 0 ? length : 0) + weightOf(this.#low) + weightOf(this.#high)),
    );
    // Adding 1 does not change such a number, so the range would never end.
    if (length > 0 && Math.abs(Number(this.#high)) > Number.MAX_SAFE_INTEGER - length)
      throw new TemplateError('the numbers of a range are too large');
  }

  override readProperty(...[owner, key]: Parameters<Context['readProperty']>): unknown {
    const value: unknown = super.readProperty(owner, key);
    // LiquidJS counts the keys of a table for its size.
    const isCounted =
      key === 'size' &&
      typeof owner === 'object' &&
      !isList(owner) &&
      !Object.hasOwn(Object(owner) as object, key);
    this.charge(0, isCounted && typeof value === 'number' ? WORK_PER_ELEMENT * value : 1);
    return value;
  }

  /** Filters create a context for each element. */
  override spawn(scope?: object): Context {
    this.charge(1);
    return super.spawn(scope);
  }

  override _get(paths: Parameters<Context['_get']>[0]): ReturnType<Context['_get']> {
    this.lacking = undefined;
    // LiquidJS throws for each missing value in a condition, and a stack trace costs more than the rest of a loop.
    const { stackTraceLimit } = Error;
    Reflect.set(Error, 'stackTraceLimit', 0);
    try {
      return super._get(paths);
    } catch (error) {
      const [root = ''] = paths;
      this.lacking = OWN_NAMES.has(root) ? undefined : nameOf(this.#peek(root));
      throw error;
    } finally {
      Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    }
  }

  #peek(name: Parameters<Context['_get']>[0][number]): unknown {
    try {
      return super._get([name]);
    } catch {
      return undefined;
    }
  }

  /** Throws the errors of LiquidJS. */
  *run(templates: Template[]): Steps<Uint8Array> {
    const output = new Output();
    yield* liquidSteps(liquid.renderer.renderTemplates(templates, this, output) as Generator, (value) => {
      this.#low = this.#high;
      this.#high = value;
      this.charge(0, 1);
    });
    const content = Buffer.from(output.buffer);
    if (content.length > OUTPUT_BYTES_MAX) throw tooLarge();
    return content;
  }
}

const tooLarge = (): TemplateError =>
  new TemplateError(`with its values, the template is larger than ${String(OUTPUT_BYTES_MAX)} bytes`);

class Output implements Emitter {
  buffer = '';

  write(text: unknown): void {
    this.buffer += String(text);
    if (this.buffer.length > OUTPUT_BYTES_MAX) throw tooLarge();
  }
}

function charge(context: Context, steps: number): void {
  if (context instanceof Rendering) context.charge(steps);
}

interface FilterCall {
  readonly context: Context;
}

/** LiquidJS would print nothing for a missing value, and `[object Object]` for a table. */
function printable(given: unknown): string {
  const value: unknown = toValue(given);
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean' || (typeof value === 'number' && Number.isFinite(value)))
    return String(value);
  if (isMissing(value)) throw new TemplateError('a value is missing: use default, compact or a condition');
  if (typeof value === 'number') throw new TemplateError('the result is not a number');
  throw new TemplateError('a list or a table is not text: use join, hostlist, json or a loop');
}

const textOf = (value: unknown): string => (isList(value) ? value : [toValue(value)]).flat(Infinity).join('');

type Filter = (this: FilterCall, ...values: unknown[]) => unknown;

function limited(name: string, filter: Filter): Filter {
  const [isCheap, isTesting] = [CHEAP_FILTER.test(name), TESTING_FILTER.test(name)];
  const isJson = JSON_FILTER.test(name);
  const checkLimit = limitOf(name, isCheap || isTesting);
  return function* (...values): Generator<unknown, unknown, undefined> {
    const context = this.context as Rendering;
    const [input] = values;
    if (name !== 'default' && isMissing(input))
      throw new TemplateError(`the filter ${name} gets no value: use default or a condition`);
    context.charge(isCheap ? 1 : 1 + weightOf(values));
    checkLimit(values, context.stepsMax);
    if (isJson) {
      const length = yield* jsonLength(input, Boolean(values[1]), OUTPUT_BYTES_MAX);
      if (length > OUTPUT_BYTES_MAX) throw tooLarge();
      context.charge(0, length / 2);
    }
    // The pattern of LiquidJS for the space at the end takes quadratic time in a long run of spaces.
    if (name === 'split' && textOf(values[1]) === ' ')
      values[0] = textOf(input).replaceAll(/[ \t-\r]+/gu, ' ');
    if (name === 'join' && isList(input)) input.forEach(printable);
    const { strictVariables } = context;
    context.strictVariables &&= !isTesting;
    context.isInPlainFilter = !isTesting;
    try {
      return yield filter.apply(this, values);
    } finally {
      context.strictVariables = strictVariables;
      context.isInPlainFilter = false;
    }
  };
}

/** Folds nodes or names, as Slurm reads them. */
function hostlist(nodes: unknown): Generator<unknown, string, undefined> {
  return foldSteps(distinctNames(isList(nodes) ? nodes : [nodes]));
}

function* distinctNames(nodes: readonly unknown[]): Generator<string, void, undefined> {
  const seen = new Set<string>();
  for (const node of nodes) {
    const name = printable(nameOf(node));
    if (!seen.has(name)) yield name;
    seen.add(name);
  }
}

/** The text of a capture does not pass the limit of the output. */
export class LimitedCapture extends CaptureTag {
  override *render(context: Rendering): Generator<unknown, void, string> {
    const output = new Output();
    yield this.liquid.renderer.renderTemplates(this.templates, context, output);
    context.allocate(output.buffer.length);
    Object.assign(context.bottom(), { [this.variable]: output.buffer });
  }
}

type Operator = (...operands: unknown[]) => boolean;

/** The last argument of an operator is the context. */
const operators = Object.entries(defaultOperators).map(([name, operator]): [string, Operator] => [
  name,
  (...operands) => {
    const [left, right] = operands;
    const compared = name === 'contains' ? weightOf(left) : Math.min(weightOf(left), weightOf(right));
    charge(operands.at(-1) as Context, 1 + compared);
    return (operator as Operator)(...operands);
  },
]);

export const OPTIONS: LiquidOptions = {
  strictVariables: true,
  strictFilters: true,
  lenientIf: true,
  ownPropertyOnly: true,
  memoryLimit: ALLOCATIONS_MAX,
  operators: Object.fromEntries(operators),
  outputEscape: printable,
  // Replaces the file system.
  templates: {},
  locale: 'en-US',
};

export const liquid = new Liquid(OPTIONS);

for (const name of Object.keys(liquid.tags)) if (!TAGS.has(name)) Reflect.deleteProperty(liquid.tags, name);
liquid.registerTag('capture', LimitedCapture);
for (const [name, filter] of Object.entries({ ...filters, hostlist })) {
  if (UNSAFE_FILTER.test(name) || typeof filter !== 'function') Reflect.deleteProperty(liquid.filters, name);
  else liquid.registerFilter(name, limited(name, filter));
}
