/** Finds the entry behind a declaration, so that a plan can say who has overridden a site. */
import { UNSET, type KeyCell } from '../config/cell.ts';
import { layersOf } from '../config/layers-of.ts';
import { cellAt } from '../moment/fields.ts';
import type { Tables } from '../tables/tables.ts';
import { siteReferenceOf } from './changes/recent.ts';
import type { Declaration } from './declarations.ts';

/** A key can have millions of versions, most of them on disk. */
const VERSIONS_MAX = 100;

interface Source {
  readonly author: string;
  readonly site: string | undefined;
}

/** The function keeps the entries that it has read, so create one per query. */
export function originFinder(tables: Tables): (declaration: Declaration) => Declaration {
  const sources = new Map<number, Source>();
  const sourceOf = (sequence: number): Source => {
    const known = sources.get(sequence);
    if (known !== undefined) return known;
    const entry = tables.entries.get(sequence);
    const source = {
      author: tables.names.shown(entry.author.principal),
      site: siteReferenceOf(tables, entry),
    };
    sources.set(sequence, source);
    return source;
  };
  /** Follows the edits of a value back to the last `unset`. A node can have had other scopes at each of them. */
  const overriddenSite = (cell: KeyCell): string | undefined => {
    let count = 0;
    for (const { isKept, setBy } of cell.versions()) {
      if (setBy === UNSET || (count += 1) > VERSIONS_MAX) break;
      // A kept value still names the entry that has set it in the wider scope.
      if (isKept === true && sourceOf(setBy).site !== undefined) return sourceOf(setBy).site;
      for (const layer of [...layersOf(tables, cell.scope, setBy)].reverse()) {
        const wider = layer.cell(cell.of);
        const setter = wider === cell ? UNSET : (wider?.versionAt(setBy)?.setBy ?? UNSET);
        if (setter !== UNSET && sourceOf(setter).site !== undefined) return sourceOf(setter).site;
      }
    }
    return undefined;
  };
  return (declaration) => {
    const { site: named, ...withoutSite } = declaration;
    const { group, item, kind } = declaration;
    const scope = group === undefined ? declaration.scope : { Group: group };
    const cell = cellAt(tables, { scope, kind, key: item.key });
    // The key can be unset while a listing is under way.
    if (cell === undefined || cell.isUnset) return declaration;
    const sequence = cell.isKept ? cell.seq : cell.setBy;
    // Another role's use of a site's name is like any other command.
    const site = named && sourceOf(cell.setBy).site;
    const over_site = site === undefined && cell.of.cells.length > 1 ? overriddenSite(cell) : undefined;
    const origin = { author: sourceOf(sequence).author, ...(over_site && { over_site }), sequence };
    return { ...(site === undefined ? withoutSite : declaration), origin };
  };
}
