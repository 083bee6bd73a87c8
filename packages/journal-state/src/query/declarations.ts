/** What scopes declare themselves, without the values that they inherit. */
import type { KeyCell } from '../config/cell.ts';
import type { Layer } from '../config/layer.ts';
import { VersionReader, itemDeclaring } from '../config/resolve.ts';
import type { ScopeTable } from '../config/scopes.ts';
import type { LayerScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { DeltaItem, DeltaKind, Scope } from '../types.ts';

/** One key of one scope. The action of the item is `Add` or `Remove`. */
export interface Declaration {
  /** The nodes that this applies to. */
  readonly scope: Scope;
  /** Set if a group declares the key. The scope is then `Global`. */
  readonly group?: string;
  /** The kind of item, such as `files` or `kernel`. */
  readonly kind: DeltaKind;
  /** The declared key, with its value and attributes. */
  readonly item: DeltaItem;
  /** Set if a rollback keeps this value only until a wider scope changes the key. */
  readonly kept?: true;
  /** The `policy_ref` of the entry that set the value, if `apply` has committed it. It begins with `site:`. */
  readonly site?: string;
  /** Set if the value has a TTL: what the scope will declare when all TTLs have ended. The action is `Unset` if that is nothing. */
  readonly lasting?: DeltaItem;
  /**
   * The entry that has set or kept the value, if the request asks for it. `over_site`: the site whose item this value replaced
   * when it was written, even if the scope no longer inherits that item. @internal
   */
  readonly origin?: { readonly author: string; readonly over_site?: string; readonly sequence: number };
}

/**
 * Returns the declarations of some scopes, or of all except groups: the global scope, then the virtual clusters and the nodes by name.
 * Within a scope, they are sorted by kind and key.
 */
export function* declarations(
  tables: Tables,
  only?: Iterable<LayerScope>,
): Generator<Declaration, void, undefined> {
  const { entries, fold, scopes } = tables;
  const reader = new VersionReader(entries);
  const expires = (sequence: number): boolean => tables.expirations.dueMs(sequence) !== undefined;
  const lastingOf = (cell: KeyCell): DeltaItem | undefined =>
    expires(cell.setBy) && !cell.isKept
      ? itemDeclaring(cell.of.key, fold.lasting(cell, expires, reader))
      : undefined;
  const sites = new Map<number, string | undefined>();
  const siteOf = (sequence: number): string | undefined => {
    if (!sites.has(sequence)) {
      const { policy_ref } = entries.get(sequence);
      sites.set(sequence, policy_ref?.startsWith('site:') === true ? policy_ref : undefined);
    }
    return sites.get(sequence);
  };
  for (const each of only ?? allScopes(scopes)) {
    const layer = scopes.find(each);
    if (layer !== undefined) yield* declarationsOf(layer, siteOf, lastingOf);
  }
}

export function* allScopes(scopes: ScopeTable): Generator<Scope, void, undefined> {
  yield 'Global';
  for (const name of [...scopes.vclusterIds()].sort()) yield { VCluster: name };
  for (const name of [...scopes.nodeIds()].sort()) yield { Node: name };
}

function* declarationsOf(
  layer: Layer,
  siteOf: (sequence: number) => string | undefined,
  lastingOf: (cell: KeyCell) => DeltaItem | undefined,
): Generator<Declaration, void, undefined> {
  for (const kind of DELTA_KINDS) {
    for (const cell of layer.cells(kind)) {
      const { declared, of, isKept, setBy } = cell;
      if (declared === undefined) continue;
      const item = itemDeclaring(of.key, declared);
      const site = isKept ? undefined : siteOf(setBy);
      const lasting = lastingOf(cell);
      yield {
        ...publicScope(layer.scope),
        kind,
        item,
        ...(isKept ? { kept: true } : {}),
        ...(site === undefined ? {} : { site }),
        ...(lasting === undefined ? {} : { lasting }),
      };
    }
  }
}

/** Returns a group with the global scope, because the public `Scope` has no case for groups. */
export function publicScope(scope: LayerScope): { readonly scope: Scope; readonly group?: string } {
  return scope !== 'Global' && 'Group' in scope ? { scope: 'Global', group: scope.Group } : { scope };
}
