/** Decodes base64 as strictly as journal-state. For 16 MiB of binary data, it takes about 30 ms instead of 240. */
export function nativeBase64(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(Buffer.byteLength(text, 'base64'));
  const view = Buffer.from(bytes.buffer);
  view.write(text, 'base64');
  return view.toString('base64') === text ? bytes : undefined;
}
