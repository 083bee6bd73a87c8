/**
 * Reads single members of a large JSON document. The whole document can be too long for a string of JavaScript, and its
 * end can be missing.
 */

/** A member of an object or an array. `key` is empty in an array. */
export interface JsonMember {
  readonly key: string;
  /** Where the value is, in bytes. */
  readonly start: number;
  readonly end: number;
  /** False if the document ends within the value. */
  readonly isWhole: boolean;
}

const code = (character: string): number => character.charCodeAt(0);
const [QUOTE, BACKSLASH, COMMA, COLON] = [code('"'), code('\\'), code(','), code(':')];
const [OBJECT, OBJECT_END, ARRAY, ARRAY_END] = [code('{'), code('}'), code('['), code(']')];
const SPACE = code(' ');

/** Returns the members of the object or array that begins at `start`. A member that is cut off is the last one. */
export function* membersOf(json: Buffer, start = 0): Generator<JsonMember, void, undefined> {
  let at = skip(json, start);
  const isObject = json[at] === OBJECT;
  if (!isObject && json[at] !== ARRAY) return;
  for (at = skip(json, at + 1, COMMA); at < json.length; at = skip(json, at, COMMA)) {
    if (json[at] === OBJECT_END || json[at] === ARRAY_END) return;
    let key = '';
    if (isObject) {
      const keyEnd = json[at] === QUOTE ? endOfText(json, at) : undefined;
      if (keyEnd === undefined) return;
      key = String(readJson(json, { start: at, end: keyEnd }));
      at = skip(json, keyEnd, COLON);
    }
    const end = endOfValue(json, at);
    yield { key, start: at, end: end ?? json.length, isWhole: end !== undefined };
    if (end === undefined) return;
    at = end;
  }
}

/** Returns the value of a member, or undefined if it is not valid JSON. */
export function readJson(json: Buffer, { start, end }: Pick<JsonMember, 'start' | 'end'>): unknown {
  try {
    return JSON.parse(json.toString('utf8', start, end));
  } catch {
    return undefined;
  }
}

/** Returns the position of the next byte that is neither white space nor the given separator. */
function skip(json: Buffer, from: number, separator = SPACE): number {
  let at = from;
  while (at < json.length && ((json[at] ?? 0) <= SPACE || json[at] === separator)) at += 1;
  return at;
}

function endOfText(json: Buffer, start: number): number | undefined {
  for (let at = start + 1; at < json.length; at += 1) {
    if (json[at] === BACKSLASH) at += 1;
    else if (json[at] === QUOTE) return at + 1;
  }
  return undefined;
}

function endOfValue(json: Buffer, start: number): number | undefined {
  let depth = 0;
  for (let at = start; at < json.length; at += 1) {
    const byte = json[at];
    if (byte === QUOTE) {
      const end = endOfText(json, at);
      if (end === undefined || depth === 0) return end;
      at = end - 1;
    } else if (byte === OBJECT || byte === ARRAY) {
      depth += 1;
    } else if (byte === OBJECT_END || byte === ARRAY_END) {
      if (depth <= 1) return depth === 0 ? at : at + 1;
      depth -= 1;
    } else if (byte === COMMA && depth === 0) {
      return at;
    }
  }
  return undefined;
}
