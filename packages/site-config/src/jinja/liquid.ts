/** Writes Liquid. */

/** An expression. Its form decides where it needs parentheses. */
export interface Code {
  readonly form: 'path' | 'literal' | 'comparison' | 'and' | 'or' | 'pipeline';
  readonly text: string;
  /** The value of a literal. */
  readonly value?: unknown;
}

/** Words that LiquidJS does not read as names. */
export const RESERVED: readonly string[] =
  'true false nil null empty blank and or not contains continue forloop node nodes groups variables vcluster'.split(
    ' ',
  );

export const path = (text: string): Code => ({ form: 'path', text });

/** `%}` would end a tag even inside of a string. */
export const literal = (value: unknown): Code => ({
  form: 'literal',
  text: value === null ? 'nil' : JSON.stringify(value).replaceAll('%}', '%\\}'),
  value,
});

export const operand = ({ form, text }: Code): string =>
  form === 'path' || form === 'literal' ? text : `(${text})`;

export function piped(input: Code, filter: string, ...values: readonly Code[]): Code {
  const call = values.length === 0 ? filter : `${filter}: ${values.map(operand).join(', ')}`;
  return { form: 'pipeline', text: `${input.form === 'pipeline' ? input.text : operand(input)} | ${call}` };
}

export const compared = (left: Code, sign: string, right: Code): Code => ({
  form: 'comparison',
  text: `${operand(left)} ${sign} ${operand(right)}`,
});

export const logical = (form: 'and' | 'or', ...sides: readonly Code[]): Code => ({
  form,
  text: sides
    .map((side) => (side.form === form || side.form === 'comparison' ? side.text : operand(side)))
    .join(` ${form} `),
});

export function item(owner: Code, key: Code): Code {
  if (owner.form !== 'path' || operand(key) !== key.text) return piped(owner, 'item', key);
  return path(
    typeof key.value === 'string' && /^[a-z_]\w*$/iu.test(key.value)
      ? `${owner.text}.${key.value}`
      : `${owner.text}[${key.text}]`,
  );
}

export const collection = (kind: 'list' | 'tuple' | 'dict', [first, ...others]: readonly Code[]): Code =>
  first === undefined
    ? piped(literal(''), kind === 'dict' ? kind : 'list')
    : piped(first, `${kind}_of`, ...others);

export class LiquidWriter {
  length = 0;
  readonly #parts: string[] = [];
  #text = '';

  text(text: string): void {
    this.#text += text;
    this.length += text.length;
  }

  tag(content: string): void {
    this.#add(`{% ${content} %}`);
  }

  output({ text }: Code): void {
    this.#add(`{{ ${text} }}`);
  }

  /** Starts a new line after a tag. The line break is not part of the output. */
  breakLine(): void {
    const last = this.#parts.at(-1);
    if (this.#text === '' && last?.endsWith('}') === true)
      this.#parts.splice(-1, 1, `${last.slice(0, -2)}-${last.slice(-2)}\n`);
  }

  /** `getsNewline`: the output ends with a newline anyway, so the last line can have one. */
  finish(getsNewline: boolean): string {
    this.breakLine();
    if (getsNewline && this.#text !== '' && !this.#text.endsWith('\n')) this.text('\n');
    this.#add('');
    return this.#parts.join('');
  }

  #add(markup: string): void {
    this.#parts.push(this.#text.replaceAll(/\{[{%]+|\{$/gu, '{{ "$&" }}'), markup);
    this.#text = '';
    this.length += markup.length;
  }
}
