/** Hides the usual forms of passwords in command lines. */

/** A single quote within single quotes. */
const QUOTE = String.raw`(?:'\\''|'"'"')`;
/** A quoted text, or one word of a shell. Every repetition has a limit, because a record can have 1 MiB. */
const VALUE = `(?:${[
  String.raw`"(?:\\.|[^"\\\n]){1,1024}"|\\?"[^"\n]{1,1024}"`,
  String.raw`${QUOTE}[^'\n]{1,1024}${QUOTE}|'(?:${QUOTE}|[^'\n]){1,1024}'|\$'(?:\\.|[^'\\\n]){1,1024}'`,
  String.raw`(?:\\[^"\n]|[^\s"';|&]){1,4096}`,
].join('|')})`;
const NAME = '(?:password|passwd|passphrase|secret|token|(?:api|secret|access)[-_]?key)';
/** The arguments between a program and one of its options. */
const ARGUMENTS = String.raw`(?: [^\n;|&]{0,256}?)? `;
/** A program that reads a password from its input. */
const READER = '(?:(?:ch|smb)?passwd|kinit|sudo (?:-[a-z]{0,4}S|--stdin))';
/** The arguments of one `echo`. */
const PRINTED = String.raw`(?:(?!; |&& |echo |printf )[^\n|]){1,256}?`;

/** The first group stays, and the rest of a match is hidden. */
const FORMS: readonly RegExp[] = [
  new RegExp(`((?:${NAME}|(?:_|ssh|storage)pass|_pwd)=)${VALUE}`, 'giu'),
  new RegExp(String.raw`(\s--?[a-z-]{0,32}${NAME}[ \t]{1,16})(?!-)${VALUE}`, 'giu'),
  /(:\/\/[^\s:/@]{0,256}:)[^\s/@]{1,256}(?=@)/gu,
  /(authorization: ?(?:bearer|basic) )[^\s"']{1,8192}/giu,
  new RegExp(String.raw`(\bsshpass -p ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\bipmitool${ARGUMENTS}-P ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\b(?:mysql|mariadb)[a-z-]{0,8}${ARGUMENTS}-p)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\bcurl${ARGUMENTS}(?:-u|--user) ["']?[^\s:]{1,256}:)[^\s"']{1,256}`, 'gu'),
  new RegExp(String.raw`(\bipmitool${ARGUMENTS}user set password \d{1,3} )${VALUE}`, 'gu'),
  new RegExp(String.raw`(\b(?:useradd|usermod|racadm|ipmipower|ipmiconsole)${ARGUMENTS}-p ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\bldap[a-z]{3,8}${ARGUMENTS}-w ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\b${READER}[^\n;|&<]{0,256}<<< ?)${VALUE}`, 'gu'),
  // The name of an account stays.
  new RegExp(
    String.raw`(\b(?:echo|printf) ["']?(?:[\w.-]{1,64}:(?=${PRINTED}\|[^\n|]{0,32}chpasswd))?)${PRINTED}(?=["']? ?\| ?(?:sudo )?(?:/[a-z/]{1,16})?${READER})`,
    'gu',
  ),
  /(\becho ["']?[^\s:]{1,256}:)[^\n|]{1,256}?(?=["']? ?\| ?(?:sudo )?chpasswd)/gu,
];

/** Each form contains one of these. */
const HINT = /[=:]|pass|secret|token|key|ipmi|user|racadm|ldap|kinit|sudo -|mysql|mariadb/iu;

export const maskPasswords = (text: string): string =>
  HINT.test(text) ? FORMS.reduce((masked, form) => masked.replace(form, '$1***'), text) : text;
