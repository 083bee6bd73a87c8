/** Turns a variable of Ansible into one for templates. Everybody can read it, so a doubt leaves it out. */
import { isDeepStrictEqual } from 'node:util';
import { problemOfContent } from '@pact-journal/boot-files/internal/translation';
import {
  CONNECTION_SETTING,
  FailedValue,
  Float,
  isMap,
  ONLY_SETTINGS,
  Printable,
  Undefined,
  withoutQuotes,
} from '@pact-journal/boot-files/internal/ansible';
import { hasSecret, signOfSecret } from '@pact-journal/host-capture/internal/secrets';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { asJson, asTexts, hasPart, UNSTORABLE } from './ansible-values.ts';
import { isList, type ImportedItem, type Omissions } from './source.ts';
import { isSecret, SECRETS, settingOf, settingsIn, TEMPLATES } from './variables.ts';
import { RoleConflict } from './ansible-roles.ts';

/** Such a name is about a secret, but its value is none. */
const HARMLESS_NAME =
  /_(?:hostname|host|methods?|types?|groups?|mode|provider|port|version|dir|directory|enabled|size|length|timeout|retries|tries)$/iu;

const PASSWORD_NAME = /pwd?$|authtok|keytab|(?:^|[_-])(?:pass|pwd?|psk|pin|salt|community)(?:$|[_-])/iu;
const KEY_NAME = /keys?(?:[_-](?:b64|base64|content|data))?$/iu;
const PUBLIC_KEY = /^(?:\S+ )?(?:ssh|ecdsa|sk)-\S+ AAAA|^(?:https?|file):\/\//u;
const SECRET_TEXT =
  /^!?\$(?:\d[a-z]?|g?y|argon2\w+)\$|^\{[A-Z\d]+\}\S|PRIVATE KEY-----|:\/\/[^\s/:]*:[^\s/]+@/u;

const telling = (name: string): string =>
  HARMLESS_NAME.test(name) && !name.startsWith('vault_')
    ? 'value'
    : name.replaceAll(/keycloak|keystone/giu, 'service');

/** Returns each name and each text in a value. A text comes with the nearest name. */
function textsIn(name: string, value: unknown): readonly (readonly [name: string, text: string])[] {
  if (isList(value)) return value.flatMap((each) => textsIn(name, each));
  if (isMap(value))
    return [[telling(name), ''], ...[...value].flatMap(([key, each]) => textsIn(String(key), each))];
  if (typeof value === 'boolean' || value === null || value === '') return [];
  const text = typeof value === 'string' ? value : '';
  return [
    [/^\/(?:etc|var|opt|usr|home|root|srv|run)\/[\w./-]+$/u.test(text) ? 'value' : telling(name), text],
  ];
}

const looksSecret = ([name, text]: readonly [string, string]): boolean =>
  isSecret(name, text) ||
  hasSecret(text) ||
  PASSWORD_NAME.test(name) ||
  SECRET_TEXT.test(text) ||
  (KEY_NAME.test(name) && !PUBLIC_KEY.test(text) && !/^(?:true|false|yes|no)$/iu.test(text));

const contentOf = (value: unknown): string =>
  typeof value === 'string'
    ? value
    : value === null
      ? ''
      : value instanceof Printable
        ? value.text
        : asJson(value);
const isRefused = (name: string, value: unknown): boolean =>
  signOfSecret(VARIABLES_FOLDER + name, Buffer.from(`${contentOf(value)}\n`)) !== undefined;

/** Returns true if the journal stores a part of the value as a string, although it is none. */
const getsQuotes = (value: unknown): boolean =>
  (typeof value === 'number' && Math.abs(value) >= 1e15) ||
  hasPart(value, (part, isKey) => part instanceof Printable || (isKey && typeof part === 'number'));

/** A variable has one mark for all its parts, so it cannot have both the keys 7 and "8". */
const isStorable = (value: unknown): boolean =>
  !hasPart(
    value,
    (part, isKey) => part === UNSTORABLE || (isKey && typeof part === 'number' && Math.abs(part) >= 1e15),
  ) &&
  (!getsQuotes(value) || isDeepStrictEqual(withoutQuotes(value), value));

/** Returns the type of a value whose stored text would be read as another type, or `omitted` if `items` lack it. */
export function hiddenType(
  name: string,
  value: unknown,
  items: readonly ImportedItem[],
): 'string' | 'float' | 'none' | 'unquoted' | 'omitted' | undefined {
  if (CONNECTION_SETTING.test(name) || value instanceof Undefined) return undefined;
  if (items.at(-1)?.kind !== 'files') return ONLY_SETTINGS.test(name) ? undefined : 'omitted';
  if (getsQuotes(value)) return 'unquoted';
  if (value === null) return 'none';
  if (value instanceof Float) return 'float';
  return typeof value === 'string' && /^(?:true|false|0|-?[1-9]\d{0,14})$/u.test(value)
    ? 'string'
    : undefined;
}

/** Returns the item for a value that is known to be no secret. */
export function publicVariable(name: string, value: unknown): ImportedItem {
  const { kind, item } = settingOf('files', VARIABLES_FOLDER + name, contentOf(value));
  return {
    kind,
    item: isList(value) || isMap(value) ? { ...item, spec: { syntax: 'json' } } : item,
    ...(isRefused(name, value) && { isPublic: true }),
  };
}

type OfVariable<Result> = (name: string, value: unknown) => Result;

/** Thousands of hosts can have the same value. */
export function remembering<Result>(compute: OfVariable<Result>): OfVariable<Result> {
  const known = new Map<string, Map<unknown, Result>>();
  return (name, value) => {
    const results = known.get(name) ?? new Map<unknown, Result>();
    const result = results.get(value) ?? compute(name, value);
    known.set(name, results.set(value, result));
    return result;
  };
}

/** `publicNames`: the variables that the user has declared to be no secrets. An encrypted value stays one. */
export function secretTest(publicNames: readonly string[]): OfVariable<boolean> {
  return remembering((name, value) => {
    const texts = textsIn(name, value);
    if (publicNames.includes(name)) return texts.some(([, text]) => isSecret('', text));
    if (texts.some(looksSecret)) return true;
    const [shown] = texts[0] ?? [];
    return (
      shown !== undefined &&
      value !== undefined &&
      isRefused(typeof value === 'string' ? shown : telling(name), value)
    );
  });
}

/** Returns a variable, and the kernel parameters or mounts in it. */
export function ansibleItems(
  name: string,
  value: unknown,
  isHidden: boolean,
  omitted: Omissions,
): readonly ImportedItem[] {
  if (CONNECTION_SETTING.test(name)) {
    omitted.add(isSecret(name, value) ? SECRETS : 'connection settings of Ansible', name);
    return [];
  }
  if (value instanceof RoleConflict) {
    omitted.add('variables whose value depends on the role that reads them', name);
    return [];
  }
  const settings = settingsIn(name, asTexts(value), omitted);
  if (settings !== undefined && ONLY_SETTINGS.test(name)) return settings;
  if (isHidden) omitted.add(SECRETS, name);
  else if (!isStorable(value))
    omitted.add('variables with a key or a value that needs quotes, such as a timestamp', name);
  else if (hasPart(value, (part) => part instanceof FailedValue)) omitted.add(TEMPLATES, name);
  else if (
    !/^[\w-]+$/u.test(name) ||
    problemOfContent(Buffer.from(asJson(value)), { syntax: 'json' }) !== undefined
  )
    omitted.add('variables that templates cannot use, because of their name or size', name);
  else return [...(settings ?? []), publicVariable(name, value)];
  return settings ?? [];
}
