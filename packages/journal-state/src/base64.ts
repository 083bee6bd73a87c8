/** Returns the length of the decoded text, so that you can check a limit before decoding. */
export function base64DecodedLength(text: string): number {
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  return Math.max(0, Math.floor(text.length / 4) * 3 - padding);
}

/**
 * Decodes base64 (RFC 4648, section 4). Padding is required, white space is forbidden, and unused bits must be zero. So
 * all members accept the same texts. Returns undefined if the text is invalid.
 */
export function decodeBase64(text: string): Uint8Array | undefined {
  // The result has its own memory, and is no `Buffer`, whose `slice` and JSON differ.
  const bytes = new Uint8Array(Buffer.byteLength(text, 'base64'));
  Buffer.from(bytes.buffer).write(text, 'base64');
  // `Buffer` reads leniently, and writes only the strict form.
  return encodeBase64(bytes) === text ? bytes : undefined;
}

/** Encodes bytes as base64 (RFC 4648, section 4) with padding. */
export function encodeBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
}
