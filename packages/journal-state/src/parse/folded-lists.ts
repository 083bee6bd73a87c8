/**
 * The stored form of entries and commands from feature level 7 on. A long array of nodes becomes
 * `{"host_list":"n[001-512]"}`, and the record then ends with `"with_ranges":true`. Hashes, limits and readers all use the
 * unfolded JSON. All members must store the same bytes, so the result of `foldLists` must never change.
 */
import { JournalStateError } from '../errors.ts';
import { COMMAND_SIZE_BYTES_MAX, SIZE_LIMITS } from '../limits.ts';
import { foldNames } from './fold-names.ts';
import { NodeSet } from './node-set.ts';
import { toEnd, type Steps } from '../steps.ts';

const FOLDED_NODES_MIN = 32;
/** A change of the largest size has 13 lists. */
const KEPT_LISTS = 16;
const KEPT_NAMES = 2 * SIZE_LIMITS.listedNodes;
const NAMES_PER_STEP = 4_096;
/** A reviver is slow for a record with many values. */
const REVIVED_LENGTH_MAX = 64 * 1024;
/** Several times the lists of the largest command. */
const UNFOLDED_LENGTH_MAX = 4 * COMMAND_SIZE_BYTES_MAX;
const OPEN = '{"host_list":"';
const END = ',"with_ranges":true}';

/** A quote inside a JSON string is always escaped, so these find only fields. */
const ARRAY = /("(?:Nodes|nodes|node_ids)":)\["([^[\]\\]*)"\]/g;
const FOLDED = /\{"host_list":"([^"]*)"\}/g;

/** Returns the stored form of a JSON object without white space. It is the same text if nothing can be folded. */
export function foldLists(json: string): string {
  if (!json.includes('["')) return json;
  const folded = json.replace(ARRAY, (array, field: string, inner: string) => {
    const names = inner.split('","');
    if (names.length < FOLDED_NODES_MIN || names.length > SIZE_LIMITS.listedNodes) return array;
    if (names.some((name, at) => name <= (names[at - 1] ?? '') || name.includes(',') || name.includes('"')))
      return array;
    const list = `${field}${OPEN}${foldNames(names)}"}`;
    return list.length + END.length < array.length ? list : array;
  });
  return folded.length === json.length || json.includes(OPEN) ? json : folded.slice(0, -1) + END;
}

/** The opposite of `foldLists`. @throws JournalStateError `malformed` @internal */
export function unfoldLists(stored: string): string {
  if (!stored.endsWith(END)) return stored;
  // A few bytes can name more than any heap holds.
  let length = 0;
  for (const [, list = ''] of stored.matchAll(FOLDED)) {
    for (const { after, before, first, last, width } of NodeSet.parse(list)?.ranges ?? [])
      length +=
        (last - first + 1) * (before.length + Math.max(width, String(last).length) + after.length + 3);
    if (length > UNFOLDED_LENGTH_MAX)
      throw new JournalStateError('malformed', 'host_list: has too many nodes');
  }
  return withoutEnd(stored).replace(FOLDED, (_field, list: string) => `["${namesIn(list).join('","')}"]`);
}

const withoutEnd = (stored: string): string => `${stored.slice(0, -END.length)}}`;

const namesIn = (list: string): readonly string[] => toEnd(nameSteps(list));

function* nameSteps(list: string): Steps<readonly string[]> {
  const nodes = NodeSet.parse(list);
  if (nodes === undefined) throw new JournalStateError('malformed', 'host_list: must be a list of nodes');
  const names: string[] = [];
  let isSorted = true;
  for (const name of nodes) {
    if (name < (names.at(-1) ?? '')) isSorted = false;
    if (names.push(name) % NAMES_PER_STEP === 0) yield;
  }
  return isSorted ? names : names.sort();
}

/** Parses stored records. Successive ones mostly have the same nodes, and then they share the array. */
export class RecordParser {
  readonly #lists = new Map<string, readonly string[]>();

  /** Like `JSON.parse(unfoldLists(stored))`. */
  parse(stored: string): unknown {
    if (!stored.endsWith(END) || stored.length > REVIVED_LENGTH_MAX) return JSON.parse(unfoldLists(stored));
    return JSON.parse(withoutEnd(stored), (_key, value: unknown) =>
      typeof value === 'object' &&
      value !== null &&
      'host_list' in value &&
      typeof value.host_list === 'string'
        ? (this.#lists.get(value.host_list) ?? this.#keep(value.host_list, namesIn(value.host_list)))
        : value,
    );
  }

  /** Unfolds the lists of a record in steps, so that `parse` finds them. */
  *prepare(stored: string): Steps {
    if (stored.length > REVIVED_LENGTH_MAX) return;
    for (const [, list = ''] of stored.matchAll(FOLDED))
      if (!this.#lists.has(list)) this.#keep(list, yield* nameSteps(list));
  }

  #keep(list: string, names: readonly string[]): readonly string[] {
    const lists = this.#lists.set(list, names);
    let count = [...lists.values()].reduce((sum, { length }) => sum + length, 0);
    for (const [oldest, { length }] of lists) {
      if (lists.size <= KEPT_LISTS && count <= KEPT_NAMES) break;
      lists.delete(oldest);
      count -= length;
    }
    return names;
  }
}

/** Returns the JSON with `{"length":512}` in place of each folded list. This takes no time per node. @internal */
export const withListLengths = (stored: string): string =>
  stored.replace(FOLDED, (_field, list: string) => `{"length":${String(NodeSet.parse(list)?.size ?? 0)}}`);

/** Returns true if `unfoldLists` changes the record that ends at `end`. @internal */
export function hasFoldedLists(bytes: Uint8Array, end = bytes.length): boolean {
  for (let at = 1; at <= END.length; at += 1)
    if (bytes[end - at] !== END.charCodeAt(END.length - at)) return false;
  return true;
}
