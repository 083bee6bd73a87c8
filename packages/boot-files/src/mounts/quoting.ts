/** Quotes the values in a unit. */

/** In a unit, `%` begins a specifier. */
export const literal = (text: string): string => text.replaceAll('%', '%%');

/** Returns the value of `ExecStart`. */
export function commandLine(...words: readonly string[]): string {
  const quoted = words.map((word) =>
    /^[^\s"'\\;]+$/u.test(word) ? word : `"${word.replaceAll(/["\\]/gu, '\\$&')}"`,
  );
  return literal(quoted.join(' ')).replaceAll('$', () => '$$');
}
