/** Turns a variable of Ansible into one for templates. Everybody can read it, so a doubt leaves it out. */
import { problemOfContent } from '@pact-journal/boot-files/internal/translation';
import { hasSecret } from '@pact-journal/host-capture/internal/secrets';
import { isList, isTable, type ImportedItem, type Omissions } from './source.ts';
import { isSecret, SECRETS, TEMPLATES, variableOf } from './variables.ts';

const PASSWORD_NAME = /pwd?$|authtok|keytab|(?:^|[_-])(?:pass|pwd?|psk|pin|salt|community)(?:$|[_-])/iu;
const KEY_NAME = /keys?(?:[_-](?:b64|base64|content|data))?$/iu;
const PUBLIC_KEY = /^(?:\S+ )?(?:ssh|ecdsa|sk)-\S+ AAAA|^(?:https?|file):\/\//u;
const SECRET_TEXT =
  /^!?\$(?:\d[a-z]?|g?y|argon2\w+)\$|^\{[A-Z\d]+\}\S|PRIVATE KEY-----|:\/\/[^\s/:]*:[^\s/]+@/u;

/** Returns each name and each text in a value. A text comes with the nearest name. */
function textsIn(name: string, value: unknown): readonly (readonly [name: string, text: string])[] {
  if (isList(value)) return value.flatMap((each) => textsIn(name, each));
  if (isTable(value)) return [[name, ''], ...Object.entries(value).flatMap((entry) => textsIn(...entry))];
  return [[name, typeof value === 'string' ? value : '']];
}

const looksSecret = ([name, text]: readonly [string, string]): boolean =>
  isSecret(name, text) ||
  hasSecret(text) ||
  PASSWORD_NAME.test(name) ||
  SECRET_TEXT.test(text) ||
  (KEY_NAME.test(name) && !PUBLIC_KEY.test(text) && !/^(?:true|false|yes|no)$/iu.test(text));

/** An inventory has only texts, but a template must see `false` as false. Sorted keys give every format the same content. */
function typed(_key: string, value: unknown): unknown {
  if (isTable(value)) return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  const isTyped = typeof value === 'string' && /^(?:true|false|0|-?[1-9]\d{0,14})$/iu.test(value);
  return isTyped ? JSON.parse(value.toLowerCase()) : value;
}

export function ansibleVariable(name: string, value: unknown, omitted: Omissions): readonly ImportedItem[] {
  const texts = textsIn(name, value);
  const spec = isList(value) || isTable(value) ? ({ syntax: 'json' } as const) : undefined;
  const content = spec === undefined ? String(typed(name, value ?? '')) : JSON.stringify(value, typed);
  if (texts.some(looksSecret)) omitted.add(SECRETS, name);
  else if (texts.flat().some((text) => /\{[{%#]/u.test(text))) omitted.add(TEMPLATES, name);
  else if (!/^[\w-]+$/u.test(name) || (spec && problemOfContent(Buffer.from(content), spec)))
    omitted.add('variables that templates cannot use, because of their name or size', name);
  else
    return variableOf(name, content, name, omitted).map(({ kind, item }) => ({
      kind,
      item: { ...item, ...(spec && { spec }) },
    }));
  return [];
}
