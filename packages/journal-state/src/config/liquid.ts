import type { KeyCell } from './cell.ts';
import type { ScopeTable } from './scopes.ts';

export const isLiquid = ({ declared }: KeyCell): boolean =>
  declared?.spec !== undefined && 'syntax' in declared.spec && declared.spec.syntax === 'liquid';

/** Returns true if a scope declares a Liquid template. Such a template can read other nodes, and their groups. */
export const hasLiquid = (scopes: ScopeTable): boolean =>
  [...scopes.keys.all('files')].some(({ cells }) => cells.some(isLiquid));
