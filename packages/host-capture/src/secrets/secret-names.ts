/** Finds secret files that no pattern recognizes: the name suggests a secret, and the content can be one. */
import { isOrdinaryWord, isSecretSetting, mentionsSecret, type SettingValue } from './secret-settings.ts';
import { hasSecret } from './secrets.ts';
import { linesWithoutPublicKeys, looksGenerated } from './value-shapes.ts';

/** Names of files that exist to hold secrets, in any format (DES hashes, DER keys, keytabs). */
const SECRET_NAMES: readonly RegExp[] = [
  /^\/etc\/g?shadow$/u,
  /^\/etc\/security\/opasswd/u,
  /^\/etc\/machine-id$/u,
  /^\/etc\/ssl\/private\//u,
  /^\/etc\/ppp\/[^/]*-secrets$/u,
  /^\/etc\/ceph\/[^/]*keyring/u,
  /\/\.?(?:netrc|pgpass|git-credentials|htpasswd|my\.cnf)$/u,
  /\/(?:pgpass\.conf|cookiesecret)$/u,
  /\.(?:keys?|keytab|secrets?|jwt|p12|pfx|jks|kdb|kdbx)$/iu,
  /passwd(?!qc)[^/]*$/iu,
];

/**
 * The list of accounts and the settings of the program passwd. Every machine has them, and they contain no passwords.
 */
const HARMLESS_PASSWD =
  /^\/etc\/(?:passwd|(?:pam\.d|sudoers\.d|authselect|cron\.\w+|apparmor\.d|default)\/.*)$/u;

/** Each file in these folders has rules, whatever its name is. */
const RULES_FOLDER = /^\/etc\/(?:pam\.d|sudoers\.d|authselect)\//u;

/** Suffixes of copies. */
const COPY_SUFFIX =
  /(?:[~-]|\.(?:bak|backup|old|orig|save|copy|new|tmp|sw[a-p]|rpm(?:save|new|orig)|dpkg-\w+|ucf-\w+|\d+|gz|xz|bz2|zst))$/iu;

/** Parts of the names of shared keys. */
const KEY_NAME = /auth(?!or|select)|key(?!board|map)|secret|jwt/iu;

/** Names of settings files. A line with several words in them is not a key. */
const SETTINGS_NAME = /\.(?:conf|cfg|ini|list|rules|repo|sh|service|socket|timer|preset)$/iu;

/** Programs and their settings name each password in them, so the patterns find it. */
const PROGRAM_NAME = /(?:\/my\.cnf|\.(?:sh|py|rules|service|socket|timer))$/u;

