/** A state machine whose state is a PostgreSQL database. */
import pg from 'pg';
import type { AsyncStateMachine, Entry, StoredSnapshot } from '@pact-journal/raft-core';

export type Booked = { readonly balance: number } | { readonly refused: string };
type Machine = AsyncStateMachine<Booked>;
type Row = [entry: string, name: string, amount: number];

const PAGE_ROWS = 1_000;
const SETUP = `
  -- The session of a killed member can still be committing. This waits until it has ended.
  SELECT pg_advisory_lock(hashtext(current_schema));
  -- A crash may undo the last transactions. The Raft log has them, and they are applied again.
  SET synchronous_commit = off;
  CREATE TABLE IF NOT EXISTS bookings (entry bigint NOT NULL, name text NOT NULL, amount integer NOT NULL);
  CREATE INDEX IF NOT EXISTS bookings_by_name ON bookings (name);
  CREATE TABLE IF NOT EXISTS raft AS SELECT 0::bigint AS applied_index;`;

/** Accounts that cannot be overdrawn, with a row per booking. A command is `NAME AMOUNT`. */
export class Bookings implements Machine {
  readonly #writer: pg.Client;
  /** For snapshots and reads. They never see a half-applied batch. */
  readonly readers: pg.Pool;

  private constructor(config: pg.ClientConfig) {
    this.#writer = new pg.Client(config);
    this.readers = new pg.Pool(config);
    // The next query reports a lost connection.
    this.#writer.on('error', () => undefined);
    this.readers.on('error', () => undefined).on('connect', (client) => client.on('error', () => undefined));
  }

  static async open(config: pg.ClientConfig): Promise<Bookings> {
    // A database that hangs must stop its member, so that another one leads.
    const bookings = new Bookings({ query_timeout: 60_000, connectionTimeoutMillis: 60_000, ...config });
    await bookings.#writer.connect();
    await bookings.#writer.query(SETUP);
    return bookings;
  }

  async appliedIndexOnDisk(): Promise<number> {
    const { rows } = await this.#writer.query<{ applied_index: string }>('SELECT applied_index FROM raft');
    return Number(rows[0]?.applied_index);
  }

  /** An error of PostgreSQL stops the member. The end of the connection then rolls the transaction back. */
  async apply(entries: readonly Entry[]): Promise<Booked[]> {
    await this.#writer.query('BEGIN');
    const results: Booked[] = [];
    for (const entry of entries) results.push(await this.#book(entry));
    await this.#commit(entries.at(-1)?.index ?? 0);
    return results;
  }

  async snapshot() {
    const view = await this.readers.connect();
    // The cursor keeps this state, while the writer continues.
    await view
      .query('BEGIN; DECLARE saved SCROLL CURSOR FOR SELECT * FROM bookings ORDER BY entry')
      .catch((error: unknown) => {
        view.release(true);
        throw error;
      });
    async function* records(): AsyncIterable<Uint8Array> {
      await view.query('MOVE ABSOLUTE 0 IN saved');
      for (let count = PAGE_ROWS; count === PAGE_ROWS;) {
        const { rows } = await view.query<Row>({ text: `FETCH ${PAGE_ROWS} FROM saved`, rowMode: 'array' });
        for (const row of rows) yield Buffer.from(JSON.stringify(row));
        count = rows.length;
      }
    }
    const release = () => view.query('ROLLBACK').finally(() => view.release());
    return { sections: [{ key: 'bookings', sealed: false, records }], release };
  }

  async restore(sections: Parameters<Machine['restore']>[0], snapshot?: StoredSnapshot): Promise<void> {
    await this.#writer.query('BEGIN; DELETE FROM bookings');
    const rows: Row[] = [];
    for await (const { records } of sections)
      for await (const record of records)
        if (rows.push(JSON.parse(Buffer.from(record).toString()) as Row) === PAGE_ROWS)
          await this.#insert(rows.splice(0));
    await this.#insert(rows);
    await this.#commit(snapshot?.meta.index ?? 0);
  }

  async close(): Promise<void> {
    await Promise.all([this.#writer.end(), this.readers.end()]);
  }

  async #book({ data, index }: Entry): Promise<Booked> {
    const command = Buffer.from(data).toString();
    // PostgreSQL must accept whatever passes this check.
    const [, name, amount] = /^(\w{1,64}) (-?\d{1,9})$/.exec(command) ?? [];
    if (name === undefined) return { refused: `expected "NAME AMOUNT", not ${JSON.stringify(command)}` };
    const { rows } = await this.#writer.query<{ sum: string | null }>(
      'SELECT sum(amount) FROM bookings WHERE name = $1',
      [name],
    );
    const balance = Number(rows[0]?.sum) + Number(amount);
    if (balance < 0) return { refused: `the balance would be ${balance}` };
    await this.#insert([[String(index), name, Number(amount)]]);
    return { balance };
  }

  async #insert(rows: readonly Row[]): Promise<void> {
    const columns = [0, 1, 2].map((at) => rows.map((row) => row[at]));
    await this.#writer.query(
      'INSERT INTO bookings SELECT * FROM unnest($1::bigint[], $2::text[], $3::integer[])',
      columns,
    );
  }

  /** The index is in the same transaction as the changes, so a crash keeps both or neither. */
  async #commit(index: number): Promise<void> {
    await this.#writer.query('UPDATE raft SET applied_index = $1', [index]);
    await this.#writer.query('COMMIT');
  }
}
