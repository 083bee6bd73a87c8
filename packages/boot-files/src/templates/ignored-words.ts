/** Finds the parts of a template that LiquidJS would skip without an error, such as a filter in a `for` tag. */
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { TypeGuards, type TopLevelToken } from 'liquidjs';

const WORD =
  /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|\.\.|[=!<>]=|\.?(?:[\w?+-]|[^\s\p{ASCII}])+|\S/gsu;
const NAME = /^(?:[\w?+-]|\P{ASCII})/u;
const OPERATOR = /^(?:[=!<>]=|[<>]|and|or|contains)$/u;
const DEPTH_MAX = 200;

/** The filters that read no argument, and at most one. The others read at most two. */
const ARGUMENTS = [
  /^(?:abs|ceil|floor|capitalize|(?:up|down)case|compact|\w*escape\w*|first|last|hostlist|newline_to_br|normalize_whitespace|reverse|size|squish|strip_\w+|uniq|pop|shift|to_integer|url_\w+|base64_\w+|sha256)$/u,
  /^(?:append|prepend|at_\w+|concat|join|json|jsonify|inspect|[lr]?strip|map|minus|plus|times|modulo|push|unshift|remove\w*|round|sort\w*|split|sum|group_by|default|hmac_sha256)$/u,
];

/** Reads the words of one tag. Each method returns false at the first word that does not fit. */
class Words {
  readonly #text: string;
  readonly #words: readonly RegExpExecArray[];
  readonly #isAnsible: boolean;
  #at = 0;
  #depth = 0;

  constructor(text: string, isAnsible: boolean) {
    this.#text = text;
    this.#words = [...text.matchAll(WORD)];
    this.#isAnsible = isAnsible;
  }

  get rest(): string {
    return this.#text.slice(this.#words[this.#at]?.index ?? Infinity).trim();
  }

  #peek(offset = 0): string {
    return this.#words[this.#at + offset]?.[0] ?? '';
  }

  #take(form: string | RegExp): boolean {
    const fits = typeof form === 'string' ? form === this.#peek() : form.test(this.#peek());
    if (fits) this.#at += 1;
    return fits;
  }

  #value(): boolean {
    if (++this.#depth > DEPTH_MAX) return false;
    let fits = this.#take('(')
      ? this.#filtered() && (!this.#take('..') || this.#value()) && this.#take(')')
      : this.#peek() === '[' || this.#take(NAME) || this.#take(/^["']./su);
    // After a space, a bracket begins another value.
    while (fits && (this.#take(/^\.[^.]/u) || this.#peek() === '[')) {
      const isDetached = /[\w\]]\s+$/u.test(
        this.#text.slice(this.#words[this.#at - 1]?.index ?? 0, this.#words[this.#at]?.index),
      );
      if (this.#peek() !== '[') continue;
      fits =
        (!isDetached || /^(?:in|not|and|or|contains)$/u.test(this.#peek(-1))) &&
        this.#take('[') &&
        this.#value() &&
        this.#take(']');
    }
    this.#depth -= 1;
    return fits;
  }

  #filtered(): boolean {
    do {
      while (this.#take('not'));
      if (!this.#value()) return false;
    } while (this.#take(OPERATOR));
    while (this.#take('|')) {
      const name = this.#peek();
      if (!this.#take(NAME) || (this.#take(':') && !this.#arguments(name))) return false;
    }
    return true;
  }

  #arguments(filter: string): boolean {
    const known = ARGUMENTS.findIndex((names) => names.test(filter));
    const most = known < 0 ? 2 : known;
    let count = 0;
    do {
      const isOption = filter === 'default' && this.#take('allow_false') && this.#take(':');
      if (!isOption && ++count > most && !this.#isAnsible) return false;
      if (!this.#isAnsible && !this.#isWholeExpression(filter, count)) return false;
      if (!this.#value()) return false;
    } while (this.#take(','));
    return true;
  }

  /** Some filters parse a string: `where` as a name, and `where_exp` as an expression. */
  #isWholeExpression(filter: string, position: number): boolean {
    const isName = position === 1 && /^(?:where|reject|has|find|find_index|group_by)$/u.test(filter);
    if (!/^["']/u.test(this.#peek()) || !(isName || (position === 2 && filter.endsWith('_exp')))) return true;
    const inner = new Words(
      this.#peek()
        .slice(1, -1)
        .replaceAll(/\\(["'\\])/gu, '$1'),
      false,
    );
    return (isName ? inner.#value() : inner.#filtered()) && inner.rest === '';
  }

  #loop(): boolean {
    if (!(this.#take(NAME) && this.#take('in') && this.#value())) return false;
    for (const options = new Set(['reversed', 'limit', 'offset']); ;) {
      this.#take(',');
      if (!options.delete(this.#peek())) return true;
      if (!this.#take('reversed') && !(this.#take(NAME) && this.#take(':') && this.#value())) return false;
    }
  }

  /** `tag` is empty for an output. */
  fit(tag: string): boolean {
    if (/^(?:|if|elsif|unless|case)$/u.test(tag)) return this.#filtered();
    if (/^(?:capture|increment|decrement)$/u.test(tag)) return this.#take(/./u);
    if (tag === 'assign') return this.#take(NAME) && this.#take('=') && this.#filtered();
    if (tag === 'for') return this.#loop();
    if (tag === 'when')
      do if (!this.#value()) return false;
      while (this.#take(/^(?:,|or)$/u));
    return true;
  }
}

/** Returns the first problem in the tokens of a template that LiquidJS has parsed. */
export function* ignoredWords(
  tokens: readonly TopLevelToken[],
  isAnsible: boolean,
): Steps<string | undefined> {
  /** The last tag of each open block. */
  const open: string[] = [];
  for (const token of tokens.slice(Number(isAnsible))) {
    yield;
    const tag = TypeGuards.isTagToken(token) ? token.name : '';
    const last = open.at(-1);
    const ignoring = (text: string, advice: string): string =>
      `line ${String(token.getPosition()[0])}: Liquid would ignore "${text.trim().slice(0, 60).replaceAll(/\s+/gu, ' ')}": ${advice}`;
    if (tag === 'comment') open.push(tag);
    else if (tag === 'endcomment') open.pop();
    if (last === 'comment' || tag === 'comment' || tag === '#') continue;
    const isBranch = /^(?:else|elsif|when)$/u.test(tag);
    if (isBranch && last === 'else') return ignoring(token.getText(), 'else must be the last branch');
    if (last === 'case' && !isBranch && tag !== 'endcase' && token.getText().trim() !== '')
      return ignoring(token.getText(), 'move it after a when');
    if (isBranch || tag.startsWith('end')) open.pop();
    if (isBranch || /^(?:if|unless|case|for|capture|raw)$/u.test(tag)) open.push(tag);
    if (!TypeGuards.isDelimitedToken(token)) continue;
    const words = new Words(TypeGuards.isTagToken(token) ? token.args : token.content, isAnsible);
    if (!words.fit(tag) || words.rest !== '')
      return ignoring(
        words.rest || token.content,
        tag === 'for'
          ? 'filter the list with assign before the loop'
          : 'remove it, or compute the value with assign',
      );
  }
  return undefined;
}