/** A script that prints one fixed word, as the password scripts of Ansible Vault and expect do. */
const PRINTED_WORD =
  /\b(?:echo|printf?|send)[ \t(]+(?:(?:-\w+|["']%s(?:\\n)?["'])[ \t]+)?["']?[^\s"'$]{4,256}["']?\)?[ \t]*$/mu;

/** A sentence in a comment. A key can begin with `#` too, and a disabled entry of chap-secrets has a `*`. */
const REMARK = /^#+(?:$| (?!.*\s\*\s).*\S \S)/u;

/** A line of /etc/passwd or /etc/group without a password. */
const ACCOUNT = /^[\w.$-]+:[x*!]:\d+:/u;

/** A command or a rule with an absolute path, as in a cron file. */
const COMMAND = /\s\/(?:usr|s?bin|etc|opt|var)\/|^\/(?:usr|s?bin|etc|opt|var)\/\S+\s/u;

/** First bytes of a public key of OpenPGP (RFC 9580). */
const OPENPGP_PUBLIC: ReadonlySet<number | undefined> = new Set([0x98, 0x99, 0x9a, 0xc6]);

/** This is enough to tell one value from several, and takes a few milliseconds. */
const EXAMINED_BYTES = 64 * 1024;

/** `path` is the absolute path in the captured root. */
export function isSecretName(path: string): boolean {
  const original = withoutCopySuffix(path);
  return SECRET_NAMES.some((pattern) => pattern.test(original)) && !HARMLESS_PASSWD.test(original);
}

/** Returns true if a file with the name of a secret has more than remarks, public keys and accounts. */
export function fillsSecretName(path: string, content: Uint8Array): boolean {
  if (!isSecretName(path)) return false;
  const text = textOf(content);
  if (text === undefined || content.length > EXAMINED_BYTES) return true;
  // In such a file, a password in a comment is rarely an example.
  if (hasSecret(text.replaceAll(/^[ \t]*[#;]+/gmu, ''))) return true;
  const lines = linesWithoutPublicKeys(text).filter((line) => !ACCOUNT.test(line));
  if (lines.some(looksGenerated)) return true;
  if (PROGRAM_NAME.test(withoutCopySuffix(path)) || text.startsWith('#!/')) return PRINTED_WORD.test(text);
  return lines.some((line) => !REMARK.test(line));
}

/** Returns true if the name suggests a key, and the file has only one value that can be one: binary data or one line. */
export function isKeyFile(path: string, content: Uint8Array): boolean {
  const name = withoutCopySuffix(path.slice(path.lastIndexOf('/') + 1));
  if (!KEY_NAME.test(name) || content.length === 0) return false;
  const text = textOf(content);
  if (text === undefined) return mentionsSecret(name) && !OPENPGP_PUBLIC.has(content[0]);
  const [line = '', ...others] = text.split('\n').filter((each) => !/^\s*(?:#.*)?$/u.test(each));
  if (others.length > 0 || (COMMAND.test(line) && !looksGenerated(line))) return false;
  if ((SETTINGS_NAME.test(name) || RULES_FOLDER.test(path)) && /\S[\s=:]+\S/u.test(line)) return false;
  // A file such as `ops-keys` is a list of people, even if only one entry is left.
  const person = line.trim().replace(/@(?:[a-z\d-]+\.)+[a-z]+$/u, '');
  if (/(?<!(?:api|access|secret|private)[_.-]?)keys$/iu.test(name) && isOrdinaryWord(person)) return false;
  return isSecretSetting(name, line);
}

/** Like `isKeyFile` and `fillsSecretName`, for a variable. Its content can be a list or a table in JSON. */
export function isSecretVariable(name: string, content: Uint8Array): boolean {
  const isNamed = isSecretName(`/${name}`);
  if (!isNamed && !KEY_NAME.test(name)) return false;
  const text = textOf(content);
  if (text === undefined) return isNamed || isKeyFile(name, content);
  const lines = text.split('\n').filter((each) => !/^\s*(?:#.*)?$/u.test(each));
  if (!isNamed) return lines.length === 1 && isSecretSetting(name, settingIn(lines.join('')));
  return mentionsSecret(name) ? isSecretSetting(name, settingIn(text)) : fillsSecretName(`/${name}`, content);
}

/** Longer JSON counts as one string, which limits the nesting and the time. */
const JSON_LENGTH_MAX = 4096;

function settingIn(text: string): SettingValue {
  if (text.length > JSON_LENGTH_MAX || !/^\s*[[{]/u.test(text)) return text;
  try {
    return JSON.parse(text, (_, value: unknown) => {
      if (Array.isArray(value)) return value as unknown;
      return typeof value === 'object' && value !== null ? new Map(Object.entries(value)) : String(value);
    }) as SettingValue;
  } catch {
    return text;
  }
}

/** Returns the beginning of a text, or undefined for binary data. */
function textOf(content: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(content.subarray(0, EXAMINED_BYTES), {
      stream: content.length > EXAMINED_BYTES,
    });
    return /[^\P{Cc}\t\n\f\r]/u.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

function withoutCopySuffix(path: string): string {
  const shorter = path.replace(COPY_SUFFIX, '');
  return shorter === path ? path : withoutCopySuffix(shorter);
}
