/** The password of a user, and its aging. No line of an item, argument or message has a hash. */
import { FILE, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { isPasswordHash, VARIABLES_FOLDER } from '@pact-journal/boot-files/internal/translation';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { derivedItem, type DerivedItem } from '../../bundle/derived.ts';
import { cached, type Scene } from '../../scene.ts';
import { STAGES, unless, type ItemKind } from '../kind.ts';
import { isNewUser, rowsOf } from './database.ts';
import { SHADOW, USER } from './items.ts';
import { KEYS_FOLDER } from './logins.ts';
import { rowIn } from './rows.ts';
import { editTables } from './tables.ts';

const COLUMNS = { password: 1, aging: 4 } as const;
/** The usual `PASS_MAX_DAYS` is 99999. */
const ENDLESS_DAYS = 10_000;

type ShadowItem = ItemOf<typeof SHADOW>;

const variablesIn = cached(
  ({ items }: Bundle) =>
    new Map(
      FILE.all(items.filter(({ key }) => key.startsWith(VARIABLES_FOLDER))).map((file) => [file.path, file]),
    ),
);

/** The item changes with its variable. A partial bundle has no secrets, and ends nothing. */
export function passwordItems(
  bundle: Bundle,
  name: string,
  user: string,
  variable?: string,
): readonly DerivedItem[] {
  if (variable === undefined || bundle.header.isPartial) return [];
  const { sha256 } = variablesIn(bundle).get(VARIABLES_FOLDER + variable) ?? {};
  return [derivedItem(SHADOW, name, `password ${user}`, { user, column: 'password', variable, sha256 })];
}

/**
 * PAM also refuses a key after the password has expired, and these users cannot renew one. The aging returns with a password that
 * the user has chosen.
 */
export function agingItems(scene: Scene): readonly DerivedItem[] {
  const { host, bundle, state } = scene;
  const declared = new Set(SHADOW.all(bundle.items).map(({ user }) => user));
  const keyFiles = new Set(bundle.items.flatMap(({ key }) => (key.startsWith(KEYS_FOLDER) ? key : [])));
  return USER.all(host.isRoot ? bundle.items : []).flatMap(({ name, account: user, fields }) => {
    const [, hash = '', , , days = ''] = rowsOf(host, 'shadow').get(user) ?? [];
    const hasNone =
      /^[!*]+$/u.test(hash) && (isNewUser(scene, user) || keyFiles.has(`${KEYS_FOLDER}/${user}`));
    const ages = /^\d+$/u.test(days) && Number(days) < ENDLESS_DAYS;
    return fields.absent !== true &&
      (hasNone || declared.has(user)) &&
      (ages || state.originals.has(`aging ${user}`))
      ? derivedItem(SHADOW, name, `aging ${user}`, { user, column: 'aging', variable: '', sha256: undefined })
      : [];
  });
}

function wantedBy({ column, variable }: ShadowItem, { bundle }: Scene): string | Error {
  if (column === 'aging') return '';
  const file = variablesIn(bundle).get(VARIABLES_FOLDER + variable);
  if (file?.isSecret !== true)
    return new Error(`the node has no secret variable ${variable} for the password`);
  const hash = contentOf(bundle, file).trim();
  return isPasswordHash(hash) ? hash : new Error(`the variable ${variable} is not the hash of a password`);
}

const write = (scene: Scene, { user, column }: ShadowItem, value: string): Promise<void> =>
  editTables(scene, (tables) => void rowIn(tables, 'shadow', user)?.splice(COLUMNS[column], 1, value));

const hasOtherColumn = (user: string, column: ShadowItem['column']): string =>
  `the user ${user} has another ${column === 'aging' ? 'password aging' : column}`;

export const shadowKind: ItemKind<
  { readonly wanted: readonly [ShadowItem, string | Error] },
  string | undefined,
  string,
  ShadowItem
> = {
  format: SHADOW,
  stage: STAGES.members,
  staysIfLeftOut: () => true,
  canUserCause(item, { detail }) {
    const { user = 'root' } = SHADOW.read(item) ?? {};
    return user !== 'root' && detail === hasOtherColumn(user, 'password');
  },
  declare: (item, scene) => ({ wanted: [item, wantedBy(item, scene)] }),
  observer:
    ({ host }) =>
    (_, { user, column }) =>
      rowsOf(host, 'shadow').get(user)?.[COLUMNS[column]],
  isComparable: ({ host }) => host.isRoot,
  fields: {
    wanted: ([{ user, column }, value], present) => unless(value === present, hasOtherColumn(user, column)),
  },
  circumstances: ({ item, observed }) =>
    observed === undefined ? {} : { present: [[`${item.column} ${item.user}`, observed]] },
  put({ item, declared: { wanted }, observed, scene }) {
    if (wanted[1] instanceof Error) throw wanted[1];
    if (observed === undefined) throw new Error(`only a user in /etc/shadow can get a password`);
    return write(scene, item, wanted[1]);
  },
  async restore({ item, scene }, [original]) {
    if (original !== undefined) await write(scene, item, original);
  },
};
