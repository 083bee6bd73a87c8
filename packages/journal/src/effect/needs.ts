/** What only `pact-node` can carry out, from feature level 10 on. */
import { accountAt, fileSpecOf, LOADED_PATHS } from '@pact-journal/boot-files/internal/translation';
import type { journal } from '@pact-journal/journal-proto';
import { RULES_FOR_MANAGED_NODES } from '@pact-journal/journal-state/internal/commands';
import type { ItemEffect } from '@pact-journal/journal-state/internal/effect';

export type Need =
  | 'check'
  | 'edit'
  | 'group'
  | 'home'
  | 'load'
  | 'mount'
  | 'tmpfiles'
  | 'udev'
  | 'package'
  | 'purge'
  | 'reboot'
  | 'run'
  | 'user';

const HOME_FIELD = /^[+-].*"(?:absent|home)"/u;

/** Options that are flags of mount(2). The Rust agent gives them to the file system, which refuses the mount. */
const MOUNT_FLAG =
  /(?:^|,)(?:no(?:suid|dev|exec|atime|diratime|symfollow)|strictatime|users?|owner|group|r?(?:bind|shared|slave|private))(?:,|$)/u;

export function needsOf(item: ItemEffect): readonly Need[] {
  if (
    item.action !== 'Remove' &&
    item.spec !== undefined &&
    'options' in item.spec &&
    MOUNT_FLAG.test(item.spec.options)
  )
    return ['mount'];
  if (item.kind !== 'files') return item.kind === 'packages' ? ['package'] : [];
  const [account, spec] = [accountAt(item.key), fileSpecOf(item)];
  const fields = (['check', 'edit', 'purge', 'run'] as const).filter((name) => spec[name] !== undefined);
  const lasting = (['tmpfiles', 'udev'] as const).filter((name) => LOADED_PATHS[name].test(item.key));
  if (Object.values(LOADED_PATHS).some((pattern) => pattern.test(item.key)))
    return ['load', ...lasting, ...fields];
  if (account === undefined) return fields;
  const concernsHome = item.action !== 'Modify' || (item.diff?.some((line) => HOME_FIELD.test(line)) ?? true);
  return [account.type, ...(account.type === 'user' && concernsHome ? ['home' as const] : []), ...fields];
}

export const isOlderNode = ({ level = 0 }: Pick<journal.NodePoll, 'level'>): boolean =>
  level < RULES_FOR_MANAGED_NODES;

/** Returns what configures a node in place of a present `pact-node`. Undefined also if no member has heard from the node. */
export function lesserClient(contact: journal.NodeContact | undefined): string | undefined {
  if (contact?.subscribes === true) return 'the Rust agent';
  if (contact?.lastPoll !== undefined)
    return isOlderNode(contact.lastPoll) ? 'an older pact-node' : undefined;
  return contact?.entryCount === undefined ? undefined : 'an archive or cloud-init';
}
