/** Finds command lines with a password, for example in cron files, units and scripts. */
import { isCommentAt } from '../lines.ts';

interface PasswordOption {
  /** The name of the program. */
  readonly command: string;
  /** The option up to its value. */
  readonly option: string;
  /** The part of the value before the password. */
  readonly before?: string;
}

const PASSWORD_OPTIONS: readonly PasswordOption[] = [
  { command: 'ipmitool', option: '-P[ =]?' },
  { command: 'ipmitool', option: String.raw`user set password \S+ ` },
  { command: 'ipmi(?!tool)[a-z-]+|bmc-[a-z]+|racadm|sshpass|mongo[a-z]*', option: '-p[ =]?' },
  { command: 'curl', option: '(?:-[a-zA-Z]*[uU] ?|--(?:proxy-)?user[ =])', before: String.raw`[^\s:]+:` },
  { command: 'lftp', option: '-u ?', before: String.raw`[^\s,]+,` },
  { command: 'smb[a-z]+|rpcclient|net', option: '(?:-U ?|--user[ =])', before: String.raw`[^\s%]+%` },
  // After a space, it is the name of a database.
  { command: 'mysql[a-z]*|mariadb[a-z-]*', option: '-p' },
  { command: 'ldap[a-z]+', option: '-[xZ]*w ?' },
  { command: 'redis-cli', option: '-a ' },
  { command: 'snmp[a-z]+', option: '-[cAX] ?' },
  { command: 'htpasswd', option: String.raw`-[a-zA-Z]*b[a-zA-Z]* \S+ \S+ ` },
  { command: 'openssl', option: '-pass(?:in|out)? ', before: 'pass:' },
];

/** Matches a value that is neither an option nor a variable. */
const PASSWORD = String.raw`(?![-$<]|%[({])[^\s"']`;

/** Matches a command and its arguments, up to the next command. */
const INVOCATION = new RegExp(
  String.raw`(?<![\w.-])(?<command>${PASSWORD_OPTIONS.map(({ command }) => command).join('|')})(?<options>[ \t][^\n|;&]{1,1000})`,
  'gu',
);

const CHECKS = PASSWORD_OPTIONS.map(({ command, option, before = '' }) => ({
  command: new RegExp(`^(?:${command})$`, 'u'),
  options: new RegExp(String.raw`[ \t]${option}["']?${before}${PASSWORD}`, 'u'),
}));

/** Matches `echo PASSWORD | sudo -S` and `echo USER:PASSWORD | chpasswd`. */
const PIPED =
  /\becho[ \t]+(?:-\w+[ \t]+)?["']?(?![$"'\s])[^|\n]{1,200}\|[ \t]*(?:sudo[ \t]+-\w*S|(?:\/\S{1,100}\/)?chpasswd|passwd[ \t]+--stdin|kinit)\b/gu;

/** Returns the offset of a command that gets a password as an argument, or from `echo`. */
export function findPasswordArgument(text: string): number | undefined {
  for (const { index, groups: { command = '', options = '' } = {} } of text.matchAll(INVOCATION)) {
    const found = CHECKS.some((check) => check.command.test(command) && check.options.test(options));
    if (found && !isCommentAt(text, index)) return index;
  }
  for (const { index } of text.matchAll(PIPED)) if (!isCommentAt(text, index)) return index;
  return undefined;
}
