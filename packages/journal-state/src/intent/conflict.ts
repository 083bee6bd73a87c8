/** The messages of conflicts. They name keys, fields, entries and authors, as `blame` does, and never a value. */
import { JournalStateError } from '../errors.ts';
import type { Tables } from '../tables/tables.ts';

export const entryBy = ({ entries, names }: Tables, sequence: number): string =>
  `entry ${String(sequence)} by ${names.shown(entries.get(sequence).author.principal)}`;

export const conflict = (tables: Tables, what: string, sequence: number): JournalStateError =>
  new JournalStateError(
    'previousChanged',
    `${what}: ${entryBy(tables, sequence)} has changed it in the meantime: read "pact-journal show ${String(sequence)}", and make your change again`,
  );
