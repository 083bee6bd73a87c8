/** Shortens long names and arguments in messages. */

const LONG_WORD = /\S{301,}/gu;

/** Keeps only the start and the end of words with more than 300 characters. */
export function cutLongWords(text: string): string {
  return text.replaceAll(LONG_WORD, (word) => `${word.slice(0, 200)}…${word.slice(-40)}`);
}
