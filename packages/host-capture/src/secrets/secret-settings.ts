/**
 * Decides whether a named value is a secret. A word such as `password` in the name only raises the question, and the
 * value answers it. The words after it set how much evidence the value must give:
 *
 * | the name                    | example               | the value is public if it is                        |
 * | --------------------------- | --------------------- | --------------------------------------------------- |
 * | ends with the secret        | `db_password`         | a switch, a location, an algorithm or a public key  |
 * | continues with other words  | `db_password_prod`    | one of those, or a quantity                         |
 * | has only a topic            | `auth_root_ttys`      | one of those, or an ordinary word                   |
 * | ends with a property        | `password_file_owner` | anything but a strong password or `USER:PASSWORD`   |
 */
import {
  isAlgorithm,
  isLocation,
  isPublicKey,
  isSwitch,
  looksGenerated,
  looksLikePassword,
} from './value-shapes.ts';

type NameKind = 'secret' | 'mention' | 'topic' | 'property';

const anyOf = (words: string): RegExp => new RegExp(`^(?:${words.trim().replaceAll(/\s+/gu, '|')})$`, 'u');

/** These match in a name in lower case, with `_` between its words. Names such as `bindpw` have no separator. */
const SECRET_WORD =
  /pass(?:wd|word|phrase|code)|secret|token|credential|vault|authtok|keytab|key|(?:pass|pwd?)(?![a-z])|(?<![a-z])(?:psk|community)(?![a-z])/gu;
const TOPIC_WORD = /auth(?:entication)?|jwt|(?<![a-z])(?:pin|salt)(?![a-z])/gu;
/** Words that only contain one of the above. */
const UNRELATED =
  /key_?(?:board|map|cloak|stone|word|server|utils)|(?:mon|tur|hot|sort_?|(?<![a-z])ide_?)key|pub(?:lic)?_?key|authori[sz]ed_?key|auth(?:or|select)|passwdqc|tokeniz|secretar|server_?tokens|(?:by|com)pass/gu;

/** After these words, a name still means the secret itself. */
const FORM = anyOf(String.raw`s \d+ b64 base64 code content crypted data default encrypted file hash hashed
  hex new old plain str string text txt value`);

/** Words for a number. */
const QUANTITY = anyOf(String.raw`age attempts bits bytes cost count days delay expir[ey]s? expiration hours
  interval iterations len length lifetime limit max\w* min min(?:len|class|utes|imum) num period port priority retries
  retry rounds seconds size threshold time timeout tries ttl [gu]id`);

/** Words for a property of a secret, or for a thing that belongs to it. */
const PROPERTY =
  anyOf(String.raw`algo(?:rithm)?s? backend basename characters checking ciphers? city country dir directory
  domains? enabled filename fingerprint format groups? host hostname methods? mode modules? name namespace options? org ou
  owner packages? path permissions perms plugins? point polic(?:y|ies) provider province realm repo scheme shell src
  state template types? ur[il]s? username version`);

/** After these words, a name is about the rules for passwords, as in `password_quality_check`. */
const RULES = anyOf('complex(?:ity)? quality');

/** In a name such as `use_password`, 0 and 1 are switches. */
const VERB = anyOf(
  'allow ask cache change create disable enable generate manage permit require show store use with',
);

const NUMBER = /^-?\d+(?:\.\d+)?$/u;
const SMALL_OR_WITH_UNIT = /^(?:-?\d{1,3}|\d{1,6} ?(?:ms|[smhdw]|min|(?:second|minute|hour|day)s?))$/u;
/** For example `console`, `tty1` or `pam_unix`. */
const ORDINARY_WORD = /^(?:[A-Za-z][a-z]{0,15}|[A-Z]{1,12}|[a-z]{1,4}\d|\d{1,3})$/u;
const WEAK_PASSWORD = /change.?(?:me|it)|passw|secret|letmein|qwerty|^(?:admin|test)$/iu;
const LOGIN = /[^\s:]:(?!\/\/|\d+(?:$|[\s/,]))[^\s:]|\?\w+=|\/\/[^\s/]+@/u;
const APT_PIN = /^(?:release|origin|version) \S/u;
const OPENPGP_ID = /^(?:0x)?(?:[\dA-F]{8}|[\dA-F]{16}|(?:[\dA-F]{4} {0,2}){10})$/iu;

const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/gu, '_')
    .toLowerCase()
    .match(/[a-z\d]+/gu) ?? [];

/** Returns the words after the last match, or undefined if there is none. */
function wordsAfter(pattern: RegExp, name: string): readonly string[] | undefined {
  const last = [...name.matchAll(pattern)].at(-1);
  return last && wordsOf(name.slice(last.index + last[0].length)).filter((word) => !FORM.test(word));
}

