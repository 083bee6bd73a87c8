/**
 * Parses Jinja with @huggingface/jinja. Its own scanner has no line numbers and no `raw`, and trims whitespace differently from
 * Ansible, so the tokens come from here.
 */
import { parse } from '@huggingface/jinja';
import { readTag, tokensOf } from './tag-tokens.ts';
import { BLOCK, DO, INCLUDE, JinjaRefusal, refuse, type Block, type Mark, type Token } from './tree.ts';

const TOKENS_MAX = 200_000;
const DEPTH_MAX = 40;
const KNOWN_TAG = /^(?:(?:end)?(?:if|for|set|macro|filter|block)|elif|else|break|continue)$/u;

export interface Dialect {
  trim_blocks: boolean;
  lstrip_blocks: boolean;
  /** The text is the value of a variable, not a file. */
  readonly isValue: boolean;
}

/** Applies a first line such as `#jinja2: lstrip_blocks: True`. */
function applyHeader(header: string, dialect: Dialect): void {
  for (const setting of header.split(',')) {
    const [name, value = ''] = setting.split(':').map((part) => part.trim());
    if ((name !== 'trim_blocks' && name !== 'lstrip_blocks') || !/^(?:True|False|"\w+"|'\w+')$/u.test(value))
      refuse(
        'the #jinja2 line can set only trim_blocks and lstrip_blocks: use the usual delimiters, and raw for braces',
      );
    // For Python, "False" in quotes is true.
    dialect[name] = value !== 'False';
  }
}

/** The parser has no blocks, so a block becomes a filter. */
function statementTokens(words: readonly string[]): readonly Token[] {
  if (words[0] === 'endblock') return tokensOf(['endfilter'], false);
  if (words[0] !== 'block') return tokensOf(words, false);
  if (words.length !== 2) refuse('a block can have only a name: remove its tags');
  return ['filter', BLOCK].map((value) => ({ type: 'Identifier', value }));
}

class Scanner {
  readonly tokens: (Token | { readonly type: 'Comment'; readonly value: Mark })[] = [];
  /** The line of each token. */
  readonly lines: number[] = [];
  line = 1;
  readonly #text: string;
  readonly #dialect: Dialect;
  #at = 0;
  #depth = 0;

  constructor(text: string, dialect: Dialect) {
    this.#text = text.replaceAll(/\r\n?/gu, '\n').replace(/\n$/u, '');
    this.#dialect = dialect;
  }

