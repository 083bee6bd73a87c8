/** Handles JSON of any depth. `JSON.parse` needs no stack, but `JSON.stringify` does, and each process has its own limit. */
import type { JsonValue } from './commands.ts';

/** The most levels of arrays and objects in a new value. Older entries can have more. */
export const DEPTH_MAX = 256;
export const TOO_DEEP = `it has more than ${DEPTH_MAX} levels of arrays and objects; flatten it, or store it as a string`;

/** Returns true if a JSON text has more than `depthMax` levels. */
export function isDeeperThan(json: string, depthMax: number): boolean {
  let opened = 0;
  for (const sign of '[{')
    for (let at = json.indexOf(sign); at >= 0 && opened <= depthMax; at = json.indexOf(sign, at + 1))
      opened += 1;
  if (opened <= depthMax) return false;
  for (let at = 0, depth = 0; at < json.length; at += 1) {
    const sign = json[at];
    if (sign === '"') at = endOfString(json, at);
    else if (sign === ']' || sign === '}') depth -= 1;
    else if ((sign === '[' || sign === '{') && (depth += 1) > depthMax) return true;
  }
  return false;
}

function endOfString(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); end >= 0; end = json.indexOf('"', end + 1)) {
    let escapes = 0;
    while (json[end - 1 - escapes] === '\\') escapes += 1;
    if (escapes % 2 === 0) return end;
  }
  return json.length;
}

/** Returns what `JSON.stringify` returns for a parsed value if the stack is large enough. */
export function stringify(value: JsonValue): string {
  try {
    return JSON.stringify(value);
  } catch {
    return stringifyInLoop(value);
  }
}

function stringifyInLoop(root: JsonValue): string {
  const parts: string[] = [];
  const textOf = (value: JsonValue): string | object =>
    typeof value === 'object' && value !== null ? value : JSON.stringify(value);
  /** What is left to write, the last part first. */
  const left = [textOf(root)];
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    if (typeof next === 'string') {
      parts.push(next);
      continue;
    }
    const isArray = Array.isArray(next);
    parts.push(isArray ? '[' : '{');
    left.push(isArray ? ']' : '}');
    for (const [at, [name, value]] of Object.entries(next).reverse().entries()) {
      if (at > 0) left.push(',');
      left.push(textOf(value as JsonValue));
      if (!isArray) left.push(`${JSON.stringify(name)}:`);
    }
  }
  return parts.join('');
}
