/** Stores the contents of files. */
import { base64DecodedLength, decodeBase64 } from '../base64.ts';
import { formatHash } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { FILE_CONTENTS_SIZE_BYTES_MAX } from '../limits.ts';
import { refuse, refuseSize } from '../parse/fields.ts';
import type { ContentRecord } from '../tables/contents.ts';
import type { Tables } from '../tables/tables.ts';
import { PLATFORM_ADMIN } from '../policy/actions.ts';
import { changesConfiguration } from '../parse/entry.ts';
import type { Identity, JournalCommand, NewConfigEntry } from '../types.ts';
import { checkHistory } from './quota.ts';
import { sizeLimits } from './sizes.ts';

type StoreContent = Extract<JournalCommand, { readonly type: 'StoreContent' }>;

/** Stores a content. Changes nothing if it is already stored. @throws JournalStateError */
export function storeContent(tables: Tables, command: StoreContent): void {
  const record = checkContent(tables, command);
  if (record === undefined) return;
  tables.history.add(record.author, record.timestamp, tables.contents.add(record));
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

const isAdministrator = ({ role }: Identity): boolean => role === PLATFORM_ADMIN;

/** Returns the record to add, or undefined if the journal already has it. @throws JournalStateError */
export function checkContent(
  tables: Tables,
  { author, data, secret }: StoreContent,
): ContentRecord | undefined {
  const { contentBytes } = sizeLimits(tables.rules);
  if (base64DecodedLength(data) > contentBytes) refuseSize('data', `${String(contentBytes)} bytes`);
  const bytes = decodeBase64(data);
  if (bytes === undefined) return refuse('data', 'base64 with padding and without white space', data);
  const hash = formatHash(tables.sha256(bytes));
  const { contents, clock: timestamp } = tables;
  const access = contents.access(hash);
  const isStored = access !== undefined;
  const isKnown = contents.isKnownTo(hash, author.principal);
  if (access === 'secret' ? isKnown : isStored && secret === undefined) return undefined;
  if (access === 'public' && !isAdministrator(author))
    throw new JournalStateError(
      'principalNotAllowed',
      'secret: other files can have the same content, and it is public: only an administrator can make it secret',
    );
  checkHistory(tables, author);
  if (!isStored && contents.sizeBytes + data.length > FILE_CONTENTS_SIZE_BYTES_MAX)
    throw new JournalStateError(
      'quotaExceeded',
      `data: the journal has no room for more files: their contents may have ${String(FILE_CONTENTS_SIZE_BYTES_MAX)} bytes in base64`,
    );
  return {
    author: author.principal,
    ...(isStored ? {} : { data }),
    hash,
    ...(secret === undefined ? {} : { secret }),
    timestamp,
  };
}
