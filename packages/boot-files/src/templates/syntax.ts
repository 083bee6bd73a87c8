/** Parses Liquid templates, and words their problems. */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { templateProblem, type FileSpec } from '@pact-journal/journal-state';
import { TemplateError, toEnd, type Steps } from '@pact-journal/journal-state/internal/config';
import { closest, distance } from 'fastest-levenshtein';
import { LiquidError, UndefinedVariableError, type Template } from 'liquidjs';
import { excessOfData } from '@pact-journal/journal-state/internal/items';
import { Cache, type Sized } from '../cache.ts';
import { hasAnsibleHeader } from './ansible/rendering.ts';
import { ignoredWords } from './ignored-words.ts';
import { countIn, LIMITS, outsideNames, parseSteps, tokensOf, type NameUse } from './parser.ts';

/** The names that a template sees, with their fields if these are fixed. */
const NAMES: ReadonlyMap<string, readonly string[] | undefined> = new Map([
  ['node', ['name', 'address', 'interfaces', 'groups', 'vcluster', 'variables']],
  ['vcluster', ['name']],
  ['variables', undefined],
  ['nodes', undefined],
  ['groups', undefined],
]);

const TAG =
  /\{%-?\s*(?:#|(?:end)?(?:ansible|assign|capture|case|comment|decrement|for|if|include|increment|raw|render|set|unless)\b)/u;

/** Returns `liquid` if a new template needs it. A template with only the plain names does not, and keeps a text such as `{%s}`. */
export function syntaxOf(template: Uint8Array): 'liquid' | undefined {
  const isPlain = templateProblem(template) === undefined && !TAG.test(Buffer.from(template).toString());
  return isPlain ? undefined : 'liquid';
}

/** A template that is parsed, or on its way. Callers share the work. */
interface Parsing extends Sized {
  sizeBytes: number;
  readonly steps: Steps<void>;
  result?: Template[] | string;
}

/** About the memory of a parsed word. */
const WORD_BYTES = 200;
/** Each change of a value or a node renders the templates again, but need not parse them. */
const parsings = new Cache(64 * 1024 * 1024);

/** Returns a function that parses a template, or returns what is wrong with it for every node. It keeps no content in memory. */
export function parserOf(read: () => Uint8Array, isNew: boolean): () => Steps<Template[] | string> {
  let key: string | undefined;
  const begin = (): Parsing => {
    const template = read();
    const parsing: Parsing = { sizeBytes: template.length, steps: parse() };
    function* parse(): Steps<void> {
      try {
        if (!isUtf8(template)) throw new TemplateError('a template must be text in UTF-8');
        const text = Buffer.from(template).toString();
        yield;
        // An abandoned parse keeps its memory too.
        parsing.sizeBytes += Math.min(text.length / 4, LIMITS.words) * WORD_BYTES;
        const { templates, words } = yield* parseSteps(text, isNew);
        parsing.sizeBytes = text.length + words * WORD_BYTES;
        parsing.result = unknownName(yield* outsideNames(templates), text) ?? templates;
      } catch (error) {
        Object.assign(parsing, { sizeBytes: 0, result: problemOf(error) });
      }
    }
    return parsing;
  };
  return function* () {
    key ??= `${String(isNew)} ${createHash('sha256').update(read()).digest('hex')}`;
    const parsing = parsings.get(key, begin);
    while (parsing.result === undefined) {
      parsing.steps.next();
      yield;
    }
    return parsing.result;
  };
}

/** A name that differs more from the known ones is probably a variable. */
const TYPOS_MAX = 2;

function unknownName(uses: readonly NameUse[], text: string): string | undefined {
  for (const { segments, offset } of uses) {
    const [root, field] = segments;
    if (typeof root !== 'string' || NAMES.get(root)?.some((known) => known === field) === true) continue;
    const name = NAMES.has(root) ? root : closest(root.slice(0, 64), [...NAMES.keys()]);
    const fields = NAMES.get(name);
    const meant =
      fields !== undefined && typeof field === 'string' ? closest(field.slice(0, 64), [...fields]) : field;
    if (name === root && meant === field) continue;
    const [given, known] = [
      [root, field],
      distance(root.slice(0, 64), name) > TYPOS_MAX ? ['variables', root, field] : [name, meant],
    ].map((path) =>
      path
        .filter((each) => typeof each === 'string')
        .join('.')
        .slice(0, 80),
    );
    return `line ${String(1 + countIn(text.slice(0, offset), /\n/gu, Infinity))}: {{${String(given)}}} is not a known name; did you mean {{${String(known)}}}?`;
  }
  return undefined;
}

/** Returns what is wrong with a new content for every node, or undefined. */
export const problemOfContent = (content: Uint8Array, spec: FileSpec): string | undefined =>
  toEnd(problemSteps(content, spec));

export function* problemSteps(
  content: Uint8Array,
  { syntax, template }: FileSpec,
): Steps<string | undefined> {
  if (syntax === undefined) return template === true ? templateProblem(content) : undefined;
  if (syntax === 'json')
    return (
      excessOfData(content) ?? (parseData(content) === undefined ? 'the content is not JSON' : undefined)
    );
  const parsed = yield* parserOf(() => content, true)();
  return typeof parsed === 'string' ? withJinjaHint(parsed, Buffer.from(content).toString()) : undefined;
}

/** Returns which words of a valid Liquid template have no effect. Stored templates keep such words, and their output. */
export function* ignoredWordSteps(content: Uint8Array): Steps<string | undefined> {
  const text = Buffer.from(content).toString();
  const problem = yield* ignoredWords((yield* tokensOf(text, false)).tokens, hasAnsibleHeader(text));
  return problem && withJinjaHint(problem, text);
}

/** Forms in a tag that only Jinja has, and how to write them in Liquid. */
const JINJA_FORMS: readonly (readonly [form: RegExp, liquid?: string])[] = [
  [/\|\s*\w+\(/u, '| filter: argument'],
  [/\bis (?:not )?(?:un)?defined\b/u, '!= nil or == nil'],
  [/^\{%-?\s*elif\b/u, 'elsif'],
  [/^\{%-?\s*set\b/u, 'assign'],
  [/\bloop\./u, 'forloop'],
  [
    /\w\(|[\w"')\]] (?:is|if|[~+*]) |\bif .* in |\bfor \w+,|\b(?:ansible_|hostvars|inventory_hostname|macro\b)|\.j2|\| ?(?:bool|int|length|lower|upper|trim|list|comment|to_\w*(?:json|yaml))\b/u,
  ],
];

function withJinjaHint(problem: string, text: string): string {
  if (hasAnsibleHeader(text)) return problem;
  const start = text.slice(0, 65_536);
  const tags = start.match(/\{[{%][^{}]{0,200}/gu) ?? [];
  const found = JINJA_FORMS.find(([form]) => tags.some((tag) => form.test(tag)));
  if (
    found === undefined &&
    !/\{#\s|^#jinja2:/u.test(start) &&
    !/\{\{([\w.]+)\}\}.*\{\{variables\.\1\}/u.test(problem)
  )
    return problem;
  return `${problem} (this looks like Jinja: ${found?.[1] === undefined ? '' : `write "${found[1]}", or `}run "pact-journal convert FILE")`;
}

/** Returns undefined if the content is not JSON. The message of the parser could show a part of a secret. */
export function parseData(content: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(content).toString());
  } catch {
    return undefined;
  }
}

/** Words an error of LiquidJS. `owner`: the node or element that lacks a value, if it is not the node that gets the file. */
export function problemOf(error: unknown, owner = 'the node'): string {
  const cause = error instanceof LiquidError ? error.originalError : error;
  if (cause instanceof UnreadableContent) throw cause.cause;
  if (error instanceof TemplateError) return error.message;
  if (error instanceof RangeError) return 'the template is nested too deeply';
  if (!(error instanceof LiquidError)) {
    // LiquidJS has no type for some errors of syntax.
    if (error instanceof Error) return error.message;
    throw error;
  }
  const [line = 1] = error.token.getPosition();
  const reason =
    error instanceof UndefinedVariableError && !(error.originalError instanceof TemplateError)
      ? `${owner} has no value for {{${error.token.getText()}}}`
      : error.message.replace(/, line:\d+, col:\d+$/u, '');
  return `line ${String(line)}: ${reason.replaceAll(/\s+/gu, ' ').slice(0, 200)}`;
}

/** Carries an error of the journal through LiquidJS. It is no problem of the template, so no node may get a result. */
export class UnreadableContent extends Error {}
