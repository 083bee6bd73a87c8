/** Stores the contents of files. */
import { decodeBase64 } from '../base64.ts';
import { formatHash } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { FILE_CONTENTS_SIZE_BYTES_MAX, USED_CONTENTS_SIZE_BYTES_MAX } from '../limits.ts';
import { refuse, refuseSize } from '../parse/fields.ts';
import { plainSize, type ContentRecord } from '../tables/contents.ts';
import { fileUses } from './content-use.ts';
import type { Tables } from '../tables/tables.ts';
import { PLATFORM_ADMIN } from '../policy/actions.ts';
import { changesConfiguration } from '../parse/entry.ts';
import type { Identity, JournalCommand, NewConfigEntry } from '../types.ts';
import { checkHistory } from './quota.ts';
import { countsPresent } from './counted.ts';
import { sizeLimits } from '../parse/sizes.ts';

type StoreContent = Extract<JournalCommand, { readonly type: 'StoreContent' }>;

/** Stores a content. Changes nothing if it is already stored. @throws JournalStateError */
export function storeContent(tables: Tables, command: StoreContent): void {
  const { hash, record } = checkContent(tables, command);
  const { contents } = tables;
  if (record !== undefined) addContent(tables, record);
  const { keyId } = contents;
  // The key was set or changed while this command was on its way.
  if (keyId !== undefined && command.sealed?.key_id !== keyId && contents.access(hash) === 'secret')
    contents.noteRemoval(hash);
}

/**
 * Refuses the hash of a secret content from authors who do not know the content. Otherwise, they could declare the file on
 * another node, and read it there. @throws JournalStateError
 */
export function checkSecretFiles(
  tables: Tables,
  { author, entry_type, state_delta }: Pick<NewConfigEntry, 'author' | 'entry_type' | 'state_delta'>,
): void {
  if (state_delta === null || !changesConfiguration(entry_type) || isAdministrator(author)) return;
  for (const { key, value } of state_delta.files) {
    const hash = value ?? '';
    if (tables.contents.access(hash) !== 'secret' || tables.contents.isKnownTo(hash, author.principal))
      continue;
    throw new JournalStateError(
      'principalNotAllowed',
      `entry.state_delta: the content of ${key} is secret: declare the content itself, not only its hash`,
    );
  }
}

export const isAdministrator = ({ role }: Identity): boolean => role === PLATFORM_ADMIN;

/** Returns the record to add, or none if the journal already has it. @throws JournalStateError */
export function checkContent(
  tables: Tables,
  { author, data, sealed, secret }: StoreContent,
): { readonly hash: string; readonly record?: ContentRecord } {
  const { contents, clock: timestamp } = tables;
  const { contentBytes } = sizeLimits(tables.rules);
  const sizeBytes = plainSize(data, sealed?.key_id);
  if (sizeBytes > contentBytes) refuseSize('data', `${String(contentBytes)} bytes`);
  const bytes = decodeBase64(data);
  if (bytes === undefined) return refuse('data', 'base64 with padding and without white space', data);
  if (sealed !== undefined && (secret === undefined || sizeBytes < 0))
    refuse('sealed', 'left out, unless data is an encrypted secret', sealed);
  const hash = sealed?.hash ?? formatHash(tables.sha256(bytes));
  const access = contents.access(hash);
  const isStored = access !== undefined;
  const isKnown = contents.isKnownTo(hash, author.principal);
  if (access === 'secret' ? isKnown : isStored && secret === undefined) return { hash };
  if (access === 'public' && !isAdministrator(author))
    throw new JournalStateError(
      'principalNotAllowed',
      'secret: other files can have the same content, and it is public: only an administrator can make it secret',
    );
  checkHistory(tables, author);
  if (!isStored) checkRoom(tables, data, sizeBytes);
  const record = {
    author: author.principal,
    ...(isStored ? {} : { data, ...(sealed && { key_id: sealed.key_id }) }),
    hash,
    ...(secret === undefined ? {} : { secret }),
    timestamp,
  };
  return { hash, record };
}

function checkRoom(tables: Tables, data: string, sizeBytes: number): void {
  const full = (limit: string): JournalStateError =>
    new JournalStateError('quotaExceeded', `data: the journal has no room for more files: ${limit}`);
  if (!countsPresent(tables)) {
    if (tables.contents.sizeBytes + data.length > FILE_CONTENTS_SIZE_BYTES_MAX)
      throw full(`their contents may have ${String(FILE_CONTENTS_SIZE_BYTES_MAX)} bytes in base64`);
    return;
  }
  const room = USED_CONTENTS_SIZE_BYTES_MAX - sizeBytes;
  if (tables.contentUsage.sizeBytes(tables.contents, fileUses(tables), room + 1) > room)
    throw full(`those in use may have ${String(USED_CONTENTS_SIZE_BYTES_MAX)} bytes; unset some first`);
}

export function addContent({ contents, contentUsage, history }: Tables, record: ContentRecord): void {
  history.add(record.author, record.timestamp, contents.add(record));
  if (record.data !== undefined) contentUsage.stored(contents.sizeOf(record.hash));
}
