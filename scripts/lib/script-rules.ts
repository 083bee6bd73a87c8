/** Decides which check covers a script. */
import { readFileSync } from 'node:fs';

/** Files that are older than these checks, and that they would refuse. The list only gets shorter. */
export const EXEMPT: ReadonlySet<string> = new Set(
  readFileSync(new URL('exempt-scripts.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n'),
);

/** Returns true for code that the type check and its lint rules do not read. A declaration file describes older code. */
export function escapesTypeCheck(file: string, text: string): boolean {
  if (/\.tsx?$|\.d\.[cm]ts$/u.test(file)) return false;
  return /\.(?:[cm]?jsx?|[cm]ts)$/u.test(file) || /^#!.*\bnode\b/u.test(text);
}

export function isShell(file: string, text: string): boolean {
  return /\.(?:ba)?sh$/u.test(file) || /^#!.*\b(?:ba|da|k)?sh\b/u.test(text);
}

export function isPython(file: string, text: string): boolean {
  return file.endsWith('.py') || /^#!.*\bpython/u.test(text);
}

/** Returns true if `file` is one of the paths or is below one. All are relative to the root, which is `.`. */
export function isWithin(paths: readonly string[], file: string): boolean {
  return paths.some((path) => path === '.' || `${file}/`.startsWith(`${path}/`));
}
