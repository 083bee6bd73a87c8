/** Asks sshd for its configuration. Each function throws if sshd fails, or if its answer is not understood. */
import { generateKeyPairSync } from 'node:crypto';
import { exists, makeOpenFolder, readText, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf } from '../../system/programs.ts';

/** The values of each keyword, which is in lower case. */
export type SshdSettings = ReadonlyMap<string, readonly string[]>;

export interface SshdLine {
  readonly file: string;
  readonly line: number;
  /** As it is written, with its quotes. */
  readonly value: string;
}

export interface SshdConfiguration {
  readonly settings: SshdSettings;
  /** Each `AuthorizedKeysFile` outside of a `Match` block, in the order in which sshd reads them. The first one wins. */
  readonly keyFiles: readonly SshdLine[];
  readonly includes: readonly SshdLine[];
  /** The criteria of each `Match` block. */
  readonly matches: readonly string[];
  /** All files that it reads. */
  readonly files: readonly string[];
}

/** sshd cuts the lines of its log at 1,024 bytes. */
const LOG_LINE_MAX = 1_000;
const VENDOR_CONFIGURATION = '/usr/etc/ssh/sshd_config';

const programOn = ({ root }: Host): string | undefined =>
  ['/usr/local/sbin/sshd', '/usr/sbin/sshd', '/sbin/sshd', '/usr/bin/sshd'].find((path) =>
    exists(root + path),
  );

export const hasSshd = (host: Host): boolean => host.isRoot && programOn(host) !== undefined;

/** Returns the options `-f` and `-o` of the running sshd. It has joined its arguments to one title. */
function optionsOn({ root, isLive }: Host): readonly string[] {
  const pid = isLive ? readText(`${root}/run/sshd.pid`)?.trim() : undefined;
  const title = readText(`${root}/proc/${pid ?? 'none'}/cmdline`)?.replaceAll('\0', ' ') ?? '';
  const options = (/^(?:sshd: )?\S*sshd( .*?)(?: \[listener\].*)?$/u.exec(title)?.[1] ?? '')
    .split(/ (?=-[a-z])/iu)
    .flatMap((option) => /^-[46Deq]*([fo])\s*(.*\S)/u.exec(option)?.slice(1) ?? [])
    .map((word, at) => (at % 2 === 0 ? `-${word}` : word));
  const isOfVendor = !exists(`${root}/etc/ssh/sshd_config`) && exists(root + VENDOR_CONFIGURATION);
  return [...(isOfVendor ? ['-f', VENDOR_CONFIGURATION] : []), ...options];
}

export const commandOfSshd = (host: Host): readonly string[] => [
  programOn(host) ?? 'sshd',
  ...optionsOn(host),
];

/** Creates the folder that a test of sshd has missed, if any. Debian's unit removes it when sshd stops. */
export function makeFolderOfSshd(root: string, output: string): boolean {
  const folder = /Missing privilege separation directory: (\/run\/\w+)(?:\s|$)/u.exec(output)?.[1];
  if (folder === undefined || exists(root + folder)) return false;
  makeOpenFolder(root + folder);
  return true;
}

/** Returns the output of `sshd -T`. That also needs a host key and a folder, which an sshd can lack before its first start. */
async function test(host: Host, args: readonly string[]): Promise<string> {
  const { root, run } = host;
  const command = [...(root === '' ? [] : ['chroot', root]), programOn(host) ?? 'sshd', '-T'];
  const key: string[] = [];
  for (;;) {
    const result = await host.programs.run(
      'sh',
      ['-c', 'exec "$@" 2>&1', 'sh', ...command, ...optionsOn(host), ...args, ...key],
      { isForSystem: true },
    );
    const output = result.stdout.replaceAll('\r', '');
    if (result.status === 0) return output;
    if (makeFolderOfSshd(root, output)) continue;
    if (output.includes('no hostkeys available') && key.length === 0) {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      writeFile(`${run}/sshd-test.key`, privateKey.export({ type: 'sec1', format: 'pem' }));
      key.push('-h', `${run.slice(root.length)}/sshd-test.key`);
    } else
      throw new Error(
        `sshd -T has failed: ${failureOf({ ...result, output: output.replaceAll(/^debug\d: .*/gmu, '') })}`,
      );
  }
}

function settingsIn(output: string): SshdSettings {
  const settings = new Map<string, readonly string[]>();
  for (const [, word = '', value = ''] of output.matchAll(/^(\w+) (.*)$/gmu))
    settings.set(word.toLowerCase(), [...(settings.get(word.toLowerCase()) ?? []), value]);
  const missing = ['authorizedkeysfile', 'pubkeyauthentication', 'loglevel'].find(
    (keyword) => !settings.has(keyword),
  );
  if (missing !== undefined) throw new Error(`the answer of sshd -T lacks ${missing}`);
  return settings;
}

export const settingOf = (settings: SshdSettings, keyword: string): string =>
  settings.get(keyword)?.join(' ') ?? '';

/** `client` replaces parts of the connection, such as `addr`. It is only a text for `Match`, and nothing connects. */
export async function settingsFor(
  host: Host,
  user: string,
  client: Readonly<Record<string, string>> = {},
): Promise<SshdSettings> {
  const connection = { user, host: 'client', addr: '192.0.2.1', laddr: '192.0.2.2', lport: '22', ...client };
  const parts = Object.entries(connection).map((part) => part.join('='));
  return settingsIn(await test(host, ['-C', parts.join()]));
}

export const defaultKeyFiles = async (host: Host): Promise<string> =>
  settingOf(settingsIn(await test(host, ['-f', '/dev/null'])), 'authorizedkeysfile');

/** sshd's log doubles a backslash, and has bytes outside of ASCII as octal numbers. */
const unescaped = (text: string): string =>
  Buffer.from(
    text.replaceAll(/\\(\\|[0-3][0-7]{2})/gu, (_, code: string) =>
      code === '\\' ? code : String.fromCodePoint(Number.parseInt(code, 8)),
    ),
    'latin1',
  ).toString();

/** `sshd -T` alone shows neither a value that another one hides nor its quotes. The debug log has both. */
export async function readSshd(host: Host): Promise<SshdConfiguration> {
  const output = await test(host, ['-ddd']);
  const linesOf = (pattern: RegExp): readonly SshdLine[] =>
    Array.from(output.matchAll(pattern), ([whole, path = '', line = '', text = '']) => {
      const [file, value] = [unescaped(path), unescaped(text).trim()];
      if (whole.length > LOG_LINE_MAX || value.includes('\uFFFD'))
        throw new Error(`line ${line} of ${file} is too long for the log of sshd, or is not UTF-8`);
      return { file, line: Number(line), value };
    });
  const settings = settingsIn(output);
  const keyFiles = linesOf(/^debug3: (\/.*?):(\d+) setting AuthorizedKeysFile (.+)$/gimu);
  if (keyFiles.length === 0 && settingOf(settings, 'authorizedkeysfile') !== (await defaultKeyFiles(host)))
    throw new Error('sshd does not show which line sets AuthorizedKeysFile');
  return {
    settings,
    keyFiles,
    files: Array.from(output.matchAll(/^debug2: load_server_config: filename (.*)$/gmu), ([, path = '']) =>
      unescaped(path),
    ),
    includes: linesOf(/^debug2: (\/.*?) line (\d+): new include (.*)$/gmu),
    matches: Array.from(
      output.matchAll(/^debug3: checking syntax for 'Match (.*)'/gmu),
      ([, all = '']) => all,
    ),
  };
}