function kindOf(name: string): NameKind | undefined {
  // `PassWord` is one word, and `dbPassMax` has three.
  const words = wordsOf(name.replaceAll(/pass(?=w|phrase|code)./giu, (part) => part.toLowerCase()));
  const plain = words.join('_').replaceAll(UNRELATED, 'x');
  const [afterSecret, afterTopic] = [wordsAfter(SECRET_WORD, plain), wordsAfter(TOPIC_WORD, plain)];
  const after = afterSecret ?? afterTopic;
  if (after === undefined) return undefined;
  if (after.length === 0 || afterTopic?.length === 0) return 'secret';
  // By Ansible's convention, such a variable comes from an encrypted file.
  if (name.startsWith('vault_')) return 'mention';
  const last = after.at(-1) ?? '';
  if (PROPERTY.test(last) || QUANTITY.test(last) || RULES.test(after[0] ?? '')) return 'property';
  return afterSecret === undefined ? 'topic' : 'mention';
}

/** Returns true if the name has a word such as `password`, `key` or `auth`. */
export const mentionsSecret = (name: string): boolean => kindOf(name) !== undefined;

/** Returns true for 0 or 1 after a name such as `use_password`. */
export const isNumericSwitch = (name: string, text: string): boolean =>
  /^[01]$/u.test(text) && wordsOf(name).some((word) => VERB.test(word));

/** Returns true for words such as `ada` and `tty1`, unless they are a well-known password. */
export const isOrdinaryWord = (text: string): boolean =>
  text.length <= 20 &&
  text.split(/[._-]/u).every((word) => ORDINARY_WORD.test(word)) &&
  !WEAK_PASSWORD.test(text);

function isSecretText(name: string, kind: NameKind, text: string): boolean {
  if (isSwitch(text) || isLocation(text) || isAlgorithm(text) || isNumericSwitch(name, text)) return false;
  if (isPublicKey(text) || (/(?:^|_)pin$/iu.test(name) && APT_PIN.test(text))) return false;
  if (
    OPENPGP_ID.test(text) &&
    /(?:gpg|apt|repo|rpm|release|upstream)_?key(?:s|_?ids?(?:_|$)|$)|fingerprint/iu.test(name)
  )
    return false;
  const isCount = NUMBER.test(text) && wordsOf(name).some((word) => QUANTITY.test(word));
  if (kind === 'secret') return !(isCount && /(?:key|token)s$/iu.test(name));
  if (isCount || SMALL_OR_WITH_UNIT.test(text)) return false;
  if (kind === 'property') return looksLikePassword(text) || LOGIN.test(text);
  return kind === 'mention' || !isOrdinaryWord(text);
}

/** A value as in JSON, with a `Map` for each table. */
export type SettingValue = string | readonly SettingValue[] | ReadonlyMap<string, SettingValue>;

const isList = (value: SettingValue): value is readonly SettingValue[] => Array.isArray(value);

/** In `{key: NAME, value: VALUE}`, the key is a name. */
function entriesOf(table: ReadonlyMap<string, SettingValue>): readonly (readonly [string, SettingValue])[] {
  const key = table.get('key');
  if (
    typeof key !== 'string' ||
    looksLikePassword(key) ||
    !['value', 'operator'].some((each) => table.has(each))
  )
    return [...table];
  return [...table].flatMap(([name, each]) =>
    name === 'key' ? [] : [[name === 'value' ? key : name, each]],
  );
}

/** Returns true if the name suggests a secret, and the value can be one. It also examines each name in a table. */
export function isSecretSetting(
  name: string,
  value: SettingValue,
  kind: NameKind | undefined = kindOf(name),
): boolean {
  if (typeof value === 'string') return kind !== undefined && isSecretText(name, kind, value.trim());
  if (isList(value)) return value.some((each) => isSecretSetting(name, each, kind));
  // Such a table describes a public key, for example with its user.
  const isAboutPublicKey =
    /keys?$/iu.test(name) &&
    [...value.values()].some((each) => typeof each === 'string' && isPublicKey(each));
  return entriesOf(value).some(([key, each]) => {
    if (isSecretSetting(key, each)) return true;
    if (kind === undefined) return false;
    if (isAboutPublicKey) return typeof each === 'string' && !isPublicKey(each) && looksGenerated(each);
    // A table can map tokens to users, or users to passwords.
    if (kind === 'secret' || looksGenerated(key)) return true;
    const inner = kindOf(`${name}_${key}`) === 'property' || kind === 'property' ? 'property' : 'mention';
    return isSecretSetting(`${name}_${key}`, each, inner);
  });
}
