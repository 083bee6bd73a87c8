/** Finds secret files by their names. */

/** Names of files that are always secret, even if no pattern finds the secret (DES hashes, DER keys, keytabs). */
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
  /passwd[^/]*$/iu,
];

/**
 * The list of accounts and the settings of the program passwd. Every machine has them, and they contain no passwords.
 */
const HARMLESS_PASSWD =
  /^\/etc\/(?:passwd|(?:security\/)?passwdqc\.conf|(?:pam\.d|sudoers\.d|authselect|cron\.\w+|apparmor\.d|default)\/.*)$/u;

/** Each file in these folders has rules, whatever its name is. */
const RULES_FOLDER = /^\/etc\/(?:pam\.d|sudoers\.d|authselect)\//u;

/** Suffixes of copies. */
const COPY_SUFFIX =
  /(?:[~-]|\.(?:bak|backup|old|orig|save|copy|new|tmp|sw[a-p]|rpm(?:save|new|orig)|dpkg-\w+|ucf-\w+|\d+|gz|xz|bz2|zst))$/iu;

/** Parts of the names of shared keys. */
const KEY_NAME = /auth(?!or|select)|key(?!board|map)|secret|jwt/iu;

/** Names of settings files. A line with several words in them is not a key. */
const SETTINGS_NAME = /\.(?:conf|cfg|ini|list|rules|repo|sh|service|socket|timer|preset)$/iu;

/** A public key of OpenSSH, with or without options before it. */
const PUBLIC_KEY = /(?:^|\s)(?:ssh-|ecdsa-|sk-)[\w@.-]+ AAAA/u;

/** First bytes of a public key of OpenPGP (RFC 9580). */
const OPENPGP_PUBLIC: ReadonlySet<number | undefined> = new Set([0x98, 0x99, 0x9a, 0xc6]);

/** This is enough to tell one value from several, and takes a few milliseconds. */
const EXAMINED_BYTES = 64 * 1024;

/** `path` is the absolute path in the captured root. */
export function isSecretName(path: string): boolean {
  const original = withoutCopySuffix(path);
  return SECRET_NAMES.some((pattern) => pattern.test(original)) && !HARMLESS_PASSWD.test(original);
}

/** Returns true if the name suggests a key, and the file contains only one value: binary data or one line. */
export function isKeyFile(path: string, content: Uint8Array): boolean {
  const name = withoutCopySuffix(path.slice(path.lastIndexOf('/') + 1));
  if (!KEY_NAME.test(name) || content.length === 0) return false;
  const text = textOf(content);
  if (text === undefined) return !OPENPGP_PUBLIC.has(content[0]);
  const [line = '', ...others] = text.split('\n').filter((each) => !/^\s*(?:#.*)?$/u.test(each));
  if (line === '' || others.length > 0 || PUBLIC_KEY.test(line)) return false;
  return !((SETTINGS_NAME.test(name) || RULES_FOLDER.test(path)) && /\S[\s=:]+\S/u.test(line));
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
