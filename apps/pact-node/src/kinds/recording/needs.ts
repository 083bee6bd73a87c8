/** What recording needs from other programs. Each of them reads its own configuration. */
import { readsBashrc, startupFilesOf } from '../../sessions/callers.ts';
import { exists, readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { hasSshd, settingOf, settingsFor } from '../accounts/sshd.ts';

async function journaldStores(host: Host): Promise<boolean> {
  const { status, stdout } = await host.programs.run('systemd-analyze', [
    'cat-config',
    'systemd/journald.conf',
  ]);
  return status === 0 && [...stdout.matchAll(/^\s*Storage\s*=\s*(\S+)/gmu)].at(-1)?.[1] !== 'none';
}

const sshdLogsLogins = (host: Host): Promise<boolean> =>
  settingsFor(host, 'root').then(
    (settings) => /^(?:info|verbose|debug)/iu.test(settingOf(settings, 'loglevel')),
    () => false,
  );

/** sudo-rs has neither cvtsudoers nor this setting. */
async function sudoOpensSessions(host: Host): Promise<boolean> {
  const file = ['/etc/sudoers', '/usr/etc/sudoers'].find((path) => exists(host.root + path));
  if (file === undefined || !host.programs.has('cvtsudoers')) return true;
  const { status, stdout } = await host.programs.run('cvtsudoers', ['--output-format=sudoers', '--', file]);
  const lines = stdout.replaceAll('\\\n', '').matchAll(/^(Defaults\S*)(?: .*)?[\s,](!?)pam_session\b/gmu);
  const lastByScope = new Map(Array.from(lines, ([, scope, negation]) => [scope, negation]));
  return status === 0 && ![...lastByScope.values()].includes('!');
}

/** Returns what the running system lacks. A program that cannot answer counts too. */
export async function missingOn(host: Host): Promise<readonly string[]> {
  const [, home = '', shell = ''] =
    /^root:.*:(.*):(.*)$/mu.exec(readText(`${host.root}/etc/passwd`) ?? '') ?? [];
  const needs = {
    journald: host.hasSystemd && (await journaldStores(host)),
    '/usr/bin/logger': exists(`${host.root}/usr/bin/logger`),
    'bash, zsh, tcsh or fish as the shell of root': startupFilesOf(host.root, shell).length > 0,
    'a bashrc in /etc that root reads':
      !shell.endsWith('/bash') || exists(`${host.root}/etc/bash.bashrc`) || readsBashrc(host.root + home),
    'the LogLevel INFO of sshd': !hasSshd(host) || (await sshdLogsLogins(host)),
    'PAM sessions in sudo':
      !exists(`${host.root}/usr/bin/sudo`) ||
      (exists(`${host.root}/etc/pam.d/sudo`) && (await sudoOpensSessions(host))),
  };
  return Object.entries(needs).flatMap(([need, isMet]) => (isMet ? [] : need));
}
