/** Lists what an entry has written into each scope, so that a client can copy the declarations without the rules of rollbacks. */
import type { ConfigKey, KeyCell } from '../../config/cell.ts';
import { isNode } from '../../config/layers-of.ts';
import { itemDeclaring, VersionReader } from '../../config/resolve.ts';
import { keysOf, type ChangePart } from '../../parse/change-parts.ts';
import { mapKinds } from '../../parse/delta.ts';
import { changesConfiguration } from '../../parse/entry.ts';
import type { Matches } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import { DELTA_KINDS } from '../../types.ts';
import { askedIn } from './summary.ts';

export function* writesOf({ entries, scopes }: Tables, sequence: number): Matches<ChangePart> {
  if (!changesConfiguration(entries.typeOf(sequence))) return;
  yield* entries.prepare(sequence);
  const entry = entries.get(sequence);
  const written = new Map<KeyCell['scope'], Set<KeyCell>>();
  const wideKeys = new Set<ConfigKey>();
  const add = (cell: KeyCell | undefined): void => {
    if (cell?.versionAt(sequence)?.seq !== sequence) return;
    written.set(cell.scope, (written.get(cell.scope) ?? new Set<KeyCell>()).add(cell));
    if (!isNode(cell.scope)) wideKeys.add(cell.of);
  };
  for (const { delta, scope } of keysOf(askedIn(entry))) {
    const layer = scopes.find(scope);
    if (entry.entry_type === 'Rollback') layer?.allCells().forEach(add);
    for (const of of DELTA_KINDS.flatMap((kind) =>
      delta[kind].flatMap(({ key }) => scopes.keys.find(kind, key) ?? []),
    ))
      add(layer?.cell(of));
    yield undefined;
  }
  // A wider scope ends the values that narrower ones have kept since a rollback.
  for (const { cells } of wideKeys)
    for (const cell of cells) {
      add(cell);
      yield undefined;
    }
  const read = new VersionReader(entries).at(sequence);
  for (const [scope, cells] of written)
    yield {
      scope,
      delta: mapKinds((kind) =>
        [...cells].filter(({ of }) => of.kind === kind).map((cell) => itemDeclaring(cell.of.key, read(cell))),
      ),
    };
}
