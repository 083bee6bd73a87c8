/** Puts lines or a block into a text, and takes them out again. Pure. A text has one character per byte, so other lines keep their bytes. */
import type { EditRules } from '@pact-journal/boot-files/internal/protocol';

/** A text without and with an edit. */
export interface EditedText {
  readonly base: string;
  readonly result: string;
}

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/u, '').split('\n'));
const joined = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
/** The end of a line makes no difference. */
const bare = (line: string): string => line.replace(/\r$/u, '');
const setOf = (lines: readonly string[]): Set<string> => new Set(lines.map(bare));
/** Gives a new line the end that the first one of the text has. */
const endedLike = ([first]: readonly string[], line: string): string =>
  first?.endsWith('\r') === true ? `${bare(line)}\r` : line;

function matcher(pattern: string): (line: string) => boolean {
  const expression = new RegExp(pattern);
  return (line) => expression.test(Buffer.from(bare(line), 'latin1').toString());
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
  const [wanted, present] = [setOf(declared), setOf(lines)];
  const missing = new Set(
    declared.filter((line) => !present.has(bare(line))).map((line) => endedLike(lines, line)),
  );
  const hasAnchor = (rules.before ?? rules.after) !== undefined;
  const kept = lines.flatMap((line) => {
    const matching = patterns.filter((matches) => matches(line));
    if (wanted.has(bare(line)) || matching.length === 0) return line;
    const fits = (each: string): boolean =>
      matching.some((matches) => matches(each)) || (wanted.size === 1 && !hasAnchor);
    return [...missing].filter((each) => fits(each) && missing.delete(each));
  });
  return inserted(kept, [...missing], rules);
}

/** `label`: `pact-journal`, and the name of a part. */
function blockIn(lines: readonly string[], label: string): readonly [start: number, end: number] | undefined {
  const start = lines.findIndex((line) => bare(line).endsWith(` BEGIN ${label}`));
  const end = lines.findLastIndex((line) => bare(line).endsWith(` END ${label}`));
  if (start > end || (start < 0 && end >= 0)) throw new Error('a marker line of the block is missing');
  return start < 0 ? undefined : [start, end + 1];
}

function withBlock(
  lines: readonly string[],
  declared: readonly string[],
  rules: EditRules,
): readonly string[] {
  const comment = Buffer.from(rules.comment ?? '#').toString('latin1');
  const label = `pact-journal ${rules.part ?? ''}`.trim();
  const block = [`${comment} BEGIN ${label}`, ...declared, `${comment} END ${label}`].map((line) =>
    endedLike(lines, line),
  );
  const found = blockIn(lines, label);
  if (found === undefined) return inserted(lines, block, rules);
  const isThere = joined(lines.slice(...found).map(bare)) === joined(block.map(bare));
  return isThere ? lines : [...lines.slice(0, found[0]), ...block, ...lines.slice(found[1])];
}

export function edited(text: string, content: string, rules: EditRules): string {
  const all = [{ ...rules, start: 0 }, ...(rules.parts ?? [])];
  const result = joined(
    all.reduce<readonly string[]>((lines, each, at) => {
      const declared = linesOf(content.slice(each.start, all[at + 1]?.start));
      return (each.edit === 'block' ? withBlock : withLines)(lines, declared, each);
    }, linesOf(text)),
  );
  return result === `${text}\n` ? text : result;
}

/** Takes out the first of these edits that fits exactly, or else the first one. What other programs have changed since then stays. */
export function unedited(text: string, edits: readonly EditedText[]): string {
  const exact = edits.find(({ base, result }) => text === result || text === base);
  if (exact !== undefined || edits[0] === undefined) return exact?.base ?? text;
  const labels = edits[0].result.match(/(?<= BEGIN )pact-journal(?: [\w-]+)?$/gmu) ?? [];
  const withoutBlocks = (whole: string): string[] => {
    const left = linesOf(whole);
    for (const label of labels) {
      const [start, end] = blockIn(left, label) ?? [0, 0];
      left.splice(start, end - start);
    }
    return left;
  };
  const [base, lines] = [withoutBlocks(edits[0].base), withoutBlocks(text)];
  const [former, applied, present] = [setOf(base), setOf(withoutBlocks(edits[0].result)), setOf(lines)];
  const kept = lines.filter((line) => former.has(bare(line)) || !applied.has(bare(line)));
  const bareKept = kept.map(bare);
  let at = 0;
  for (const line of base.map(bare)) {
    if (applied.has(line) || present.has(line)) at = Math.max(at, bareKept.indexOf(line, at) + 1);
    else {
      bareKept.splice(at, 0, line);
      kept.splice(at++, 0, endedLike(lines, line));
    }
  }
  return joined(kept);
}
