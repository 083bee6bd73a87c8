/** Python's regular expressions, with counted steps. A native `RegExp` could block a member for hours. */
import { fail } from './data.ts';

/** Offsets are relative. A fork continues at `first`, and at `second` if that fails. */
type Instruction =
  | { readonly atom: RegExp }
  | { readonly save: number }
  | { readonly first: number; readonly second?: number };

export interface Match {
  readonly start: number;
  readonly end: number;
  /** The whole match comes first. */
  readonly groups: readonly (string | undefined)[];
}

const TOKEN = /\[\^?\]?(?:\\.|[^\]\\])*\]|\\.|\(\?:|(?:[*+?]|\{\d+\}|\{\d*,\d*\})\??|./gsu;
const REPEAT = /^(?:([*+?])|\{(\d*)(,?)(\d*)\})(\??)$/u;
const LENGTH_MAX = 1_000;
const WORK_MAX = 500_000;

const unsupported = (): never =>
  fail('unsupported regular expression: use a short one without lookarounds, flags, names or backreferences');

function atomOf(token: string, ignoresCase: boolean, isMultiline: boolean): RegExp {
  const special: Readonly<Record<string, string>> = {
    '.': '[^\\n]',
    '^': isMultiline ? '(?<![^\\n])' : '^',
    $: isMultiline ? '(?![^\\n])' : '(?=\\n?$)',
    '\\A': '^',
    '\\Z': '$',
    '{': '\\{',
    '}': '\\}',
    ']': '\\]',
  };
  const source =
    special[token] ??
    token.replaceAll(/\\(.)/gsu, (escape, sign: string) => {
      if (/[dDsSwWbnrt]/u.test(sign)) return escape;
      return /[a-z\d]/iu.test(sign) ? unsupported() : `\\u{${(sign.codePointAt(0) ?? 0).toString(16)}}`;
    });
  try {
    return new RegExp(source, ignoresCase ? 'iuy' : 'uy');
  } catch {
    return unsupported();
  }
}

function repeated(
  body: readonly Instruction[],
  [, sign, low, comma, high, lazy]: RegExpExecArray,
): Instruction[] {
  const least = Number(sign === undefined ? low : sign === '+');
  let most = sign === '?' ? 1 : Infinity;
  if (comma === '') most = least;
  else if (high) most = Number(high);
  if ((most === Infinity ? least : most) * (body.length + 1) > LENGTH_MAX || most < least) unsupported();
  const fork = (skip: number): Instruction =>
    lazy === '' ? { first: 1, second: skip } : { first: skip, second: 1 };
  const code = Array.from({ length: least }, () => body).flat();
  if (most === Infinity) return [...code, fork(body.length + 2), ...body, { first: -body.length - 1 }];
  for (let left = most - least; left > 0; left -= 1) code.push(fork(left * (body.length + 1)), ...body);
  return code;
}

export function compilePattern(
  pattern: string,
  ignoresCase = false,
  isMultiline = false,
): { code: Instruction[]; groups: number } {
  if (pattern.length > LENGTH_MAX) unsupported();
  const tokens = [...(pattern.match(TOKEN) ?? []), ')'];
  let groups = 1;
  const untilClosed = (): Instruction[] => {
    const code: Instruction[] = [];
    for (let token = tokens.shift(); token !== ')'; token = tokens.shift()) {
      if (token === undefined || code.length > LENGTH_MAX) return unsupported();
      if (token === '|') {
        const other = untilClosed();
        return [{ first: 1, second: code.length + 2 }, ...code, { first: other.length + 1 }, ...other];
      }
      let part: Instruction[];
      if (token === '(') {
        const save = 2 * groups++;
        part = [{ save }, ...untilClosed(), { save: save + 1 }];
      } else part = token === '(?:' ? untilClosed() : [{ atom: atomOf(token, ignoresCase, isMultiline) }];
      const repeat = REPEAT.exec(tokens[0] ?? '');
      if (repeat !== null) tokens.shift();
      code.push(...(repeat === null ? part : repeated(part, repeat)));
    }
    return code;
  };
  const code = [{ save: 0 }, ...untilClosed(), { save: 1 }];
  return tokens.length > 0 || groups > 32 ? unsupported() : { code, groups };
}

/** Python's `finditer`. `charge` counts steps of the template. */
export function* matchesIn(
  text: string,
  pattern: string,
  [ignoresCase, isMultiline]: readonly boolean[],
  charge: (steps: number) => void,
): Generator<Match, undefined> {
  if (/[\u{10000}-\u{10ffff}]/u.test(text) || (/\\[dswb]/iu.test(pattern) && /\P{ASCII}/u.test(text)))
    fail('this regular expression needs ASCII text: use replace');
  const { code, groups } = compilePattern(pattern, ignoresCase, isMultiline);
  charge((code.length + pattern.length) / 4);
  let work = 0;
  const matchAt = (start: number, endMin: number): readonly number[] | undefined => {
    const pending: [step: number, at: number, saved: readonly number[]][] = [[0, start, []]];
    for (let thread = pending.pop(); thread !== undefined; thread = pending.pop())
      for (let [step, at, saved] = thread; ; step += 1) {
        charge(1 / 16);
        if (++work > WORK_MAX) fail('the regular expression needs too many steps: avoid nested repetition');
        const instruction = code[step];
        if (instruction === undefined) {
          if (at >= endMin) return saved;
          break;
        } else if ('atom' in instruction) {
          instruction.atom.lastIndex = at;
          if (!instruction.atom.test(text)) break;
          at = instruction.atom.lastIndex;
        } else if ('save' in instruction) saved = Object.assign([...saved], { [instruction.save]: at });
        else {
          if (instruction.second !== undefined) pending.push([step + instruction.second, at, saved]);
          step += instruction.first - 1;
        }
      }
    return undefined;
  };
  for (let start = 0, endMin = 0; start <= text.length;) {
    const saved = matchAt(start, endMin);
    const end = saved?.[1] ?? start + 1;
    if (saved !== undefined)
      yield {
        start,
        end,
        groups: Array.from({ length: groups }, (_, at) =>
          saved[2 * at] === undefined ? undefined : text.slice(saved[2 * at], saved[2 * at + 1]),
        ),
      };
    endMin = end === start ? end + 1 : end;
    start = end;
  }
  return undefined;
}
