/** The entry that every commit benchmark writes: 512 bytes as a message on the wire. */
import { journal, newEntryToWire } from '@pact-journal/journal-proto';
import type { NewConfigEntry } from '@pact-journal/journal-state';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';

export const ENTRY_SIZE_BYTES = 512;

/** Returns a commit of one sysctl. Its value is so long that the message has `ENTRY_SIZE_BYTES`. */
export function benchEntry(): NewConfigEntry {
  const entryOf = (fill: number): NewConfigEntry =>
    aCommit(vcluster('bench'), { kernel: { 'kernel.bench': 'x'.repeat(fill) } });
  const spare = ENTRY_SIZE_BYTES - encodeAppend(entryOf(200)).length;
  return entryOf(200 + spare);
}

/** The default limit of etcd for the operations in a transaction. */
export const KEYS_PER_COMMIT = 128;

export const MANY_KEYS: readonly string[] = Array.from(
  { length: KEYS_PER_COMMIT },
  (_, at) => `kernel.bench${at}`,
);

/** Returns one commit of `MANY_KEYS`. Each value has `ENTRY_SIZE_BYTES`. */
export function entryOfManyKeys(): NewConfigEntry {
  const value = 'x'.repeat(ENTRY_SIZE_BYTES);
  return aCommit(vcluster('many-keys'), { kernel: Object.fromEntries(MANY_KEYS.map((key) => [key, value])) });
}

/** The body of a unary AppendEntry. */
export function encodeAppend(entry: NewConfigEntry): Uint8Array {
  return journal.AppendEntryRequest.encode({ entry: newEntryToWire(entry) }).finish();
}

export const JOURNAL_APPEND_PATH = journal.ConfigServiceDefinition.appendEntry.path;
