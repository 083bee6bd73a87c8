/** A state machine whose state is a SQLite database on disk. */
import { DatabaseSync } from 'node:sqlite';
import type { Entry, SnapshotContent, StateMachine, StoredSnapshot } from '@pact-journal/raft-core';

export type Booking = { readonly balance: number } | { readonly refused: string };
type Sections = Parameters<StateMachine<Booking>['restore']>[0];

const SCHEMA = `
  PRAGMA journal_mode = WAL;
  -- A power failure may undo the last transactions. The Raft log has them, and they are applied again.
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS raft (id INTEGER PRIMARY KEY, applied_index INTEGER NOT NULL) STRICT;
  INSERT OR IGNORE INTO raft VALUES (1, 0);`;

/** Accounts that cannot be overdrawn. A command is `NAME AMOUNT`, and a negative amount is a withdrawal. */
export class Bank implements StateMachine<Booking> {
  readonly #file: string;
  readonly #writer: DatabaseSync;
  /** A second connection, which never sees a half-restored database. */
  readonly reader: DatabaseSync;

  constructor(file: string) {
    this.#file = file;
    this.#writer = new DatabaseSync(file);
    this.#writer.exec(SCHEMA);
    this.reader = new DatabaseSync(file, { readOnly: true });
  }

  appliedIndexOnDisk(): number {
    return Number(this.#writer.prepare('SELECT applied_index FROM raft').get()?.['applied_index']);
  }

  /** An error of SQLite stops the member. Closing the database then rolls the transaction back. */
  apply(entries: readonly Entry[]): Booking[] {
    this.#writer.exec('BEGIN');
    const answers = entries.map(({ data }) => this.#book(new TextDecoder().decode(data)));
    this.#commit(entries.at(-1)?.index ?? this.appliedIndexOnDisk());
    return answers;
  }

  snapshot(): SnapshotContent {
    // The first read of a transaction fixes what it sees, while the writer continues.
    const view = new DatabaseSync(this.#file, { readOnly: true });
    view.exec('BEGIN; SELECT * FROM raft');
    const accounts = view.prepare('SELECT name, balance FROM accounts ORDER BY name');
    function* records(): Iterable<Uint8Array> {
      for (const { name, balance } of accounts.iterate()) yield Buffer.from(JSON.stringify([name, balance]));
    }
    return { sections: [{ key: 'accounts', sealed: false, records }], release: () => view.close() };
  }

  async restore(sections: Sections, snapshot?: StoredSnapshot): Promise<void> {
    this.#writer.exec('BEGIN; DELETE FROM accounts');
    const insert = this.#writer.prepare('INSERT INTO accounts VALUES (?, ?)');
    for await (const { records } of sections) {
      for await (const record of records)
        insert.run(...(JSON.parse(new TextDecoder().decode(record)) as [string, number]));
    }
    this.#commit(snapshot?.meta.index ?? 0);
  }

  close(): void {
    this.reader.close();
    this.#writer.close();
  }

  #book(command: string): Booking {
    const [, name, amount] = /^(\w+) (-?\d+)$/.exec(command) ?? [];
    if (name === undefined) return { refused: `expected "NAME AMOUNT", not ${JSON.stringify(command)}` };
    const account = this.#writer.prepare('SELECT balance FROM accounts WHERE name = ?').get(name);
    const balance = Number(account?.['balance'] ?? 0) + Number(amount);
    if (balance < 0 || !Number.isSafeInteger(balance)) return { refused: `the balance would be ${balance}` };
    this.#writer.prepare('INSERT OR REPLACE INTO accounts VALUES (?, ?)').run(name, balance);
    return { balance };
  }

  /** The index is in the same transaction as the changes, so a crash keeps both or neither. */
  #commit(index: number): void {
    this.#writer.prepare('UPDATE raft SET applied_index = ?').run(index);
    this.#writer.exec('COMMIT');
  }
}
