/** Recognizes names of licenses, resources, features, groups and hosts that only look like a secret setting, such as `ansys_token:50`. */

/** The number of characters before a name that `isListedName` needs. */
export const LIST_CONTEXT = 1024;

/** Looks back from a name to the Slurm setting or option whose list contains it. A list can continue after a backslash. */
const IN_LIST =
  /(?<=(?:(?:licenses?|(?:\bg|t)res\w{0,16}|features?|constraint)["']?(?:[ \t]{0,32}[=:][ \t]{0,32}| )| -L ?)["']?(?:[\w.:,;=@/*&|+-]|, |\{\{[^{}\n]{0,128}\}\}|\\\n[ \t]{0,64}){0,900})/iy;
/** In a long list, the setting is too far back. */
const AFTER_COUNTS = /(?<=(?:,(?:\\\n[ \t]{0,64})?[\w.@-]{1,64}:\d{1,10}){4},(?:\\\n[ \t]{0,64})?)/y;
const IN_VALUE = /(?<=[=,/:@])/y;
/** `license token VALUE` is a directive, and no list. `--licenses token job.sh` is a list. */
const AFTER_WORD = /(?<=(?<![\w-])\w{1,64} )/y;
const IN_HOSTS = /(?<=^\d{1,3}(?:\.\d{1,3}){3}[ \t][\w. \t-]{0,256})/my;

/** A list of OpenSSL ciphers excludes some, as in `HIGH:!PSK:!RC4`. */
const EXCLUDED_CIPHER = /(?<=\w:!)\w{0,8}PSK:/y;

/** A count or a weight. A generic resource can have a type and flags before it. */
const COUNT = /^(?::(?:[\w.-]+:){0,3}|=)\d+(?:\.\d+)?[KMGTP]?(?![^\s,;|"'\\])/i;
const NEXT_SETTING = /^[ \t]+(?:[A-Z][A-Za-z]+=[^\s=]|[\\#])/;
/** The rest of a line of /etc/passwd or /etc/group without a password. */
const ACCOUNT = /^:[x*!]:\d+:/;

/** Returns true if the name from `start` to `end` assigns no secret. */
export function isListedName(text: string, start: number, end: number): boolean {
  const follows = (pattern: RegExp): boolean => Object.assign(pattern, { lastIndex: start }).test(text);
  const rest = text.slice(end, end + 128);
  if (COUNT.test(rest)) {
    // Only a trackable resource, such as `license/ansys_token`, has a weight.
    if (rest.startsWith('=')) return text[start - 1] === '/' && follows(IN_LIST);
    return follows(AFTER_COUNTS) || follows(IN_LIST);
  }
  if (/^["']?[ \t]+[^\s=:]/.test(rest))
    return (
      (follows(IN_VALUE) && NEXT_SETTING.test(rest)) ||
      (text[start] !== '-' && !follows(AFTER_WORD) && follows(IN_LIST)) ||
      follows(IN_HOSTS)
    );
  return ACCOUNT.test(rest) || follows(EXCLUDED_CIPHER);
}
