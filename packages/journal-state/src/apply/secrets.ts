/** Changes the key of secrets, encrypts stored ones again, and erases contents. */
import { decodeBase64 } from '../base64.ts';
import { JournalStateError } from '../errors.ts';
import { checkSequence, Moment } from '../moment/moment.ts';
import { restoredKeys } from '../parse/delta.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { refuse } from '../parse/fields.ts';
import { scopesIn } from '../parse/scope.ts';
import { PLATFORM_ADMIN } from '../policy/actions.ts';
import { fileUses } from './content-use.ts';
import { filesIn } from '../tables/content-usage.ts';
import type { SecretCommand } from '../secret-types.ts';
import { ERASED } from '../tables/content-index.ts';
import { plainSize } from '../tables/contents.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, DeltaItem, NewConfigEntry } from '../types.ts';
import { appendNotice, type Appended } from './append.ts';
import { NO_CHANGES, type StateChanges } from './outcome.ts';

/** Appends no entry if nothing has changed. @throws JournalStateError */
export function changeSecrets(
  tables: Tables,
  command: SecretCommand,
): Appended | { readonly changes: StateChanges } {
  checkSecretCommand(tables, command);
  const { contents } = tables;
  if (command.type === 'ResealContents') {
    const { key_id } = command;
    for (const { hash, data } of key_id === contents.keyId ? command.contents : [])
      if (contents.access(hash) === 'secret' && contents.keyOf(hash) !== key_id)
        contents.reseal(hash, key_id, data);
    return { changes: NO_CHANGES };
  }
  if (command.type === 'SetSecretKey') {
    if (contents.keyId === command.key_id) return { changes: NO_CHANGES };
    const appended = appendNotice(
      tables,
      command.author,
      `secrets are encrypted with the key ${command.key_id}`,
    );
    contents.useKey(command.key_id);
    return appended;
  }
  const { author, hash, message } = command;
  if (contents.isErased(hash)) return { changes: NO_CHANGES };
  const appended = appendNotice(tables, author, `erased the content ${hash}${message ? `: ${message}` : ''}`);
  contents.erase(hash);
  return appended;
}

/** @throws JournalStateError */
export function checkSecretCommand(tables: Tables, command: SecretCommand): void {
  const { contents } = tables;
  if (command.type === 'ResealContents') {
    for (const { hash, data } of command.contents) {
      const hasSize = contents.access(hash) !== 'secret' || plainSize(data, '') === contents.sizeOf(hash);
      if (!hasSize || decodeBase64(data) === undefined)
        refuse('contents.data', `the encrypted content ${hash} in base64`, data);
    }
    return;
  }
  if (command.author.role !== PLATFORM_ADMIN)
    throw new JournalStateError('principalNotAllowed', `author: needs the role ${PLATFORM_ADMIN}`);
  if (command.type === 'SetSecretKey' || contents.isErased(command.hash)) return;
  if (contents.access(command.hash) === undefined)
    throw new JournalStateError('contentMissing', `hash: the journal has no content ${command.hash}`);
  for (const { hash, path, where } of fileUses(tables))
    if (hash === command.hash)
      throw new JournalStateError(
        'contentInUse',
        `hash: the content is in use as ${path} ${where()}: change or unset this file first`,
      );
}

/** Refuses an entry that would declare an erased content. @throws JournalStateError `contentMissing` */
export function checkErased(tables: Tables, entry: NewConfigEntry): void {
  const { entry_type, expires, parent, scope, state_delta } = entry;
  if (tables.contents.count(ERASED) === 0 || !changesConfiguration(entry_type) || expires !== undefined)
    return;
  if (entry_type !== 'Rollback' || parent === null) return refuseErased(tables, filesIn(entry));
  const keys = restoredKeys(state_delta);
  const isRestored = (item: DeltaItem): boolean =>
    keys?.some(({ kind, key }) => kind === 'files' && key === item.key) ?? true;
  checkSequence(tables, parent);
  const [now, then] = [new Moment(tables), new Moment(tables, parent)];
  for (const each of scopesIn(scope))
    refuseErased(tables, [...filesIn({ state_delta: now.difference(then, each) })].filter(isRestored));
}

/** Like `checkErased`, for a change of several scopes. */
export function checkErasedIn(tables: Tables, change: Change): void {
  if (tables.contents.count(ERASED) > 0) refuseErased(tables, filesIn({ change }));
}

function refuseErased({ contents }: Tables, files: Iterable<DeltaItem>): void {
  for (const { key, value } of files)
    if (value !== null && contents.isErased(value))
      throw new JournalStateError(
        'contentMissing',
        `files: ${key} would get the content ${value}, which was erased: leave this file out, or set it from a copy`,
      );
}
