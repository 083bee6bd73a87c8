import { decodeUtf8, encodeUtf8 } from './canonical.ts';

const PADDING = 0x3d;

const CODE_OF = encodeUtf8('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/');

let faster: typeof decodeBase64 | undefined;

/** Lets `decodeBase64` use the host's decoder, which must give the same results. @internal */
export function decodeBase64With(decode: typeof decodeBase64): void {
  faster = decode;
}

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
  if (faster !== undefined) return faster(text);
  let binary: string;
  try {
    binary = atob(text);
  } catch {
    return undefined;
  }
  // `atob` is lenient, and `btoa` writes only the strict form.
  if (btoa(binary) !== text) return undefined;
  // Most large contents are ASCII. For 12 MB, a loop can block for 400 ms until V8 has compiled it.
  const utf8 = encodeUtf8(binary);
  if (utf8.length === binary.length) return utf8;
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/** Encodes bytes as base64 (RFC 4648, section 4) with padding. */
export function encodeBase64(bytes: Uint8Array): string {
  const codes = new Uint8Array(Math.ceil(bytes.length / 3) * 4).fill(PADDING);
  let at = 0;
  for (let i = 0; i < bytes.length; i += 3) {
    const rest = bytes.length - i;
    const group = ((bytes[i] ?? 0) << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0);
    codes[at] = CODE_OF[group >> 18] ?? 0;
    codes[at + 1] = CODE_OF[(group >> 12) & 63] ?? 0;
    if (rest > 1) codes[at + 2] = CODE_OF[(group >> 6) & 63] ?? 0;
    if (rest > 2) codes[at + 3] = CODE_OF[group & 63] ?? 0;
    at += 4;
  }
  return decodeUtf8(codes);
}
