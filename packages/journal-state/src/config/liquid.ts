import type { ScopeTable } from './scopes.ts';

/** Returns true if a scope declares a Liquid template. Such a template can read other nodes, and their groups. */
export const hasLiquid = (scopes: ScopeTable): boolean =>
  [...scopes.keys.all('files')].some(({ cells }) =>
    cells.some(
      ({ declared }) =>
        declared?.spec !== undefined && 'syntax' in declared.spec && declared.spec.syntax === 'liquid',
    ),
  );
