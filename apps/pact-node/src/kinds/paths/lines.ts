/** Puts lines or a block into a text, and takes them out again. Pure. A text has one character per byte, so other lines keep their bytes. */
import type { EditRules } from '@pact-journal/boot-files/internal/protocol';

/** A text without and with an edit. */
export interface EditedText {
  readonly base: string;
  readonly result: string;
}

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/u, '').split('\n'));
const joined = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

function matcher(pattern: string): (line: string) => boolean {
  const expression = new RegExp(pattern);
  return (line) => expression.test(Buffer.from(line, 'latin1').toString());
}

function inserted(
  lines: readonly string[],
  added: readonly string[],
  { before, after }: EditRules,
): readonly string[] {
  const anchor =
    before === undefined
      ? after === undefined
        ? -1
        : lines.findLastIndex(matcher(after))
      : lines.findIndex(matcher(before));
  const at = anchor < 0 ? lines.length : anchor + Number(before === undefined);
  return [...lines.slice(0, at), ...added, ...lines.slice(at)];
}

/** A new line takes the place of the first line that its own pattern replaces. */
function withLines(
  lines: readonly string[],
  declared: readonly string[],
  rules: EditRules,
): readonly string[] {
  const patterns = (rules.replaces ?? []).map(matcher);
  const [wanted, missing] = [new Set(declared), new Set(declared)];
  for (const line of lines) missing.delete(line);
  const hasAnchor = (rules.before ?? rules.after) !== undefined;
  const kept = lines.flatMap((line) => {
    const matching = patterns.filter((matches) => matches(line));
    if (wanted.has(line) || matching.length === 0) return line;
    const fits = (each: string): boolean =>
      matching.some((matches) => matches(each)) || (wanted.size === 1 && !hasAnchor);
    return [...missing].filter((each) => fits(each) && missing.delete(each));
  });
  return inserted(kept, [...missing], rules);
}

const isMarker =
  (word: string) =>
  (line: string): boolean =>
    line.endsWith(` ${word} pact-journal`);

function blockIn(lines: readonly string[]): readonly [start: number, end: number] | undefined {
  const [start, end] = [lines.findIndex(isMarker('BEGIN')), lines.findLastIndex(isMarker('END'))];
  if (start > end || (start < 0 && end >= 0)) throw new Error('a marker line of the block is missing');
  return start < 0 ? undefined : [start, end + 1];
}

function withBlock(
  lines: readonly string[],
  declared: readonly string[],
  rules: EditRules,
): readonly string[] {
  const comment = Buffer.from(rules.comment ?? '#').toString('latin1');
  const [block, found] = [
    [`${comment} BEGIN pact-journal`, ...declared, `${comment} END pact-journal`],
    blockIn(lines),
  ];
  return found === undefined
    ? inserted(lines, block, rules)
    : [...lines.slice(0, found[0]), ...block, ...lines.slice(found[1])];
}

export function edited(text: string, content: string, rules: EditRules): string {
  const result = joined(
    (rules.edit === 'block' ? withBlock : withLines)(linesOf(text), linesOf(content), rules),
  );
  return result === `${text}\n` ? text : result;
}

/** Takes out the first of these edits that fits exactly, or else the first one. What other programs have changed since then stays. */
export function unedited(text: string, edits: readonly EditedText[]): string {
  const exact = edits.find(({ base, result }) => text === result || text === base);
  if (exact !== undefined || edits[0] === undefined) return exact?.base ?? text;
  const [base, result, lines] = [linesOf(edits[0].base), linesOf(edits[0].result), linesOf(text)];
  if (result.some(isMarker('BEGIN'))) {
    const [start, end] = blockIn(lines) ?? [0, 0];
    return joined(lines.toSpliced(start, end - start));
  }
  const [former, applied, present] = [new Set(base), new Set(result), new Set(lines)];
  const kept = lines.filter((line) => former.has(line) || !applied.has(line));
  let at = 0;
  for (const line of base) {
    if (applied.has(line) || present.has(line)) at = Math.max(at, kept.indexOf(line, at) + 1);
    else kept.splice(at++, 0, line);
  }
  return joined(kept);
}
