/** Reads the fields of fstab(5) and of the kernel's lists of mounts. */

/** Returns the fields of a line without its comment: device, mount point, type, options and two numbers. */
export function fstabFields(line: string): readonly string[] {
  return (line.replace(/(?:^|\s)#.*/u, '').match(/\S+/gu) ?? []).map(unescapeOctal);
}

/**
 * Decodes `\` with three octal digits. Each escape is one byte, so a character can need several. Bytes that are not UTF-8
 * become U+FFFD.
 */
export function unescapeOctal(field: string): string {
  return field.replace(/(?:\\[0-3][0-7]{2})+/gu, (escapes) => {
    const digits = escapes.split('\\').slice(1);
    return Buffer.from(digits.map((byte) => Number.parseInt(byte, 8))).toString();
  });
}
