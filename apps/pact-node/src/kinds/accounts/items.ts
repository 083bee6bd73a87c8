/** The items that the node derives from declared accounts, and from the lines of sysusers.d. */
import { field, itemFormat } from '@pact-journal/boot-files/internal/protocol';
import type { UnixGroup, UnixUser } from '@pact-journal/boot-files/internal/translation';

/** The ID of the file in sysusers.d that has the line. */
const sysusersFile = field.optional;

export const USER = itemFormat('user', { account: field.text, fields: field.json<UnixUser>(), sysusersFile });
export const GROUP = itemFormat('group', {
  account: field.text,
  fields: field.json<UnixGroup>(),
  sysusersFile,
});
export const MEMBER = itemFormat('member', { user: field.text, group: field.text, sysusersFile });
/** `isForAnyUser`: also if the node has not created the user. */
export const HOME = itemFormat('home', { user: field.text, isForAnyUser: field.flag('always', 'new') });
/** `users`: all that a declaration puts into the group. */
export const EXCLUSIVE = itemFormat('exclusive', { group: field.text, users: field.words });
/** A column of /etc/shadow. A password has the name of its variable, and the digest of that content. */
export const SHADOW = itemFormat('shadow', {
  user: field.text,
  column: field.json<'password' | 'aging'>(),
  variable: field.text,
  sha256: field.optional,
});
