/** The command check: lists what will not work on this system. It needs no configuration, and changes nothing. */
import { getFips } from 'node:crypto';
import { accessSync, constants, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { decodeHeader, encodeHeader } from '@pact-journal/boot-files/internal/protocol';
import { readGpus, readText } from '@pact-journal/host-capture/internal/readers';
import { loadStored } from '../bundle/store.ts';
import type { Invocation } from '../invocation.ts';
import { duplicatesIn } from '../kinds/accounts/database.ts';
import { KEYS_FOLDER } from '../kinds/accounts/logins.ts';
import { hasSshd, readSshd, settingOf } from '../kinds/accounts/sshd.ts';
import { readBootLoader } from '../kinds/packages/boot-loader.ts';
import { dnf } from '../kinds/packages/dnf.ts';
import { inside } from '../kinds/packages/manager.ts';
import { managerOf } from '../kinds/packages/managers.ts';
import { messageOf, print } from '../messages.ts';
import { readSettings } from '../settings.ts';
import { hasSigns, readSigns } from '../signs/before.ts';
import { uncheckedLines } from '../signs/sign.ts';
import { SIGNS } from '../signs/table.ts';
import { statOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { isRunning, showUnits } from '../units/systemd.ts';

/** Each text says what will not work, why, and what to do. */
type Findings = readonly (string | false)[];

const NETWORK_SERVICES = ['NetworkManager.service', 'systemd-networkd.service'];

/** An absolute link leads out of an image, so a link counts as its target. */
const isThere = ({ root }: Host, path: string): boolean => statOf(root + path) !== undefined;
const has = (host: Host, program: string): boolean =>
  host.root === ''
    ? host.programs.has(program)
    : ['/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'].some((folder) =>
        isThere(host, `${folder}/${program}`),
      );
const lacking = (host: Host, effect: string, ...programs: readonly string[]): string | false => {
  const missing = programs.filter((program) => !has(host, program));
  return missing.length > 0 && `${effect}: install ${missing.join(', ')}`;
};
const ask = async (host: Host, ...command: readonly string[]): Promise<string> =>
  (await host.programs.run('env', inside(host, command))).stdout;

function unwritable(folder: string, effect: string): string | false {
  let nearest = folder;
  while (!existsSync(nearest)) nearest = dirname(nearest);
  try {
    accessSync(`${nearest}/.`, constants.W_OK);
    return false;
  } catch (error) {
    const isReadOnly = (error as NodeJS.ErrnoException).code === 'EROFS';
    return `${effect}, because ${folder} ${isReadOnly ? 'is on a read-only file system' : 'cannot be written'}: mount a writable one there`;
  }
}

const CHECKS: Readonly<Record<string, (host: Host, invocation: Invocation) => Findings | Promise<Findings>>> =
  {
    async settings(_, invocation) {
      const { file, members, caFile } = await readSettings(invocation);
      return [
        members.length === 0 &&
          `the node finds no member: set MEMBERS in ${file}, or the kernel parameter pact.members`,
        !existsSync(caFile) && `the node trusts no member: copy the journal's server-ca.pem to ${caFile}`,
      ];
    },

    files: (host) => [
      ...[host.state, host.run].map((folder) => unwritable(folder, 'nothing can be applied')),
      unwritable(`${host.root}/etc`, 'accounts, units and most files cannot change'),
      lacking(host, 'nothing can be applied', 'flock'),
    ],

    async systemd(host) {
      if (host.isLive ? !host.hasSystemd : !has(host, 'systemctl'))
        return [
          'no unit starts, and no mount, interface or vital sign works, because this system does not run systemd',
        ];
      const version = Number(/\d+/u.exec(await ask(host, 'systemctl', '--version'))?.[0]);
      const before = (needed: number, effect: string): string | false =>
        version < needed &&
        `${effect}, because the version ${String(version)} is older than ${String(needed)}`;
      return [
        before(239, 'pact-node is not supported'),
        before(245, 'a sysctl pattern misses interfaces that appear after the boot'),
        before(246, 'a mount with x-systemd.rw-only can be read-only'),
        !isThere(host, '/lib/systemd/systemd-makefs') &&
          'x-systemd.makefs and x-systemd.growfs fail: link systemd-makefs and systemd-growfs into /lib/systemd',
      ];
    },

    async network(host) {
      const isManaged = host.hasSystemd
        ? NETWORK_SERVICES.map(await showUnits(host, NETWORK_SERVICES)).some(isRunning)
        : NETWORK_SERVICES.some((unit) =>
            isThere(host, `/etc/systemd/system/multi-user.target.wants/${unit}`),
          );
      const other = has(host, 'wicked') ? 'wicked' : has(host, 'ifup') ? 'ifupdown' : undefined;
      return [
        !isManaged &&
          `declared interfaces have no effect${other ? ` with ${other}` : ''}: use NetworkManager or systemd-networkd`,
        lacking(host, 'the node can neither compare interfaces nor restore routes', 'ip'),
      ];
    },

    accounts: (host) => [
      lacking(host, 'no account can change', 'useradd', 'usermod', 'groupadd'),
      ...(['passwd', 'group', ...(host.isRoot ? (['shadow', 'gshadow'] as const) : [])] as const).map(
        (table) => {
          const names = duplicatesIn(host, table);
          return (
            names.length > 0 &&
            `${names.slice(0, 5).join(', ')}${names.length > 5 ? ' and others' : ''} cannot change, because /etc/${table} has duplicate lines: remove them with ${table.startsWith('g') ? 'grpck' : 'pwck'}`
          );
        },
      ),
    ],

    async keys(host) {
      if (!hasSshd(host)) return [];
      // After a failure, readSshd would create what sshd lacks before its first start.
      const run: Host['programs']['run'] = async (...args) => {
        const result = await host.programs.run(...args);
        if (result.status !== 0) throw new Error(result.stdout);
        return result;
      };
      const sshd = await readSshd({ ...host, programs: { ...host.programs, run } }).catch(() => undefined);
      if (sshd === undefined) return [];
      const [first] = sshd.keyFiles;
      const hasDropIns = sshd.includes.some(({ value }) => value.includes('sshd_config.d'));
      const winner = first !== undefined && /\/sshd_config\.d\/(.*)/u.exec(first.file)?.[1];
      const losesDropIn = !hasDropIns || (typeof winner === 'string' && winner < '00-pact-keys.conf');
      return [
        settingOf(sshd.settings, 'pubkeyauthentication') === 'no' &&
          'no key logs in, because sshd has PubkeyAuthentication no',
        losesDropIn &&
          !settingOf(sshd.settings, 'authorizedkeysfile').includes(KEYS_FOLDER) &&
          `sshd does not read declared keys: add ${KEYS_FOLDER}/%u to AuthorizedKeysFile in ${first?.file ?? '/etc/ssh/sshd_config'}`,
      ];
    },

    async signs(host) {
      if (!hasSigns(host))
        return [
          host.hasSystemd && !host.isRoot && 'the vital signs are not checked: run this command as root',
        ];
      const bundle = loadStored(host)?.bundle ?? {
        header: decodeHeader(encodeHeader({})).header,
        items: [],
        contents: new Map(),
      };
      // Before the first run, the node has no folder for the files of a probe.
      const run = mkdtempSync(`${host.run}-check-`);
      try {
        const { unchecked } = await readSigns(SIGNS, { host: { ...host, run }, bundle }, ['user root']);
        return uncheckedLines(unchecked);
      } finally {
        rmSync(run, { recursive: true, force: true });
      }
    },

    async packages(host) {
      if (managerOf(host) !== dnf)
        return [!has(host, 'apt-get') && lacking(host, 'no package can change', 'zypper')];
      if (!has(host, 'dnf'))
        return ['no package can change, because this system has none of apt, dnf and zypper'];
      if ((await ask(host, 'readlink', '-f', '/usr/bin/dnf')).includes('dnf5'))
        return ['no package can change, because this system has dnf 5, and pact-node needs dnf 4'];
      return [
        !isThere(host, '/etc/dnf/plugins/versionlock.conf') &&
          'dnf upgrade replaces declared versions: install python3-dnf-plugin-versionlock',
      ];
    },

    async kernel(host) {
      const loader = await readBootLoader(host);
      if (loader !== undefined)
        return [
          loader.obstacle !== undefined && `the node cannot select a declared kernel: ${loader.obstacle}`,
        ];
      return [
        ['/boot/loader/entries', '/boot/efi/loader/entries', '/efi/loader/entries'].some((path) =>
          isThere(host, path),
        ) && 'the node cannot select a declared kernel, because it knows only grubby and GRUB',
      ];
    },

    gpus: ({ root }) => [
      readGpus(root).some((id) => !id.startsWith('10de:')) &&
        'the node counts GPUs of AMD and Intel, but cannot compare their models and drivers. The gres.conf of init names only /dev/nvidia*',
    ],

    tls: ({ root }) => [
      readText(`${root}/proc/sys/crypto/fips_enabled`)?.trim() === '1' &&
        getFips() === 0 &&
        "FIPS mode does not cover pact-node, because its Node does not use a FIPS provider: build the package with the system's Node",
    ],
  };

export async function commandCheck(invocation: Invocation): Promise<number> {
  const lines: string[] = [];
  for (const [topic, check] of Object.entries(CHECKS)) {
    const found = await (async () => check(invocation.host, invocation))().catch((error: unknown) => [
      messageOf(error),
    ]);
    lines.push(...found.flatMap((text) => (text === false ? [] : `${topic}: ${text}`)));
  }
  print(lines.length === 0 ? 'no limit found' : lines.join('\n'));
  return Number(lines.length > 0);
}
