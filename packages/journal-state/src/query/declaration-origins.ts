/** Finds the entry behind a declaration, so that a plan can say who has overridden a site. */
import { layersOf } from '../config/layers-of.ts';
import { cellAt } from '../intent/fields.ts';
import type { Tables } from '../tables/tables.ts';
import type { Declaration } from './declarations.ts';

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
    const { author, policy_ref } = tables.entries.get(sequence);
    const site = policy_ref?.startsWith('site:') === true ? policy_ref : undefined;
    const source = { author: tables.names.shown(author.principal), site };
    sources.set(sequence, source);
    return source;
  };
  return (declaration) => {
    const { group, item, kind } = declaration;
    const scope = group === undefined ? declaration.scope : { Group: group };
    const cell = cellAt(tables, { scope, kind, key: item.key });
    // The key can be unset while a listing is under way.
    if (cell === undefined || cell.isUnset) return declaration;
    const sequence = cell.isKept ? cell.seq : cell.setBy;
    const isOlderThan = (entry: number): boolean => cell.isKept || cell.setBy < entry;
    const removed_by = layersOf(tables, scope)
      .flatMap((layer) => layer.cell(cell.of) ?? [])
      .flatMap(({ isUnset, seq }) => (isUnset && isOlderThan(seq) ? (sourceOf(seq).site ?? []) : []))
      .at(-1);
    const origin = { author: sourceOf(sequence).author, ...(removed_by && { removed_by }), sequence };
    return { ...declaration, origin };
  };
}
