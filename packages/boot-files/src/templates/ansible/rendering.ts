/** Configures LiquidJS for a template that begins with `{% ansible %}`: its values and filters follow Ansible's rules. */
import { toEnd, type Steps } from '@pact-journal/journal-state/internal/config';
import { evalToken, ForTag, IfTag, Liquid, Output, Tag, toValue, TypeGuards } from 'liquidjs';
import type { Context, Emitter, Template } from 'liquidjs';
import { LimitedCapture, liquid, OPTIONS, Rendering } from '../engine.ts';
import { attempt, fitting, Float, isTrue, itemOf, listOf, used } from './data.ts';
import { callerOf, CHARACTERS_PER_STEP, FILTERS } from './filters.ts';
import { textOf } from './formats.ts';

const HEADER = /^\{% ansible (?:final_newlines: (\d{1,4}) )?-?%\}/u;

export const hasAnsibleHeader = (text: string): boolean => HEADER.test(text);

class HeaderTag extends Tag {
  /** Ansible adds newlines until the output ends with as many as its template. */
  readonly finalNewlines = Number(HEADER.exec(this.token.input)?.[1] ?? 1);

  render(): string {
    return '';
  }
}

export const isAnsible = ([first]: readonly Template[]): boolean => first instanceof HeaderTag;

function fromLiquid(given: unknown): unknown {
  const value: unknown = toValue(given);
  return typeof value === 'number' && !Number.isInteger(value) ? new Float(value) : value;
}

export class AnsibleRendering extends Rendering {
  readonly caller = callerOf((steps) => {
    this.charge(steps);
  });
  /** The value of the last output. Ansible skips None. */
  printed: unknown;
  outputs = 0;
  /** Only the value of the output is needed. Some values cannot be printed. */
  isQuiet = false;

  readonly #isSecret: boolean;

  constructor(values: object, isSecret = false) {
    super(values, ansibleLiquid());
    this.#isSecret = isSecret;
  }

  override _get(paths: Parameters<Context['_get']>[0]): ReturnType<Context['_get']> {
    if (paths[0] === 'forloop') return super._get(paths);
    // A computed key can be a secret.
    const isShown = (key: unknown, at: number): boolean =>
      typeof key !== 'object' && (at === 0 || !this.#isSecret);
    const name = (): string =>
      `{{${paths.map((key, at) => (isShown(key, at) ? textOf(key) : '?')).join('.')}}}`;
    const step = (owner: unknown, key: unknown): unknown => {
      this.charge(typeof owner === 'string' ? owner.length / CHARACTERS_PER_STEP : 1 / 4);
      return itemOf(owner, fromLiquid(key), name);
    };
    return attempt(() => paths.slice(1).reduce(step, fromLiquid(super._get(paths.slice(0, 1)))));
  }

  override *run(templates: Template[]): Steps<Uint8Array> {
    const content = yield* super.run(templates);
    if (this.#isSingleValue(content)) return content;
    const present = content.length - 1 - content.findLastIndex((byte) => byte !== 0x0a);
    const lacking = (templates[0] as HeaderTag).finalNewlines - present;
    return lacking > 0 ? Buffer.concat([content, Buffer.alloc(lacking, '\n')]) : content;
  }

  /** Returns the value of a variable's template. As in Ansible, a single output keeps its type. */
  evaluate(templates: Template[]): unknown {
    const [only, ...others] = templates
      .slice(1)
      .filter((each) => !TypeGuards.isHTMLToken(each.token) || each.token.getContent() !== '');
    this.isQuiet = only instanceof Output && others.length === 0;
    const content = toEnd(this.run(templates));
    if (this.isQuiet && typeof this.printed !== 'string') return this.printed ?? null;
    return this.resultOf(content);
  }

  /** Returns the text that was printed, or the value of a single output. */
  resultOf(content: Uint8Array): unknown {
    return this.#isSingleValue(content) ? (this.printed ?? null) : Buffer.from(content).toString();
  }

  /** Returns true if the template has printed nothing, or only a value that is no string. */
  #isSingleValue(content: Uint8Array): boolean {
    return (
      typeof this.printed !== 'string' &&
      this.outputs <= 1 &&
      !this.isQuiet &&
      Buffer.from(textOf(this.printed ?? '')).equals(content)
    );
  }
}

/** The result of a macro or a `set` block keeps the type of a single output. */
class PythonCapture extends LimitedCapture {
  override *render(context: AnsibleRendering): Generator<unknown, void, string> {
    const { printed, outputs } = context;
    Object.assign(context, { printed: undefined, outputs: 0 });
    yield* super.render(context);
    const names = context.bottom() as Record<string, unknown>;
    names[this.variable] = context.resultOf(Buffer.from(String(names[this.variable])));
    Object.assign(context, { printed, outputs });
  }
}

class PythonIf extends IfTag {
  override *render(context: Context, emitter: Emitter): Generator<unknown, void, string> {
    let chosen = this.elseTemplates ?? [];
    for (const { value, templates } of this.branches)
      if (isTrue(fromLiquid(yield value.value(context)))) {
        chosen = templates;
        break;
      }
    yield this.liquid.renderer.renderTemplates(chosen, context, emitter);
  }
}

class PythonFor extends ForTag {
  override *render(context: AnsibleRendering, emitter: Emitter): ReturnType<ForTag['render']> {
    const content = listOf(fromLiquid(yield evalToken(this.collection, context)));
    context.charge(content.length / 4);
    // Runs share the tag, so a copy gets the elements, as a literal.
    const collection = { content, getText: () => this.collection.getText() };
    yield super.render.call(Object.create(this, { collection: { value: collection } }), context, emitter);
  }
}

const call = (context: unknown, name: string, values: readonly unknown[]): unknown =>
  (context as AnsibleRendering).caller.call(name, values.map(fromLiquid));

function print(this: { readonly context: AnsibleRendering }, given: unknown): string {
  const value = used(fromLiquid(given));
  if (value === null) return '';
  this.context.printed = value;
  this.context.outputs += 1;
  if (typeof value === 'string') return value;
  return this.context.isQuiet ? '' : textOf(fitting(value ?? ''));
}

let engine: Liquid | undefined;

export function ansibleLiquid(): Liquid {
  if (engine !== undefined) return engine;
  const operators = Object.keys(liquid.options.operators).map((sign) => {
    const name = FILTERS.has(sign) ? sign : `is_${sign}`;
    return [sign, (...operands: unknown[]) => call(operands.pop(), name, operands) as boolean] as const;
  });
  engine = new Liquid({
    ...OPTIONS,
    groupedExpressions: true,
    greedy: false,
    lenientIf: false,
    operators: Object.fromEntries(operators),
    outputEscape: print,
  });
  for (const table of [engine.tags, engine.filters])
    for (const name of Object.keys(table)) Reflect.deleteProperty(table, name);
  const { case: _case, unless: _unless, ...tags } = liquid.tags;
  Object.assign(engine.tags, tags, {
    ansible: HeaderTag,
    capture: PythonCapture,
    if: PythonIf,
    for: PythonFor,
  });
  for (const name of FILTERS.keys())
    engine.registerFilter(name, function (...values: unknown[]) {
      return call(this.context, name, values);
    });
  return engine;
}
