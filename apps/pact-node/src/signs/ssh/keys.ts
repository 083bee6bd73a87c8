/** Reads the public keys of a user, and tells a key that a change withdraws from one that it damages. */
import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { rowsOf } from '../../kinds/accounts/database.ts';
import { settingOf, type SshdSettings } from '../../kinds/accounts/sshd.ts';
import { isLocal } from '../access-files.ts';
import { TIMED_OUT, type Look, type SignReading } from '../sign.ts';

export interface KeyText {
  readonly text: string;
  /** The source has timed out, or its program could not start, so keys can be missing. */
  readonly isIncomplete: boolean;
}

const NO_KEYS: KeyText = { text: '', isIncomplete: false };
const KEY = /(?:^|\s)((?:ssh|ecdsa|sk)-[\w@.-]+)[ \t]+(AAAA[\w+/]+=*)/gmu;

function wordsFor({ host }: SignReading, user: string, setting: string): readonly string[] {
  const [, , uid = '', , , home = ''] = rowsOf(host, 'passwd').get(user) ?? [];
  const tokens: Readonly<Record<string, string>> = { '%%': '%', '%h': home, '%u': user, '%U': uid };
  return setting.split(' ').map((word) => word.replaceAll(/%./gu, (token) => tokens[token] ?? token));
}

export const keyFilesOf = (reading: SignReading, settings: SshdSettings, user: string): readonly string[] =>
  wordsFor(reading, user, settingOf(settings, 'authorizedkeysfile')).flatMap((path) =>
    path.startsWith('/') ? path : `${wordsFor(reading, user, '%h').join('')}/${path}`,
  );

export const hasKeyCommand = (settings: SshdSettings): boolean =>
  settingOf(settings, 'authorizedkeyscommand').startsWith('/');

/** sshd refuses a command that a user could replace, and so must a probe. One on a file server could hang. */
export function isOnlyRoots(look: Look, program: string): boolean {
  if (!isLocal(look, program)) return false;
  try {
    for (let path = realpathSync(look.host.root + program); ; path = dirname(path)) {
      const { uid, mode } = statSync(path);
      if (uid !== 0 || (mode & 0o022) !== 0) return false;
      if (path === '/') return true;
    }
  } catch {
    return false;
  }
}

/** Returns what the `AuthorizedKeysCommand` prints. It only supplies keys to offer, and sshd decides about them. */
export async function runKeyCommand(
  reading: SignReading,
  settings: SshdSettings,
  user: string,
): Promise<KeyText> {
  const command = settingOf(settings, 'authorizedkeyscommand');
  // Such a command needs the key of the client, or has words that only sshd can split.
  if (!hasKeyCommand(settings) || /%[^%huU]|["'\\]/u.test(command)) return NO_KEYS;
  const words = wordsFor(reading, user, command.includes(' ') ? command : `${command} %u`);
  const runner = wordsFor(reading, user, settingOf(settings, 'authorizedkeyscommanduser')).join(' ');
  const [, , uid, gid = ''] = rowsOf(reading.host, 'passwd').get(runner) ?? [];
  if (uid === undefined || !isOnlyRoots(reading, words[0] ?? '')) return NO_KEYS;
  const args = [`--reuid=${uid}`, `--regid=${gid}`, '--init-groups', '--', ...words];
  const { status, stdout } = await reading.host.programs.run('setpriv', args, {
    timeoutMs: reading.timeoutMs,
  });
  return { text: stdout, isIncomplete: status >= TIMED_OUT };
}

/** Returns the lines that are no comments. A home can hang, so another process reads them, with the rights of the user. */
export async function readKeyFiles(
  { host, timeoutMs }: SignReading,
  user: string,
  paths: readonly string[],
): Promise<KeyText> {
  const [, , uid = '', gid = ''] = rowsOf(host, 'passwd').get(user) ?? [];
  const asUser = [`--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'];
  const { status, stdout } = await host.programs.run(
    'setpriv',
    [...asUser, 'head', '-c', '100000', '--', ...paths],
    {
      timeoutMs,
    },
  );
  return { text: stdout.replaceAll(/^[ \t]*#.*/gmu, ''), isIncomplete: status >= TIMED_OUT };
}

/** Returns each key as its type and its data. */
export const keysIn = (text: string): readonly string[] =>
  Array.from(text.matchAll(KEY), (key) => key.slice(1).join(' '));

/** Keys of one type begin alike, but their ends are random. A typing error leaves one of the last two pieces as it is. */
export function hasTraceOf(text: string, key: string): boolean {
  const end = key.replace(/=+$/u, '').slice(-40);
  return text.includes(end.slice(0, 20)) || text.includes(end.slice(20));
}
