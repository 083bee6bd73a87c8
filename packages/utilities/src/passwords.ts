/** Hides the usual forms of passwords in command lines. */

/** A quoted text, or one word of a shell. Every repetition has a limit, because a record can have 1 MiB. */
const VALUE = String.raw`(?:"[^"\n]{1,1024}"|'[^'\n]{1,1024}'|[^\s"';|&]{1,4096})`;
const NAME = '(?:password|passwd|passphrase|secret|token|(?:api|secret|access)[-_]?key)';
/** The arguments between a program and one of its options. */
const ARGUMENTS = String.raw`(?: [^\n;|&]{0,256}?)? `;

/** The first group stays, and the rest of a match is hidden. */
const FORMS: readonly RegExp[] = [
  new RegExp(`((?:${NAME}|_pass|_pwd)=)${VALUE}`, 'giu'),
  new RegExp(String.raw`(\s--?[a-z-]{0,32}${NAME} )(?!-)${VALUE}`, 'giu'),
  /(:\/\/[^\s:/@]{0,256}:)[^\s/@]{1,256}(?=@)/gu,
  /(authorization: ?(?:bearer|basic) )[^\s"']{1,8192}/giu,
  new RegExp(String.raw`(\bsshpass -p ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\bipmitool${ARGUMENTS}-P ?)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\b(?:mysql|mariadb)[a-z-]{0,8}${ARGUMENTS}-p)${VALUE}`, 'gu'),
  new RegExp(String.raw`(\bcurl${ARGUMENTS}(?:-u|--user) ["']?[^\s:]{1,256}:)[^\s"']{1,256}`, 'gu'),
  /(\becho ["']?[^\s:]{1,256}:)[^\n|]{1,256}?(?=["']? ?\| ?(?:sudo )?chpasswd)/gu,
];

/** Each form contains one of these. */
const HINT = /[=:]|pass|secret|token|key|ipmitool|mysql|mariadb/iu;

export const maskPasswords = (text: string): string =>
  HINT.test(text) ? FORMS.reduce((masked, form) => masked.replace(form, '$1***'), text) : text;