  scan(): void {
    const header = /^#jinja2:(.*)\n?/u.exec(this.#text);
    if (header !== null) applyHeader(header[1] ?? '', this.#dialect);
    this.#moveTo(header?.[0].length ?? 0);
    for (let tag; (tag = this.#find(/\{([{%#])([-+]?)/gu)) !== null;) {
      const [opening, kind, sign] = tag;
      this.#textUpTo(tag.index, sign, kind !== '{');
      this.#mark({ line: this.line });
      this.#moveTo(tag.index + opening.length);
      if (kind === '#') this.#comment();
      else if (kind === '%') this.#statement();
      else {
        const { words, sign: after, end } = readTag(this.#text, this.#at, '}}');
        this.#enclose('Expression', tokensOf(words, this.#dialect.isValue));
        this.#close(end, after, false);
      }
    }
    this.#textUpTo(this.#text.length, '', false);
  }

  #comment(): void {
    const end = this.#find(/([-+]?)#\}/gu) ?? refuse('a comment does not end: add #}');
    this.#mark({ comment: this.#text.slice(this.#at, end.index) });
    this.#close(end.index + end[0].length, end[1], true);
  }

  #statement(): void {
    const { words, sign, end } = readTag(this.#text, this.#at, '%}');
    const [name = '', ...rest] = words;
    if (name === 'raw') {
      this.#close(end, sign, false);
      const last = this.#find(/\{%([-+]?)\s*endraw\s*([-+]?)%\}/gu) ?? refuse('raw does not end: add endraw');
      this.#textUpTo(last.index, last[1], true);
      this.#close(last.index + last[0].length, last[2], true);
      return;
    }
    if (name === 'include' || name === 'do')
      this.#enclose('Expression', [
        { type: 'Identifier', value: name === 'do' ? DO : INCLUDE },
        ...tokensOf(['(', ...rest, ')'], false).slice(1),
      ]);
    else if (KNOWN_TAG.test(name)) {
      if (name.startsWith('end')) this.#depth -= 1;
      else if (/^(?:if|for|macro|filter|block)$/u.test(name) || (name === 'set' && !words.includes('=')))
        this.#depth += 1;
      if (this.#depth > DEPTH_MAX) refuse('the tags are nested too deeply: split the template');
      this.#enclose('Statement', statementTokens(words.at(-1) === ':' ? words.slice(0, -1) : words));
    } else
      refuse(
        `the tag "${name.slice(0, 40)}" is not supported: use set or include, or copy the macros and blocks into this file`,
      );
    this.#close(end, sign, true);
  }

  #textUpTo(end: number, sign: string | undefined, isBeforeBlock: boolean): void {
    let value = this.#text.slice(this.#at, end);
    const lineStart = value.lastIndexOf('\n') + 1;
    const beginsLine = lineStart > 0 || this.#at === 0 || this.#text[this.#at - 1] === '\n';
    if (sign === '-') value = value.trimEnd();
    else if (
      sign === '' &&
      isBeforeBlock &&
      this.#dialect.lstrip_blocks &&
      beginsLine &&
      value.slice(lineStart).trim() === ''
    )
      value = value.slice(0, lineStart);
    if (value !== '') this.#add({ type: 'Text', value });
    else if (lineStart > 0) this.#mark('trimmedNewline');
    this.#moveTo(end);
  }

  #close(end: number, sign: string | undefined, isBlock: boolean): void {
    this.#moveTo(end);
    const { line } = this;
    if (sign === '-') this.#moveTo(this.#find(/\S/gu)?.index ?? this.#text.length);
    else if (sign === '' && isBlock && this.#dialect.trim_blocks && this.#text[end] === '\n')
      this.#moveTo(end + 1);
    if (this.line > line) this.#mark('trimmedNewline');
  }

  #find(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    return pattern.exec(this.#text);
  }

  #moveTo(end: number): void {
    for (; this.#at < end; this.#at += 1) if (this.#text[this.#at] === '\n') this.line += 1;
  }

  #mark(value: Mark): void {
    this.#add({ type: 'Comment', value });
  }

  #enclose(kind: 'Expression' | 'Statement', tokens: readonly Token[]): void {
    for (const token of [{ type: `Open${kind}`, value: '' }, ...tokens, { type: `Close${kind}`, value: '' }])
      this.#add(token);
  }

  #add(token: Scanner['tokens'][number]): void {
    this.lines.push(this.line);
    if (this.tokens.push(token) > TOKENS_MAX) refuse('the template has too many tags: split it');
  }
}

/** Throws a `JinjaRefusal` with its line. A `#jinja2` line changes `dialect`. */
export function parseJinja(text: string, dialect: Dialect): Block {
  const scanner = new Scanner(text, dialect);
  // The errors of the parser have no position, so this follows its progress.
  const watched = new Proxy(scanner.tokens, {
    get: (tokens, key): unknown => {
      scanner.line = scanner.lines[Number(key)] ?? scanner.line;
      return Reflect.get(tokens, key);
    },
  });
  try {
    scanner.scan();
    return (parse as unknown as (tokens: unknown) => { readonly body: Block })(watched).body;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const reason =
      error instanceof TypeError
        ? 'a block does not end: add its end tag'
        : `cannot parse this tag (${error.message}): correct or simplify it`;
    throw Object.assign(error instanceof JinjaRefusal ? error : new JinjaRefusal(reason), {
      line: scanner.line,
    });
  }
}
