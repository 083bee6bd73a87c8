/** Recognizes bytes of compressed data that only look like text. About every second megabyte contains something like `pw=x`. */

/** Ten readable characters in a row are rarely chance. */
const READABLE = /^[\t -~]{10}/u;

const CONTEXT_BYTES = 256;

/** Compressed data has nearly all 32 control characters in the context. Text has a few, such as tabs and line ends. */
const CONTROL_CHARACTERS_MIN = 12;

/** Returns true if `index` is amid binary data, and little text begins there. `text` has one byte per character. */
export function isChanceMatch(text: string, index: number): boolean {
  if (READABLE.test(text.slice(index))) return false;
  const context = text.slice(Math.max(0, index - CONTEXT_BYTES), index + CONTEXT_BYTES);
  return new Set(context.match(/[^ -\u{10ffff}]/gu)).size >= CONTROL_CHARACTERS_MIN;
}
