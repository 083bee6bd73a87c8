/**
 * Parses Liquid in steps, with the parts of LiquidJS. Its own `parse` and `analyze` cannot pause, and their time grows with
 * the square of a template's length.
 */
import { TemplateError, type Steps } from '@pact-journal/journal-state/internal/config';
import { analyzeSync, Parser, Token, Tokenizer, toValueSync, TypeGuards } from 'liquidjs';
import type { Liquid, Template, TopLevelToken, Variable } from 'liquidjs';
import { ansibleLiquid, hasAnsibleHeader } from './ansible/rendering.ts';
import { liquid } from './engine.ts';

/** For new templates. Stored ones can be from a version without these limits. */
export const LIMITS = { lines: 500_000, words: 250_000, tagLength: 32_768, depth: 100 } as const;

/** A quoted text, a name, a number or a sign. */
const WORD = /"[^"\\]*(?:\\.[^"\\]*)*"?|'[^'\\]*(?:\\.[^'\\]*)*'?|\w+|\S/gsu;
/** A long word needs as much memory as several short ones. */
const WORD_LENGTH = 8;
const WORDS = 'words and signs in its tags';
const OPENING = /\{[{%]/gu;
const BLOCKS = new Set('capture case comment for if raw unless'.split(' '));

function check(count: number, limit: number, what: string): void {
  if (count > limit)
    throw new TemplateError(
      `the template has more than ${String(limit)} ${what}: use a loop, or several files`,
    );
}

/** Counts the matches of a global pattern, but at most one more than `enough`. */
export function countIn(text: string, pattern: RegExp, enough: number): number {
  let count = 0;
  pattern.lastIndex = 0;
  while (count <= enough && pattern.test(text)) count += 1;
  return count;
}

/** Skips plain text with native searches, and gives up early on a tag that is too long. */
class QuickTokenizer extends Tokenizer {
  tagLengthMax = Infinity;

  override readToDelimiter(...given: Parameters<Tokenizer['readToDelimiter']>): number {
    const { p: begin, N: end } = this;
    this.N = Math.min(end, begin + this.tagLengthMax + 1);
    const found = super.readToDelimiter(...given);
    this.N = end;
    // Without its end, the tag is a typing error, and LiquidJS reports its line.
    if (found >= 0 || this.input.includes(given[0], this.p - 1))
      check(this.p - begin, this.tagLengthMax, 'characters in one tag');
    return found;
  }

  override readTo(end: string): number {
    const at = this.input.indexOf(end, this.p);
    this.p = at < 0 ? this.N : at + end.length;
    return at < 0 ? -1 : this.p;
  }

  override readHTMLToken(stops: string[]): ReturnType<Tokenizer['readHTMLToken']> {
    const begin = this.p;
    OPENING.lastIndex = begin;
    this.p = OPENING.exec(this.input)?.index ?? this.N;
    return Object.assign(super.readHTMLToken(stops), { begin });
  }
}

const engineFor = (text: string): Liquid => (hasAnsibleHeader(text) ? ansibleLiquid() : liquid);

export function* tokensOf(
  text: string,
  isLimited: boolean,
): Steps<{ tokens: TopLevelToken[]; words: number }> {
  const { options } = engineFor(text);
  const tokenizer = new QuickTokenizer(text, options.operators);
  if (isLimited) tokenizer.tagLengthMax = LIMITS.tagLength;
  const read: TopLevelToken[] = [];
  let words = 0;
  while (!tokenizer.end()) {
    const token = tokenizer.readTopLevelToken(options);
    read.push(token);
    if (!TypeGuards.isHTMLToken(token))
      words += Math.max(countIn(token.getText(), WORD, LIMITS.words), token.size() / WORD_LENGTH);
    if (isLimited) check(words, LIMITS.words, WORDS);
    yield;
  }
  // Only `readTopLevelTokens` removes the space around a tag like `{%-`, so it gets the tokens once more.
  const trimmer = Object.assign(new Tokenizer(''), {
    N: read.length,
    readTopLevelToken: () => read[trimmer.p++],
  });
  return { tokens: trimmer.readTopLevelTokens(options), words };
}

/** `shift` of a long array moves all of its elements. */
const asQueue = (tokens: TopLevelToken[]): TopLevelToken[] =>
  Object.assign(tokens.reverse(), { shift: () => tokens.pop() });

/** Parses inner blocks before outer ones. The first token of a parsed block then stands for all of it. */
class BlockParser extends Parser {
  readonly #parsed = new Map<TopLevelToken, ReturnType<Parser['parseToken']>>();

  override parseToken(token: TopLevelToken, rest: TopLevelToken[]): ReturnType<Parser['parseToken']> {
    return this.#parsed.get(token) ?? super.parseToken(token, rest);
  }

  *steps(tokens: readonly TopLevelToken[], isLimited: boolean): Steps<Template[]> {
    const done: TopLevelToken[] = [];
    const open: { readonly first: TopLevelToken; readonly name: string; readonly start: number }[] = [];
    for (const token of tokens) {
      const start = done.push(token);
      const name = TypeGuards.isTagToken(token) ? token.name : undefined;
      const block = open.at(-1);
      if (block !== undefined && name === `end${block.name}`) {
        open.pop();
        if (open.at(-1)?.name !== 'comment')
          this.#parsed.set(block.first, super.parseToken(block.first, asQueue(done.splice(block.start))));
      } else if (block?.name === 'comment' && name !== 'comment') continue;
      else if (name !== undefined && BLOCKS.has(name)) open.push({ first: token, name, start });
      else if (name === undefined || Object.hasOwn(liquid.tags, name))
        this.#parsed.set(token, super.parseToken(token, []));
      if (isLimited) check(open.length, LIMITS.depth, 'levels of nested tags');
      yield;
    }
    return this.parseTokens(asQueue(done));
  }
}

/** Throws the errors of LiquidJS, and a `TemplateError` beyond a limit. */
export function* parseSteps(
  text: string,
  isLimited: boolean,
): Steps<{ templates: Template[]; words: number }> {
  if (isLimited) check(countIn(text, /\n/gu, LIMITS.lines), LIMITS.lines, 'lines');
  if (isLimited) check(countIn(text, OPENING, LIMITS.words), LIMITS.words, WORDS);
  const { tokens, words } = yield* tokensOf(text, isLimited);
  return { templates: yield* new BlockParser(engineFor(text)).steps(tokens, isLimited), words };
}

/** A name that a template reads. `offset`: its position in the text. */
export interface NameUse {
  readonly segments: Variable['segments'];
  readonly offset: number;
}

/** Returns the names that a template reads but does not define. */
export function* outsideNames(templates: readonly Template[]): Steps<readonly NameUse[]> {
  const uses: NameUse[] = [];
  const assigned = new Set<unknown>();
  function* visit(block: readonly Template[], looped: readonly unknown[]): Steps<void> {
    for (const template of block) {
      for (const { content } of template.localScope?.() ?? []) assigned.add(content);
      for (const argument of template.arguments?.() ?? []) {
        const alone: Template = {
          token: template.token,
          render: () => undefined,
          arguments: () => [argument],
        };
        for (const use of usesIn(alone)) if (!looped.includes(use.segments[0])) uses.push(use);
        yield;
      }
      if (template.children !== undefined)
        yield* visit(toValueSync(template.children(false, true)), [
          ...looped,
          ...(template.blockScope?.() ?? []),
        ]);
    }
  }
  yield* visit(templates, []);
  return uses.filter(({ segments }) => !assigned.has(segments[0]));
}

function offsetOf(this: Token): number[] {
  return [this.begin, 0];
}

/** LiquidJS would count the lines before each name. For this call, a token reports its offset as its line. */
function usesIn(template: Template): readonly NameUse[] {
  const getPosition = Reflect.get(Token.prototype, 'getPosition');
  Token.prototype.getPosition = offsetOf;
  try {
    const found = Object.values(analyzeSync([template], { partials: false }).globals).flat();
    return found.map(({ segments, location }) => ({ segments, offset: location.row }));
  } finally {
    Token.prototype.getPosition = getPosition;
  }
}
