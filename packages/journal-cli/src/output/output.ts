/** Prints data to stdout and notes to stderr. Colors and progress appear only on terminals. */
import { randomUUID } from 'node:crypto';
import { cutLongWords } from '@pact-journal/utilities/internal/text';
import { markSpaces, visibleJson, visibleText } from '@pact-journal/site-config/internal/text';
import { NameCache } from './author-names.ts';
import { ContentCache } from './contents.ts';

/** The methods of a stream that the command line uses. */
export interface TextStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string | Uint8Array): boolean;
}

/**
 * Replaces ESC in the program's own colors until a line is printed. It is random, so text from the journal cannot
 * contain it. Any real ESC in a line comes from such text.
 */
let colorMark: string | undefined;

/** Longer runs of spaces come from the journal, because the columns of the program are narrower. */
const OWN_SPACES_MAX = 30;

const ESCAPE = String.fromCharCode(27);

type Style = (text: string) => string;

export interface Colors {
  readonly bold: Style;
  readonly dim: Style;
  readonly red: Style;
  readonly green: Style;
  readonly yellow: Style;
}

/** The numbers are SGR parameters: one turns a style on, the other turns it off. */
function createColors(enabled: boolean): Colors {
  const mark = enabled ? (colorMark ??= randomUUID()) : '';
  const style =
    (on: number, off: number): Style =>
    (text) =>
      enabled ? `${mark}[${String(on)}m${text}${mark}[${String(off)}m` : text;
  return {
    bold: style(1, 22),
    dim: style(2, 22),
    red: style(31, 39),
    green: style(32, 39),
    yellow: style(33, 39),
  };
}

export class Output {
  readonly #stdout: TextStream;
  readonly #stderr: TextStream;
  /** Colors for stdout. They do nothing without a terminal or with NO_COLOR. */
  readonly colors: Colors;
  readonly errorColors: Colors;
  readonly names = new NameCache();
  readonly contents = new ContentCache();
  unwrapsLists = false;
  /** Changes notes, warnings and errors. */
  reword = (text: string): string => text;

  constructor(stdout: TextStream, stderr: TextStream, env: Readonly<Record<string, string | undefined>>) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    const allowed = (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb';
    this.colors = createColors(allowed && stdout.isTTY === true);
    this.errorColors = createColors(allowed && stderr.isTTY === true);
  }

  /** True if stdout is a terminal. */
  get isTerminal(): boolean {
    return this.#stdout.isTTY === true;
  }

  /** True if stderr is a terminal. */
  get isErrorTerminal(): boolean {
    return this.#stderr.isTTY === true;
  }

  /** Width of the terminal in columns, or 100 without a terminal. */
  get columns(): number {
    return this.#stdout.columns ?? 100;
  }

  /** Replaces control characters and long runs of spaces with visible text, except the program's own colors. */
  printable(text: string): string {
    const visible = markSpaces(visibleText(text), OWN_SPACES_MAX);
    return colorMark === undefined ? visible : visible.replaceAll(colorMark, ESCAPE);
  }

  /** Prints one line of data to stdout. The text can come from the journal. */
  line(text: string): void {
    this.#stdout.write(`${this.printable(text)}\n`);
  }

  /** Prints the program's own text to stdout, unchanged. Never use it for text from the journal. */
  raw(text: string): void {
    this.#stdout.write(text);
  }

  /** Prints the content of a file to stdout: every byte, or readable text on a terminal. */
  content(bytes: Uint8Array): void {
    this.#stdout.write(this.isTerminal ? visibleJson(Buffer.from(bytes).toString()) : bytes);
  }

  /** Prints one JSON document as one line to stdout. With `--json-lines`, prints the `items` that it wraps instead. */
  json(value: unknown, items: readonly unknown[] = [value]): void {
    for (const each of this.unwrapsLists ? items : [value])
      this.#stdout.write(`${visibleJson(JSON.stringify(each))}\n`);
  }

  /** Prints the program's own text to stderr, unchanged. */
  remark(text: string): void {
    this.#stderr.write(text);
  }

  /** Prints a note to stderr. */
  note(text: string): void {
    this.#errorLine(this.errorColors.dim(text));
  }

  /** Prints a warning to stderr. */
  warn(text: string): void {
    this.#errorLine(`${this.errorColors.yellow('warning:')} ${text}`);
  }

  /** Prints the error of a command to stderr. */
  failure(text: string): void {
    this.#errorLine(`${this.errorColors.red('pact-journal:')} ${cutLongWords(text)}`);
  }

  #errorLine(text: string): void {
    this.#stderr.write(`${this.printable(this.reword(text))}\n`);
  }
}
