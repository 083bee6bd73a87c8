/** Reads the fields of fstab(5) and of the kernel's lists of mounts. */
import { isUtf8 } from 'node:buffer';

/** Returns the fields of a line without its comment: device, mount point, type, options and two numbers. */
export function fstabFields(line: string): readonly string[] {
  return (line.replace(/(?:^|\s)#.*/u, '').match(/\S+/gu) ?? []).map(unescapeOctal);
}

/** Decodes `\` with three octal digits. Each escape is one byte, so a character can need several. */
export function unescapeOctal(field: string): string {
  return field.replace(/(?:\\[0-3][0-7]{2})+/gu, (escapes) => {
    const digits = escapes.split('\\').slice(1);
    const bytes = Buffer.from(digits.map((byte) => Number.parseInt(byte, 8)));
    return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
  });
}
