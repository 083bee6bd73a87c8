/** Finds the contents that are in use: a scope declares them, or will do so without a new commit. */
import type { KeyCell } from '../config/cell.ts';
import { VersionReader } from '../config/resolve.ts';
import { formatScope } from '../parse/scope.ts';
import { filesIn, type WithFiles } from '../tables/content-usage.ts';
import type { Tables } from '../tables/tables.ts';

/** @internal */
export interface FileUse {
  readonly hash: string;
  readonly path: string;
  /** Returns who uses it, for example `of node n1` or `of the waiting request 7`. */
  readonly where: () => string;
}

/** Reads every declared file, so it takes long on a large site. */
export function* fileUses(tables: Tables): Generator<FileUse, void, undefined> {
  const reader = new VersionReader(tables.entries);
  for (const { cells, key: path } of tables.scopes.keys.all('files'))
    for (const cell of cells) {
      const hash = cell.declared?.value;
      if (typeof hash === 'string') yield { hash, path, where: () => `of ${formatScope(cell.scope)}` };
      if (tables.expirations.dueMs(cell.setBy) !== undefined) yield* returning(tables, cell, reader);
    }
  const planned = (entry: WithFiles, where: string): FileUse[] =>
    Array.from(filesIn(entry), ({ key, value }) => ({ hash: value ?? '', path: key, where: () => where }));
  for (const { sequence } of tables.approvals.all())
    yield* planned(tables.entries.get(sequence), `of the waiting request ${String(sequence)}`);
  for (const rollout of tables.rollouts.uncommitted)
    yield* planned(rollout, `of the rollout ${String(rollout.id)}`);
}

/** Returns the earlier contents of a file that can come back when TTLs end. */
function* returning(
  tables: Tables,
  cell: KeyCell,
  reader: VersionReader,
): Generator<FileUse, void, undefined> {
  const where = (): string => `of ${formatScope(cell.scope)} after the TTL of entry ${String(cell.setBy)}`;
  for (const version of cell.versions()) {
    if (version.seq <= (tables.fold.endedBy(version.setBy) ?? -1)) continue;
    const hash = reader.read(cell, version)?.value;
    if (typeof hash === 'string') yield { hash, path: cell.of.key, where };
    if (tables.expirations.dueMs(version.setBy) === undefined) return;
  }
}
