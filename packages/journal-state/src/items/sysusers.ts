/** Reads the format of sysusers.d(5). */
import { isAccountName, problemOfAccount, type UnixGroup, type UnixUser } from './accounts.ts';

export const SYSUSERS_PATH = /^\/(?:etc|run|usr\/lib)\/sysusers\.d\//u;

export type SysusersLine =
  | { readonly type: 'user' | 'group'; readonly name: string; readonly fields: UnixUser & UnixGroup }
  | { readonly type: 'member'; readonly name: string; readonly group: string };

/** Returns the words of a line in one of systemd's tables. A `-` is undefined. */
export const columnsOf = (line: string): readonly (string | undefined)[] =>
  Array.from(line.matchAll(/(?:"(?:[^"\\]|\\.)*"|'[^']*'|\\.|\S)+/gu), ([word]) =>
    word.replaceAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'/gu, '$1$2').replaceAll(/\\(.)/gu, '$1'),
  ).map((word) => (word === '-' || word === '' ? undefined : word));

const idOf = (text = '-'): string | number | undefined =>
  /^\d+$/u.test(text) ? Number(text) : text === '-' ? undefined : text;

/** Returns a text if the line is wrong, and undefined if it names no account. */
function parseLine(line: string): SysusersLine | string | undefined {
  if (/^\s*(?:#|$)/u.test(line)) return undefined;
  if (line.length > 4_096) return 'the line is too long';
  const columns = columnsOf(line);
  // Only the node's systemd knows the value of a specifier.
  const [letter = '', name = '', id = '-', comment, home, shell] = columns.map((word) =>
    word?.includes('%') === true ? undefined : word,
  );
  if (!/^(?:u!?|g|m|r)$/u.test(letter) || columns.length > 6)
    return 'expected a line such as: u NAME 2000 "COMMENT" HOME SHELL';
  if (letter === 'r' || columns.slice(1, 3).join().includes('%')) return undefined;
  if (letter === 'm')
    return isAccountName(name) && isAccountName(id)
      ? { type: 'member', name, group: id }
      : 'expected: m USER GROUP';
  const [number, group] = id.startsWith('/') ? [] : id.split(':').map(idOf);
  const type = letter === 'g' ? 'group' : 'user';
  const fields =
    type === 'group'
      ? { gid: number }
      : { uid: number, group, comment, home: home?.replace(/(?<=.)\/$/u, ''), shell };
  return problemOfAccount(type, name, fields) ?? { type, name, fields: fields as UnixUser };
}

export const sysusersIn = (text: string): readonly SysusersLine[] =>
  text
    .split('\n')
    .map(parseLine)
    .filter((line) => typeof line === 'object');

/** Returns the first wrong line and the cause, or undefined. */
export function problemOfSysusers(text: string): string | undefined {
  for (const [at, line] of text.split('\n').map(parseLine).entries())
    if (typeof line === 'string') return `line ${String(at + 1)}: ${line}`;
  return undefined;
}
