/** Compares the items of a stored entry with the values that were in effect before it: for its counts, and for a search of contents. */
import { hash } from 'node:crypto';
import {
  DELTA_KINDS,
  nodesIn,
  type ConfigEntry,
  type DeltaItem,
  type DeltaKind,
  type GroupScope,
  type JournalState,
  type Scope,
} from '@pact-journal/journal-state';
import { partsOf } from '@pact-journal/journal-state/internal/commands';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { LRUCache } from 'lru-cache';
import { siteKey } from '@pact-journal/journal-state/internal/effect';

type PartScope = Scope | GroupScope;

interface ItemChange {
  readonly scope: PartScope;
  readonly item: DeltaItem;
  /** Undefined if no value was in effect. */
  readonly before: { readonly value: string | null } | undefined;
}

export interface EntryCounts {
  readonly added: number;
  readonly modified: number;
  readonly removed: number;
}

const CHUNK_BYTES = 256 * 1024;
const KNOWN_CONTENTS_MAX = 100_000;

/** The first node of a list stands for the others. `expands`: the nodes of a change can have their own values. */
function* changesIn(
  state: JournalState,
  entry: ConfigEntry,
  kinds: readonly DeltaKind[],
  expands: boolean,
): Generator<ItemChange, void, undefined> {
  const { change, scope: own, sequence, state_delta } = entry;
  const moment = state.config.at(sequence - 1);
  for (const value of change?.values ?? (state_delta === null ? [] : [{ scope: own, state_delta }])) {
    const [Node] = nodesIn(value.scope);
    const first = {
      scope: Node === undefined ? (value.scope as PartScope) : { Node },
      delta: value.state_delta,
    };
    for (const { scope, delta } of expands && 'node_values' in value
      ? partsOf({ values: [value] })
      : [first]) {
      const config = moment.config(scope);
      for (const kind of kinds)
        for (const item of delta[kind]) yield { scope, item, before: config.item(kind, item.key) };
    }
  }
}

/** The action in an entry says how to apply an item. This says whether it was new. */
export function* countChanges(state: JournalState, entry: ConfigEntry): Steps<EntryCounts> {
  const counts = { added: 0, modified: 0, removed: 0 };
  for (const { before, item } of changesIn(state, entry, DELTA_KINDS, false)) {
    counts[
      item.action === 'Remove' || item.action === 'Unset'
        ? 'removed'
        : before === undefined
          ? 'added'
          : 'modified'
    ] += 1;
    yield;
  }
  return counts;
}

/** Returns a line such as `groups=sudo` for each value of an account. */
function fieldLines(json: Buffer): Buffer {
  try {
    const fields = Object.entries(JSON.parse(json.toString()) as object);
    return Buffer.from(
      fields.flatMap(([name, value]) => [value].flat().map((each) => `${name}=${String(each)}\n`)).join(''),
    );
  } catch {
    return json;
  }
}

/** Finds the entries that add, remove or change a line with a text, even beyond the size limits of an effect. It never reads a secret content. */
export class LineSearch {
  readonly #state: JournalState;
  readonly #text: string;
  /** A digest of the matching lines, by the hash of the content. It is empty without such lines. */
  readonly #known = new LRUCache<string, string>({ maxSize: KNOWN_CONTENTS_MAX, sizeCalculation: () => 1 });

  constructor(state: JournalState, text: string) {
    this.#state = state;
    this.#text = text.toLowerCase();
  }

  /** `readsBefore` returns false if the caller must not learn what a scope had before the entry. */
  *isChangedBy(entry: ConfigEntry, readsBefore: (scope: PartScope) => boolean): Steps<boolean> {
    for (const { before, item, scope } of changesIn(this.#state, entry, ['files'], true)) {
      yield;
      // An item that only changes attributes keeps its content.
      if (item.action === 'Modify' && item.value === null) continue;
      const old = readsBefore(scope) ? (item.previous ?? before?.value ?? null) : null;
      const isAccount = ['users', 'unix_groups'].includes(siteKey({ kind: 'files', key: item.key }).kind);
      if (
        old !== item.value &&
        (yield* this.#linesOf(old, isAccount)) !== (yield* this.#linesOf(item.value, isAccount))
      )
        return true;
    }
    return false;
  }

  *#linesOf(name: string | null, isAccount: boolean): Steps<string> {
    if (name === null || this.#state.contentAccess(name) !== 'public') return '';
    const id = isAccount ? `account ${name}` : name;
    let digest = this.#known.get(id);
    if (digest !== undefined) return digest;
    digest = '';
    const { buffer, byteOffset, byteLength } = this.#state.fileContent(name) ?? new Uint8Array();
    const stored = Buffer.from(buffer, byteOffset, byteLength);
    const content = isAccount && stored.length <= CHUNK_BYTES ? fieldLines(stored) : stored;
    for (let start = 0, end; start < content.length; start = end) {
      end = content.indexOf('\n', start + CHUNK_BYTES) + 1 || content.length;
      const chunk = content.toString('utf8', start, end).toLowerCase();
      const lines = chunk.includes(this.#text)
        ? chunk.split('\n').filter((each) => each.includes(this.#text))
        : [];
      for (const each of lines) {
        digest = hash('sha256', digest + each, 'base64');
        yield;
      }
      yield;
    }
    this.#known.set(id, digest);
    return digest;
  }
}
