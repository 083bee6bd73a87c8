/** Takes all that belongs to an account out of the tables, and puts it back. Pure. */
import type { TableName, AccountTables } from './tables.ts';

export type AccountType = 'user' | 'group';

/** A user in the members or administrators of a group. */
type ListEntry = readonly [table: 'group' | 'gshadow', group: string, column: number];

export interface AccountRows {
  readonly rows: Partial<AccountTables>;
  readonly lists: readonly ListEntry[];
}

const LISTS = [
  ['group', 3],
  ['gshadow', 2],
  ['gshadow', 3],
] as const;
const TABLES_OF = {
  user: ['passwd', 'shadow', 'subuid', 'subgid'],
  group: ['group', 'gshadow'],
} as const satisfies Record<AccountType, readonly TableName[]>;

export const rowIn = (tables: Partial<AccountTables>, table: TableName, name: string): string[] | undefined =>
  tables[table]?.find((row) => row[0] === name);

const namesIn = (list = ''): readonly string[] => list.match(/[^,]+/gu) ?? [];

export function takeRows(tables: AccountTables, type: AccountType, name: string): Partial<AccountTables> {
  const rows: Partial<AccountTables> = {};
  for (const table of TABLES_OF[type]) {
    rows[table] = tables[table].filter((row) => row[0] === name);
    tables[table] = tables[table].filter((row) => row[0] !== name);
  }
  return rows;
}

export function leaveLists(tables: Partial<AccountTables>, user: string): readonly ListEntry[] {
  return LISTS.flatMap(([table, column]) =>
    (tables[table] ?? [])
      .filter((row) => namesIn(row[column]).includes(user))
      .map((row): ListEntry => {
        row[column] = namesIn(row[column])
          .filter((name) => name !== user)
          .join();
        return [table, row[0] ?? '', column];
      }),
  );
}

/** Returns the entries whose group is missing. */
export function joinLists(
  tables: Partial<AccountTables>,
  user: string,
  lists: readonly ListEntry[],
): readonly ListEntry[] {
  return lists.filter(([table, group, column]) => {
    const row = rowIn(tables, table, group);
    if (row !== undefined) row[column] = [...new Set([...namesIn(row[column]), user])].join();
    return row === undefined;
  });
}

const overlaps = (
  [, start, count]: readonly string[],
  [, otherStart, otherCount]: readonly string[],
): boolean =>
  Number(start) < Number(otherStart) + Number(otherCount) &&
  Number(otherStart) < Number(start) + Number(count);

/**
 * A present row in `passwd` or `group` keeps its IDs, and the other rows are replaced. Returns the tables in which another user has
 * got the subordinate IDs since. Two users must not share them.
 */
export function putRows(
  tables: AccountTables,
  name: string,
  rows: Partial<AccountTables>,
): readonly TableName[] {
  const refused: TableName[] = [];
  for (const [table, own] of Object.entries(rows) as [TableName, string[][]][]) {
    const [present, others] = [rowIn(tables, table, name), tables[table].filter((row) => row[0] !== name)];
    const isTaken = own.some((row) =>
      others.some((other) => table.startsWith('sub') && overlaps(row, other)),
    );
    if (isTaken) refused.push(table);
    if (table === 'group' && present !== undefined) present[3] = own[0]?.[3] ?? '';
    if (isTaken || (present !== undefined && (table === 'passwd' || table === 'group'))) continue;
    // Local accounts come before the lines that include those of NIS.
    const nis = others.findIndex(([first = '']) => /^[+-]/u.test(first));
    tables[table] = others.toSpliced(nis < 0 ? others.length : nis, 0, ...own);
  }
  return refused;
}
