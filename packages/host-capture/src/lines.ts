/** Finds the line around a position in a text. */

/** Maximum number of characters before and after the position. This keeps files with one very long line fast. */
const LINE_CONTEXT_CHARACTERS = 512;

export function lineAround(text: string, index: number, length: number): string {
  const before = text.slice(Math.max(0, index - LINE_CONTEXT_CHARACTERS), index);
  const after = text.slice(index + length, index + length + LINE_CONTEXT_CHARACTERS);
  const middle = text.slice(index, index + length);
  return before.slice(before.lastIndexOf('\n') + 1) + middle + (/^[^\n]*/.exec(after)?.[0] ?? '');
}

/** Comments are documentation: a password there is only an example. */
export function isComment(line: string): boolean {
  return /^[ \t]*(?:#|;|\/\/[ \t]|\*[ \t]|<!--|--[ \t])/.test(line);
}

export function isCommentAt(text: string, index: number): boolean {
  return isComment(lineAround(text, index, 1));
}
