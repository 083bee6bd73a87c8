/** Reads files and standard input, up to a maximum size. */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { visit } from 'jsonc-parser';
import { TOO_DEEP, tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';

/** Maximum size in bytes. No entry or policy is larger. */
const MAX_INPUT_BYTES = 64 * 1024 * 1024;

/** A text, and its name for error messages. */
export interface InputText {
  readonly name: string;
  readonly text: string;
}

export interface InputContext {
  readonly stdin: AsyncIterable<string | Buffer>;
  readonly out: { warn(text: string): void };
}

/** Reads a file, or standard input for `-`. Errors name the file. */
export async function readInput(context: InputContext, path: string): Promise<InputText> {
  if (path === '-') return { name: 'standard input', text: await readText('standard input', context.stdin) };
  try {
    const info = await stat(path);
    if (info.isDirectory())
      throw new SiteConfigError(
        'invalidInput',
        `${path}: is a directory: pass a file, or - for standard input`,
      );
    if (info.size > MAX_INPUT_BYTES) throw tooLarge(path);
    // A device and a pipe have no size.
    return { name: path, text: await readText(path, createReadStream(path, { highWaterMark: 1024 * 1024 })) };
  } catch (error) {
    throw isSystemError(error)
      ? new SiteConfigError('invalidInput', `${path}: ${describeSystemError(error)}`, { cause: error })
      : error;
  }
}

async function readText(name: string, stream: AsyncIterable<string | Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stream) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    sizeBytes += bytes.length;
    if (sizeBytes > MAX_INPUT_BYTES) throw tooLarge(name);
    chunks.push(bytes);
  }
  return decoded(name, Buffer.concat(chunks));
}

/** Decodes UTF-8 and drops a byte order mark. Throws a usage error if a byte would be replaced. */
function decoded(name: string, bytes: Buffer): string {
  const text = bytes.toString('utf8');
  // Without a byte order mark, English text in UTF-16 is valid UTF-8.
  if (/^(?:\xff\xfe|\xfe\xff|(?:[^\0]\0){2}|(?:\0[^\0]){2})/u.test(bytes.toString('latin1', 0, 4)))
    throw new SiteConfigError('invalidInput', `${name}: is UTF-16, not UTF-8: save the file as UTF-8`);
  if (isUtf8(bytes)) return text.replace(/^\uFEFF/u, '');
  const again = Buffer.from(text);
  const at = bytes.findIndex((byte, position) => byte !== again[position]);
  const line = bytes.subarray(0, at).toString('latin1').split('\n').length;
  const found = `0x${(bytes[at] ?? 0).toString(16)}`;
  throw new SiteConfigError(
    'invalidInput',
    `${name}, line ${String(line)}: byte ${found} is not UTF-8: save the file as UTF-8`,
  );
}

/** Ends every line with LF, so that a text of several lines does not depend on the editor. */
export const withUnixLines = ({ name, text }: InputText): InputText => ({
  name,
  text: text.replace(/\r\n?/gu, '\n'),
});

/** Text from a web page often has this character. It looks like a space, but no format treats it as one. */
export const NO_BREAK_SPACE = {
  character: '\u00a0',
  advice: 'has a no-break space (U+00A0): replace it by a normal space',
} as const;

function tooLarge(name: string): SiteConfigError {
  return new SiteConfigError(
    'invalidInput',
    `${name}: too large: the maximum is ${String(MAX_INPUT_BYTES)} bytes`,
  );
}

export const tooDeep = (where: string): SiteConfigError =>
  new SiteConfigError('invalidInput', `${where}: ${TOO_DEEP}`);

interface SystemError {
  readonly code: string;
  readonly message: string;
}

function isSystemError(error: unknown): error is SystemError {
  return error instanceof Error && 'syscall' in error && 'code' in error && typeof error.code === 'string';
}

function describeSystemError(error: SystemError): string {
  if (error.code === 'ENOENT')
    return 'no such file: pass the path of a text or JSON file, or - for standard input';
  if (error.code === 'EACCES' || error.code === 'EPERM') return 'permission denied';
  return error.message;
}

/** Parses JSON. Errors say what was expected. Refuses what would change without a word: repeated fields and broken characters. */
export function parseJson(
  input: InputText,
  expected: string,
  reviver?: (key: string, value: unknown) => unknown,
): unknown {
  if (input.text.trim() === '')
    throw new SiteConfigError('invalidInput', `${input.name}: is empty, expected ${expected}`);
  const deep = tooDeepAt(input.text);
  if (deep !== undefined)
    throw tooDeep(`${input.name}, line ${String(input.text.slice(0, deep).split('\n').length)}`);
  try {
    const value: unknown = JSON.parse(input.text, reviver);
    checkFields(input);
    return value;
  } catch (error) {
    if (error instanceof SiteConfigError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new SiteConfigError(
      'invalidInput',
      `${input.name}: invalid JSON (${reason}), expected ${expected}`,
      {
        cause: error,
      },
    );
  }
}

/** Throws a usage error for a field that an object has twice, and for half of a surrogate pair. */
function checkFields({ name, text }: InputText): void {
  const objects: Set<string>[] = [];
  const refuse = (line: number, what: string): never => {
    throw new SiteConfigError('invalidInput', `${name}, line ${String(line + 1)}: ${what}`);
  };
  const checkText = (value: unknown, line: number): void => {
    if (typeof value === 'string' && /\p{Surrogate}/u.test(value))
      refuse(line, `${JSON.stringify(value)} contains half of a surrogate pair, which is not a character`);
  };
  visit(text, {
    onObjectBegin: () => void objects.push(new Set()),
    onObjectEnd: () => void objects.pop(),
    onObjectProperty: (field, _offset, _length, line) => {
      checkText(field, line);
      const fields = objects.at(-1);
      if (fields?.has(field) === true)
        refuse(line, `the field ${JSON.stringify(field)} is repeated: merge both`);
      fields?.add(field);
    },
    onLiteralValue: (value, _offset, _length, line) => {
      checkText(value, line);
    },
  });
}
