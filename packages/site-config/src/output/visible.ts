/**
 * Makes text from other people and machines safe for a terminal. Such text must not start a new line, change colors or
 * reverse the direction of text.
 */

/**
 * Control characters, line and paragraph separators, lone surrogates, and invisible characters. The two joiners are
 * allowed, because some scripts and emoji need them.
 */
const UNSEEN = /(?![\u200C\u200D])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

const SHORT_SIGNS: ReadonlyMap<string, string> = new Map([
  ['\n', String.raw`\n`],
  ['\r', String.raw`\r`],
  ['\t', String.raw`\t`],
]);

/** Returns the text on one line. Replaces unsafe characters with signs such as `\n` or `\u202e`. */
export function visibleText(text: string): string {
  return text.replaceAll(UNSEEN, (character) => SHORT_SIGNS.get(character) ?? codeUnits(character));
}

/**
 * Replaces unsafe characters in a JSON document with escape sequences. The meaning and the line breaks stay the same. A
 * carriage return is replaced too, because the text after it would cover the line.
 */
export function visibleJson(json: string): string {
  return json.replaceAll(UNSEEN, (character) =>
    character === '\n' || character === '\t' ? character : visibleText(character),
  );
}

/** Returns JSON escapes: `\u001b`, or two of them for a character beyond U+FFFF. */
function codeUnits(character: string): string {
  return Array.from({ length: character.length }, (_, at) => {
    const code = character.charCodeAt(at).toString(16).padStart(4, '0');
    return String.raw`\u` + code;
  }).join('');
}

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
