/**
 * Makes text from other people and machines safe for a terminal. Such text must not start a new line, change colors or
 * reverse the direction of text.
 */
import { visibleJson } from '@pact-journal/site-config/internal/text';

export { visibleJson, visibleText } from '@pact-journal/site-config/internal/text';

/** Spaces of every width, and invisible characters. U+2800 is an empty Braille pattern. */
const BLANKS = /[\p{Zs}\p{Default_Ignorable_Code_Point}\u2800]{8,}/gu;

/**
 * Replaces runs of more than `longest` spaces with their number. A terminal wraps long lines, so the text after such a run could
 * look like a separate line.
 */
export function markSpaces(text: string, longest = 7): string {
  return text.replaceAll(BLANKS, (run) => (run.length > longest ? ` [${String(run.length)} spaces] ` : run));
}

/**
 * Replaces unsafe characters in the texts of a JSON log line, so that they are also visible after parsing. Stack traces
 * keep their lines.
 */
export function visibleLogLine(json: string): string {
  return visibleJson(json).replaceAll(/\\(?:([bfrtu]|n(?! {4}at ))|.)/gu, (escape, unseen?: string) =>
    unseen === undefined ? escape : `\\${escape}`,
  );
}
