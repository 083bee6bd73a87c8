/** Returns true if a text fits on one line of a configuration file. */
export function isOneLine(text: string): boolean {
  return !/[\p{Cc}\u2028\u2029]/u.test(text.replaceAll('\t', ' ')) && !text.endsWith('\\');
}

/** Decodes UTF-8, and replaces invalid bytes. */
export const textIn = (content: Uint8Array): string =>
  new TextDecoder('utf-8', { ignoreBOM: true }).decode(content);
