/**
 * Finds secrets in files that every user can read. `files.ts` skips all others. A file with a secret is skipped
 * completely. Its hash would allow readers of the journal to guess a short secret, and entries are never deleted.
 */
import { isComment, lineAround } from '../lines.ts';
import { isChanceMatch } from './chance-matches.ts';
import { isListedName, LIST_CONTEXT } from './listed-names.ts';
import { findPasswordArgument } from './secret-commands.ts';
import { isNumericSwitch } from './secret-settings.ts';
import { isAlgorithm, isLocation, isSwitch } from './value-shapes.ts';

/** Patterns of secrets. They match text with one byte per character. */
const SECRET_CONTENT: readonly RegExp[] = [
  /-----BEGIN [A-Z0-9 ]{0,40}(?:PRIVATE KEY(?: BLOCK)?|OpenVPN Static key[A-Za-z0-9 ]{0,10})-----/i,
  /PuTTY-User-Key-File-\d/,
  // crypt(5): $id$..., as in shadow and htpasswd files.
  /(?:^|[:\s"'=])\$(?:1|2[abxy]|5|6|7|y|gy|sha1|md5|apr1|argon2(?:i|d|id))\$[./A-Za-z0-9$=,+-]{16,}/m,
  /(?:^|[:\s"'=])\$(?:apr1|2[abxy])\$/m,
  /\{(?:S?SHA\d{0,3}|S?MD5|CRYPT|PBKDF2[\w-]*|ARGON2)\}[./A-Za-z0-9+=$]{8,}/i,
  // DES of crypt(3), as in htpasswd files: a name and 13 characters, and nothing else. Excludes URLs.
  /^[\w.@-]{1,64}:(?!\/\/)[./A-Za-z0-9]{13}(?::[^\n]*)?$/m,
  /grub\.pbkdf2\.sha\d+\./i,
  /Authorization["']?[ \t]*[:=][ \t]*["']?(?:Basic|Bearer|Token)[ \t]+[A-Za-z0-9+/=._~-]{4,}/i,
  // WireGuard keys, and other base64 keys of 32 bytes.
  /^[ \t]*(?:PrivateKey|PresharedKey)[ \t]*=[ \t]*[A-Za-z0-9+/]{43}=/m,
  // JSON web tokens, and tokens of well-known services.
  /(?:(?<![\w-])eyJ[\w-]{8,}|-eyJ[\w-]{8,256})\.eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]{8,}/,
  /\b(?:gh[pousr]_[A-Za-z0-9]{36}|github_pat_[A-Za-z0-9_]{40}|glpat-[A-Za-z0-9_-]{20}|npm_[A-Za-z0-9]{36}|hf_[A-Za-z0-9]{30}|xox[abprs]-[A-Za-z0-9-]{10}|AIza[A-Za-z0-9_-]{35}|(?:AKIA|ASIA)[A-Z0-9]{16}\b)/,
  // user:password@ in a URL, but not that very example in a comment.
  /\b[a-z][a-z0-9+.-]{1,20}:\/\/[^\s/:@'"<>${}]{1,64}:[^\s/@'"<>${}]{3,128}@(?<!^[ \t]*[#;].{0,300}:(?:pass|password|secret)@)[A-Za-z0-9[]/m,
  // netrc(5).
  /^[ \t]*machine[ \t]+\S+[ \t\n]+login[ \t]+\S+[ \t\n]+password[ \t]+\S+/m,
  // pgpass files: host, port, database, user, password. Excludes MAC and IPv6 addresses.
  /^(?!(?:[0-9a-f]{0,4}:){4,})[^\s:#]{1,255}:(?:\d{2,5}|\*):[^\s:]{1,64}:[^\s:]{1,64}:[^\s:]+$/im,
  // The user and the password of a management controller, as in conman.
  /\b(?:U:[^\s,"']{0,64},|ipmiopts[ \t]*=[ \t]*["']?)P:[^\s,"']/i,
  /\bclient-key-data["']?[ \t]*:[ \t]*["']?[A-Za-z0-9+/=]/,
  // Keys of chrony and ntp: number, type, key.
  /^[ \t]*\d{1,10}[ \t]+(?:M|MD5|SHA\w{0,6}|AES\w{0,6}|RMD160)[ \t]+(?:HEX:|ASCII:)?\S/im,
  // Keys of age, Stripe, OpenAI, Anthropic and Vault.
  /\bAGE-SECRET-KEY-1[A-Z0-9]|\b(?:[sr]k_(?:live|test)_|sk-(?:proj|ant)-|hv[sb]\.)[\w-]{8,}/,
  // The page of HAProxy, the installation of Red Hat, and the menu of GRUB.
  /^[ \t]*stats[ \t]+auth[ \t]+[^\s:]+:\S/m,
  /^[ \t]*rootpw[ \t]+(?:--(?:plaintext|iscrypted)[ \t]+)*[^\s-]/m,
  /^[ \t]*password[ \t]+(?!required|requisite|sufficient|optional|include|substack|\[)[\w.-]+[ \t]+\S+[ \t]*$/m,
  // The user and the password of Galera.
  /^[ \t]*wsrep[_-]sst[_-]auth[ \t]*=[ \t]*["']?[^\s:]{0,64}:[^\s"'${]/m,
  // Keys of BIND, also on one line.
  /\bsecret[ \t]+"[^"\s]{4,}"/i,
  // YAML with the value on the next line.
  /^[ \t]*["']?[\w.-]*passw(?:or)?d["']?:[ \t]*\n[ \t]+(?![^\n]*\bpam_\w+\.so\b|\{[{%])[^\s:#-][^:\n]*$/im,
  // Credentials of Docker, as in config.json.
  /"(?:auth|identitytoken)"[ \t]*:[ \t]*"[A-Za-z0-9+/=_.-]{8,}"/,
];

/** Names with a secret value, or the ends of such names. In lower case. */
const SECRET_WORDS = [
  'passw(?:or)?d(?:2|_in)?',
  'passphrase',
  'pass_?code',
  'secret(?:[_.-]?key)?(?:[_.-]?base)?',
  '(?:auth)?token',
  'auth_?tok',
  '(?:api|access|account|encryption|private|shared|master|auth|admin)[_.-]?key',
  'credentials?',
  'bind_?pw',
  'root_?pw',
  'require_?pass',
  'master_?auth',
  'community',
].join('|');

/** Short ones, as in StoragePass. Some normal words also end like them. */
const SHORT_SECRET_WORDS = 'pass|pwd|psk|(?<![a-z])pw';
const SHORT_SECRET_NAME = new RegExp(`(?:${SHORT_SECRET_WORDS})$`, 'i');
const ORDINARY_WORD = /(?:com|by|sur|tres|over|under|high|low|band|multi|single|one|two)-?pass$/i;

/**
 * Matches a secret name and an assignment: `=`, `:`, `:=`, `=>`, the comma of define('X', 'y'), the `>` of an XML
 * element, or spaces. {@link isSecretValue} checks the rest.
 */
const SECRET_ASSIGNMENT = new RegExp(
  String.raw`(?<![\w.-])(?<name>[\w.-]{0,200}?(?:${SECRET_WORDS}|${SHORT_SECRET_WORDS}))(?![\w-])["'\])]{0,3}` +
    String.raw`(?:(?<sign>[ \t]*(?:=>|:=|==(?= )|[?+]?=|:|,|>)[ \t]*)|(?<blanks>[ \t]+))(?<value>"[^"\r\n]{0,256}|'[^'\r\n]{0,256}|[^\s"'<;,)}\]]{0,256})`,
  'gi',
);

/** Directives of SNMP and Redis with secret arguments. */
const SECRET_DIRECTIVE =
  /^[ \t]*(?:(?:ro|rw)community6?|com2sec6?|createUser|user[ \t]+\S+[ \t]+(?:on|off)[ \t].*[>#])[ \t]*["'\w]/im;

/** Placeholders, and the marks of a locked account. */
const PLACEHOLDER =
  /^(?:[!*]{1,2}|--lock(?:ed)?|\$\{[^}]*\}?|\$\([^)]*\)?|%\{[^}]*\}?|\{\{.*|<[^>]*>?|@[A-Z_]+@)$/i;

/** An environment variable, in capitals or with the name of a secret. `$uper` is a password. */
const VARIABLE = /^\$(?:[A-Z_][A-Z0-9_]*|(?:[a-z]+_)*(?:pass(?:word|wd)?|secret|token|key)(?:_[a-z]+)*)$/;

/** A file with the secret. It needs a second slash, because a password can start with one. */
const FILE_REFERENCE = /^(?:file:|~?\/[\w.-]+\/)[\w./@%~-]*$/;

/**
 * What follows the name of a database, a PAM type or a port if only blanks or a colon assign: nsswitch.conf,
 * pam.d and services are on every host.
 */
const SERVICES_VALUE =
  /^(?:files|db|sss|ldap|nis\w*|compat|systemd|winbind|required|requisite|sufficient|optional|include|substack|\d+\/(?:tcp|udp)|\[.*|-)$/i;

/** A setting whose value is a sentence, such as `Description=Reset password service`. */
const TITLE = /^[ \t]*(?:name|description|summary|title)[ \t]*[=:]/i;

/** A line with more words is a sentence, not a name and its value. */
const MAX_WORDS_OF_DIRECTIVE = 2;

/** Bytes of one chunk that are searched again with the next one, because a secret can be in both. */
const OVERLAP_BYTES = 4096;

/** Searches a file in chunks, with little memory. */
export class SecretScanner {
  #tail = '';
  /** The number of the line in which the tail begins. */
  #tailLine = 1;
  #line: number | undefined;
  /** UTF-16 has a zero byte in each character of English text. */
  #isUtf16: boolean | undefined;

  get found(): boolean {
    return this.#line !== undefined;
  }

  /** The number of a line with a secret. */
  get line(): number | undefined {
    return this.#line;
  }

  update(chunk: Uint8Array): void {
    if (this.found) return;
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength).toString('latin1');
    this.#isUtf16 ??= /^(?:\xff\xfe|\xfe\xff)/u.test(bytes);
    const text = this.#tail + (this.#isUtf16 ? bytes.replaceAll('\0', '') : bytes);
    // The last search has seen the beginning of a full tail, together with the text before it.
    const offset = findSecret(text, this.#tail.length === OVERLAP_BYTES ? LIST_CONTEXT : 0);
    if (offset !== undefined) this.#line = this.#tailLine + lineEnds(text.slice(0, offset + 1));
    this.#tail = text.slice(-OVERLAP_BYTES);
    this.#tailLine += lineEnds(text.slice(0, -OVERLAP_BYTES));
  }
}

const lineEnds = (text: string): number => text.split('\n').length - 1;

/** Returns true if the text contains a private key, a password hash, a token or a password. */
export const hasSecret = (text: string): boolean => findSecret(text) !== undefined;

function findSecret(text: string, assignmentsFrom = 0): number | undefined {
  for (const pattern of [...SECRET_CONTENT, SECRET_DIRECTIVE]) {
    const offset = text.search(pattern);
    if (offset >= 0) return offset;
  }
  return findPasswordArgument(text) ?? findAssignment(text, assignmentsFrom);
}

function findAssignment(text: string, from: number): number | undefined {
  const pattern = new RegExp(SECRET_ASSIGNMENT);
  pattern.lastIndex = from;
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const { name = '', sign, value = '' } = match.groups ?? {};
    if (ORDINARY_WORD.test(name) || !isSecretValue(value, name, sign)) continue;
    // An empty list or table.
    if (/^(?:\[\]|\{\})(?![^\s,}])/.test(text.slice(pattern.lastIndex - value.length, pattern.lastIndex + 2)))
      continue;
    const end = match.index + name.length;
    if (
      (SHORT_SECRET_NAME.test(name) && isChanceMatch(text, match.index)) ||
      isListedName(text, match.index, end)
    ) {
      // The supposed value can contain a real assignment.
      pattern.lastIndex = end;
      continue;
    }
    const line = lineAround(text, match.index, match[0].length);
    if (isComment(line) || isSystemKeyword(line, name, sign?.trim())) continue;
    // Skip the end of a type or a path, such as application/x-token.
    if (sign === undefined && text[match.index - 1] === '/') continue;
    if (sign === undefined && !isDirective(line, match[0]) && !isFlag(line, name)) continue;
    return match.index;
  }
  return undefined;
}

/** A rule of pam.d(5) with its module. The profiles of pam-auth-update omit the type. */
const PAM_RULE = /^[ \t]*-?(?:auth|account|password|session)[ \t].*\.so(?:\s|$)|\bpam_\w+\.so\s/i;

/** A database of nsswitch.conf(5) with a well-known source among its sources. */
const NSS_DATABASE =
  /^[ \t]*passwd[ \t]*:(?:[^#]*[ \t\]])?(?:files|sss|ldap|nis|compat|systemd|winbind|slurm|cache|altfiles|extrausers)(?:\s|$)/;

/** A rule of sudoers(5), a continued line of it, or its settings. */
const SUDO_RULE =
  /=.*\b(?:NO)?PASSWD[ \t]*:|\bNOPASSWD[ \t]*:|\([^)]*\)[ \t]*PASSWD[ \t]*:|^[ \t]*(?:Defaults|Cmnd_Alias)\b/;

/** A setting of nscd.conf(5) for the database `passwd`. */
const NSCD_SETTING =
  /^[ \t]*(?:enable-cache|(?:posi|nega)tive-time-to-live|suggested-size|keep-hot-count|check-files|persistent|shared|max-db-size|auto-propagate)[ \t]+passwd[ \t]/;

/** A directive of nginx that passes a request to another server. */
const NGINX_UPSTREAM = /(?:^|[\s{;}])(?:proxy|fastcgi|uwsgi|scgi|grpc|memcached)_pass[ \t][^;]+;/;

/** Returns true if the name is a keyword or a program in a file of PAM, NSS, sudo or nginx, which assigns nothing. */
function isSystemKeyword(line: string, name: string, sign: string | undefined): boolean {
  // pam_passwdqc counts the words of a passphrase.
  if (sign?.includes('=') === true) return /^passphrase=\d$/.test(line);
  if (PAM_RULE.test(line)) return true;
  if (name === 'passwd' && (NSS_DATABASE.test(line) || NSCD_SETTING.test(line))) return true;
  if (sign === undefined && name.endsWith('_pass') && NGINX_UPSTREAM.test(line)) return true;
  return /^(?:(?:NO)?PASSWD|passwd|rootpw)$/.test(name) && SUDO_RULE.test(line);
}

function isSecretValue(quoted: string, name: string, sign: string | undefined): boolean {
  const value = quoted.replace(/^["']/, '');
  if (isSwitch(value) || isNumericSwitch(name, value) || isAlgorithm(value) || isLocation(value))
    return false;
  if (PLACEHOLDER.test(value) || VARIABLE.test(value) || FILE_REFERENCE.test(value)) return false;
  const assigns = sign?.trim();
  // Skip `passwd: files`, `password [success=1 default=ignore] pam_unix.so` and `kpasswd 464/tcp`.
  if (
    /passw(?:or)?d$/i.test(name) &&
    (assigns === undefined || assigns === ':') &&
    SERVICES_VALUE.test(value)
  )
    return false;
  // XML and arrays: <password></password>, ['password', 'user'].
  if (assigns === '>') return value !== '';
  // A comma assigns between the quoted arguments of a call, but not between the names in a list.
  if (assigns === ',') return /^["']/.test(quoted) && /[A-Z_]/.test(name);
  return true;
}

/**
 * Returns true for a name and a value with only a space between them, alone or at the end of the line, as in `enable
 * password x`.
 */
function isDirective(line: string, assignment: string): boolean {
  const words = line.replace(/[ \t]#.*/, '').trim();
  if (words.split(/[ \t]+/).length <= MAX_WORDS_OF_DIRECTIVE) return true;
  return words.endsWith(` ${assignment}`) && !/[.,]$/.test(words) && !TITLE.test(words);
}

/** Returns true for `--token x`. */
function isFlag(line: string, name: string): boolean {
  return line.includes(`--${name.replace(/^-+/, '')}`);
}
