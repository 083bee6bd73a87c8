/** Reads the words of one Jinja tag, and rewrites the forms that the parser lacks into ones that it has. */
import { PARENTHESES, refuse, TUPLE, type Token } from './tree.ts';

const WORD =
  /"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'|(?<!\.)\d+\.\d\w*|\w+|[=!<>]=|\*\*|\/\/|\s+|./suy;
const WORDS_MAX = 2_000;
const DEPTH_MAX = 40;

const SIGNS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    OpenParen: '(',
    CloseParen: ')',
    OpenSquareBracket: '[',
    CloseSquareBracket: ']',
    OpenCurlyBracket: '{',
    CloseCurlyBracket: '}',
    Comma: ',',
    Dot: '.',
    Colon: ':',
    Pipe: '|',
    Equals: '=',
    ComparisonBinaryOperator: '== != < <= > >=',
    AdditiveBinaryOperator: '+ - ~',
    MultiplicativeBinaryOperator: '* / // %',
    ExponentiationBinaryOperator: '**',
  }).flatMap(([type, signs]) => signs.split(' ').map((sign) => [sign, type] as const)),
);

const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  t: '\t',
  r: '\r',
  a: '\x07',
  b: '\b',
  f: '\f',
  v: '\v',
  '\n': '',
  '\\': '\\',
  "'": "'",
  '"': '"',
};

const unescaped = (text: string): string =>
  text.replaceAll(/\\([0-7]{1,3}|x[\da-fA-F]{2}|u[\da-fA-F]{4}|.)/gsu, (whole, code: string) => {
    if (/^[0-7]/u.test(code)) return String.fromCharCode(parseInt(code, 8));
    if (/^[xu]./u.test(code)) return String.fromCharCode(parseInt(code.slice(1), 16));
    return /[xuUN\P{ASCII}]/u.test(code)
      ? refuse(`${whole} is not supported: write the character itself`)
      : (ESCAPES[code] ?? whole);
  });

const depthChange = (word = ''): number => Number(/^[([{]$/u.test(word)) - Number(/^[)\]}]$/u.test(word));

/** Returns the words from `start` to the end of the tag, its sign for whitespace, and the position after it. */
export function readTag(
  text: string,
  start: number,
  closing: string,
): { words: string[]; sign: string; end: number } {
  const words: string[] = [];
  for (let at = start, depth = 0; ;) {
    const sign = depth > 0 ? undefined : ['', '-', '+'].find((each) => text.startsWith(each + closing, at));
    if (sign !== undefined) return { words, sign, end: at + sign.length + closing.length };
    WORD.lastIndex = at;
    const [word] = WORD.exec(text) ?? refuse(`a tag does not end: close its brackets, and add ${closing}`);
    at += word.length;
    depth += depthChange(word);
    if (word.trim() !== '') words.push(word);
    if (depth > DEPTH_MAX || words.length > WORDS_MAX)
      refuse('a tag is too long or nested too deeply: split it with set');
  }
}

/** Returns the position of the bracket that closes the one at `start`, and whether there is a comma directly inside. */
function bracketsAt(words: readonly string[], start: number): { end: number; hasComma: boolean } {
  let [end, depth, hasComma] = [start, 1, false];
  while (depth > 0 && ++end < words.length) {
    depth += depthChange(words[end]);
    hasComma ||= depth === 1 && words[end] === ',';
  }
  return { end, hasComma };
}

/** A test has the precedence of a filter, so `is not in x` becomes `| is_in(x) | not`. */
function rewriteTest(words: string[], at: number): void {
  const isNegated = words[at + 1] === 'not';
  words.splice(at, isNegated ? 2 : 1, '|');
  joinDottedName(words, at + 1);
  words[at + 1] = `is_${words[at + 1] ?? ''}`;
  let end = at + 2;
  if (words[end] === '(') end = bracketsAt(words, end).end + 1;
  else if (/^(?!(?:else|or|and|if|is)$)[\w"'[{]/u.test(words[end] ?? '')) {
    do
      end = depthChange(words[end]) > 0 ? bracketsAt(words, end).end + 1 : end + (words[end] === '.' ? 2 : 1);
    while (/^[.[(]$/u.test(words[end] ?? ''));
    words.splice(end, 0, ')');
    words.splice(at + 2, 0, '(');
    end += 2;
  }
  if (isNegated) words.splice(end, 0, '|', 'not');
}

function joinDottedName(words: string[], at: number): void {
  while (words[at + 1] === '.') words.splice(at, 3, words.slice(at, at + 3).join(''));
}

/** `keepsBackslashes`: in the outputs of a variable's value, Ansible reads no escapes. */
export function tokensOf(given: readonly string[], keepsBackslashes: boolean): Token[] {
  const words = [...given];
  const tokens: Token[] = [];
  for (let at = 0; at < words.length; at += 1) {
    const previous = words[at - 1] ?? '';
    if (words[at] === 'is' && previous !== '.') rewriteTest(words, at);
    else if (previous === '|') joinDottedName(words, at);
    const word = words[at] ?? '';
    // The parser drops parentheses, but `(a < b) == c` differs from `a < b == c`.
    if (word === '(' && /^(?:|[^\w)\]"']+|and|or|not|in|if|elif|else)$/u.test(previous)) {
      const { end, hasComma } = bracketsAt(words, at);
      tokens.push({ type: 'Identifier', value: hasComma || end === at + 1 ? TUPLE : PARENTHESES });
    }
    if (/^["']./su.test(word))
      tokens.push({
        type: 'StringLiteral',
        value: keepsBackslashes ? word.slice(1, -1) : unescaped(word.slice(1, -1)),
      });
    else if (/^[a-z_]/iu.test(word)) tokens.push({ type: 'Identifier', value: word });
    else if (/^\d{1,15}(?:\.\d+)?$/u.test(word)) tokens.push({ type: 'NumericLiteral', value: word });
    else
      tokens.push({
        type: SIGNS.get(word) ?? refuse(`unexpected "${word.slice(0, 40)}": remove it, or put it in quotes`),
        value: word,
      });
  }
  return tokens;
}
