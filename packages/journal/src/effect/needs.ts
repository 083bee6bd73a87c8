/** What only `pact-node` can carry out. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import {
  accountAt,
  fileSpecOf,
  hasTakeoverField,
  LOADED_PATHS,
} from '@pact-journal/boot-files/internal/translation';
import type { journal } from '@pact-journal/journal-proto';
import type { ItemEffect } from '@pact-journal/journal-state/internal/effect';
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';

export type Need =
  | 'check'
  | 'edit'
  | 'group'
  | 'home'
  | 'load'
  | 'mount'
  | 'slurm'
  | 'sudo'
  | 'takeover'
  | 'tmpfiles'
  | 'udev'
  | 'package'
  | 'purge'
  | 'reboot'
  | 'run'
  | 'unpin'
  | 'undeclare'
  | 'updates'
  | 'user';

const HOME_FIELD = /^[+-].*"(?:absent|home)"/u;

/** Options that are flags of mount(2). The Rust agent gives them to the file system, which refuses the mount. */
const MOUNT_FLAG =
  /(?:^|,)(?:no(?:suid|dev|exec|atime|diratime|symfollow)|strictatime|users?|owner|group|r?(?:bind|shared|slave|private))(?:,|$)/u;

/** A package that must not be installed has a note. */
function endOf({ note, previous, value }: ItemEffect): readonly Need[] {
  if (value !== null || note !== undefined) return [];
  return [['', '*'].includes(previous ?? '') ? 'undeclare' : 'unpin'];
}

export function needsOf(item: ItemEffect): readonly Need[] {
  if (
    item.action !== 'Remove' &&
    item.spec !== undefined &&
    'options' in item.spec &&
    MOUNT_FLAG.test(item.spec.options)
  )
    return ['mount'];
  if (item.kind === 'packages') return ['package', ...endOf(item)];
  if (item.kind !== 'files') return [];
  if (item.key === UPDATES_PATH) return ['updates'];
  if (item.key === SLURM_PATH) return item.action === 'Remove' ? [] : ['slurm'];
  const [account, spec] = [accountAt(item.key), fileSpecOf(item)];
  const fields: Need[] = (['check', 'edit', 'purge', 'run'] as const).filter(
    (name) => spec[name] !== undefined,
  );
  const isNewAccount =
    account !== undefined && item.diff?.some((line) => !line.startsWith('-') && hasTakeoverField(line));
  if ((spec.initial ?? spec.part ?? spec.wait_for) !== undefined || isNewAccount === true)
    fields.push('takeover');
  const lasting = (['tmpfiles', 'udev'] as const).filter((name) => LOADED_PATHS[name].test(item.key));
  if (Object.values(LOADED_PATHS).some((pattern) => pattern.test(item.key)))
    return ['load', ...lasting, ...fields];
  if (item.action === 'Remove' && item.key.startsWith('/etc/sudoers')) fields.push('sudo');
  if (account === undefined) return fields;
  const concernsHome = item.action !== 'Modify' || (item.diff?.some((line) => HOME_FIELD.test(line)) ?? true);
  return [account.type, ...(account.type === 'user' && concernsHome ? ['home' as const] : []), ...fields];
}

/** Returns what configures a node in place of `pact-node`. Undefined also if no member has heard from the node. */
export function lesserClient(contact: journal.NodeContact | undefined): string | undefined {
  if (contact?.subscribes === true) return 'the Rust agent';
  return contact?.entryCount === undefined || contact.lastPoll !== undefined
    ? undefined
    : 'an archive or cloud-init';
}
