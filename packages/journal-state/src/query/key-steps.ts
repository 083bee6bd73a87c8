/** Lists the versions of a key in many scopes. Nodes with the same history are followed together. */
import type { KeyCell, KeyVersion } from '../config/cell.ts';
import { VersionReader } from '../config/resolve.ts';
import { LargeMap } from '../past/large.ts';
import { nodesIn, scopeOfNodes } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { EntryScope } from '../types.ts';
import { SKIPS_PER_PAUSE } from './scan.ts';

interface Member {
  readonly cell: KeyCell;
  /** The position among all cells. */
  readonly order: number;
}

/** The cells of nodes with the same versions, or the one cell of another scope. */
type Cohort = [Member, ...Member[]];

/** A new version of a key, in one scope or in several nodes. `cell` is the first of them. */
export interface KeyStep extends Member {
  readonly version: KeyVersion;
  /** All that got the same version from the same entry. */
  readonly cohorts: Cohort[];
}

const isOfNode = ({ cell }: Member): boolean => nodesIn(cell.scope).length > 0;

/** Returns the newest `limit` changes of these cells, sorted by sequence. */
export function* newestChanges(
  { entries }: Tables,
  cells: readonly KeyCell[],
  limit: number,
): Steps<readonly KeyStep[]> {
  if (limit <= 0) return [];
  const end = entries.length;
  // If `limit` entries have caused the present versions, an older version cannot be in the result.
  const newest =
    cells.length > limit ? Float64Array.from(new Set(cells.map(({ seq }) => seq))).sort() : undefined;
  const oldest = newest?.[newest.length - limit] ?? 0;
  const found: KeyStep[] = [];
  const places = new LargeMap<string, number>();
  const add = (cohort: Cohort, version: KeyVersion, value: string): void => {
    const [first] = cohort;
    const what = `${String(version.seq)} ${String(version.setBy)} ${value}`;
    const place = (isOfNode(first) ? places.get(what) : undefined) ?? found.length;
    if (isOfNode(first)) places.set(what, place);
    const same = found[place] ?? { ...first, version, cohorts: [] };
    same.cohorts.push(cohort);
    found[place] = first.order < same.order ? { ...same, ...first, version } : same;
  };
  const reader = new VersionReader(entries);
  for (const cohort of yield* cohortsOf(cells)) {
    let left = limit;
    for (const version of cohort[0].cell.versions()) {
      if (version.seq < oldest || left === 0) break;
      if (version.seq >= end) continue;
      left -= 1;
      if (!entries.isChange(version.setBy)) add(cohort, version, '');
      else {
        // One change can give each node another value.
        const alike = new Map<string, Cohort>();
        for (const [at, member] of cohort.entries()) {
          const value = JSON.stringify({ declared: reader.read(member.cell, version) });
          if (alike.get(value)?.push(member) === undefined) alike.set(value, [member]);
          if (at % SKIPS_PER_PAUSE === 0) yield undefined;
        }
        for (const [value, part] of alike) {
          add(alike.size === 1 ? cohort : part, version, value);
          yield undefined;
        }
      }
      yield undefined;
    }
  }
  found.sort((a, b) => a.version.seq - b.version.seq || a.order - b.order);
  return found.length > limit ? found.slice(-limit) : found;
}

function* cohortsOf(cells: readonly KeyCell[]): Steps<Iterable<Cohort>> {
  const cohorts = new Map<string | number, Cohort>();
  for (const [order, cell] of cells.entries()) {
    const member = { cell, order };
    const key = isOfNode(member) ? `${String(cell.of.number)} ${cell.lineage}` : order;
    if (cohorts.get(key)?.push(member) === undefined) cohorts.set(key, [member]);
    if (order % SKIPS_PER_PAUSE === 0) yield undefined;
  }
  return cohorts.values();
}

/** The scope of a cohort is the same for all its versions. */
const scopes = new WeakMap<Cohort, EntryScope>();

/** Returns undefined if the cohorts have only one cell. */
export function* scopeOfCohorts(cohorts: readonly Cohort[]): Steps<EntryScope | undefined> {
  const [only, other] = cohorts;
  if (only === undefined || (other === undefined && only.length === 1)) return undefined;
  const known = other === undefined ? scopes.get(only) : undefined;
  if (known !== undefined) return known;
  // A node is there twice if it has two spellings of the key.
  const names = new Set<string>();
  for (const cohort of cohorts) {
    for (const { cell } of cohort) {
      for (const name of nodesIn(cell.scope)) names.add(name);
      if (names.size % SKIPS_PER_PAUSE === 0) yield undefined;
    }
  }
  const scope = names.size === 1 ? scopeOfNodes(names) : { Nodes: [...names].sort() };
  if (other === undefined) scopes.set(only, scope);
  return scope;
}
