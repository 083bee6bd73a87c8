/** The image of the nodes: Debian, pact-node, and the files and services that the changes work on. */
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { debianWith, MANAGER, RELEASE, RPM_SETTINGS } from '../cluster/systems.ts';
import { buildAptRepository, buildDnfRepository } from '../support/packages.ts';
import { command } from '../../scripts/lib/workspace.mjs';
import { PACKAGES } from './system-topics.ts';

export const INSTALL = '[Install]\nWantedBy=multi-user.target\n';
/** While this file exists, the health hook fails. */
export const UNHEALTHY = '/run/unhealthy';

/** A daemon copies its settings to /run/site when it reads them. It refuses "fatal" ones, and ends with "crash". */
const DAEMON = `#!/bin/sh -e
settings=default
[ ! -e "/etc/site/$2.conf" ] || read -r settings <"/etc/site/$2.conf"
case $1:$settings in
  load:fatal* | run:crash*) exit 1 ;;
  load:*) printf %s "$settings$EXTRA" >"/run/site/$2/loaded" ;;
  run:*) exec sleep infinity ;;
esac
`;

/** Returns the unit file of a daemon, with more lines for its two sections. Changes come faster than the usual start limit allows. */
export function daemonUnit(unit = '', service = ''): string {
  return `[Unit]\nStartLimitIntervalSec=0\n${unit}\n[Service]\nRuntimeDirectory=site/%N\nExecStartPre=/opt/daemon load %N
ExecStart=/opt/daemon run %N\nExecReload=/opt/daemon load %N\n${service}\n${INSTALL}`;
}

const onBase = (relation: string): string => daemonUnit(`${relation}=base.service\nAfter=base.service`);

const ENABLED = {
  'base.service': daemonUnit(),
  'requires.service': onBase('Requires'),
  'binds.service': onBase('BindsTo'),
  'part.service': onBase('PartOf'),
  'wants.service': onBase('Wants'),
  'indirect.service': daemonUnit('Requires=requires.service\nAfter=requires.service'),
  'solo.service': daemonUnit(),
  'looping.service': daemonUnit('StartLimitIntervalSec=2', 'Restart=always'),
  'tuned.service': daemonUnit(),
  'victim.service': daemonUnit(),
  'busy.service': daemonUnit(),
  'stopped.service': daemonUnit(),
  'pillar.service': daemonUnit(),
  'roof.service': daemonUnit('Requires=pillar.service\nAfter=pillar.service'),
};

const DISABLED = {
  'manual.service': onBase('Requires'),
  'started.service': daemonUnit(),
  'idle.service': daemonUnit(),
  'hidden.service': daemonUnit(),
  'declared.service': daemonUnit(),
  'helper.service': daemonUnit(),
  'aide.service': daemonUnit(),
  'rival.service': daemonUnit('Conflicts=victim.service\nAfter=victim.service'),
  'worker@.service': daemonUnit(),
  'listener.service': `${daemonUnit()}Also=listener.socket\n`,
  'listener.socket': '[Socket]\nListenStream=/run/listener\n[Install]\nWantedBy=sockets.target\n',
  'chore.service': '[Service]\nType=oneshot\nExecStart=/bin/true\n',
  'chore.timer': '[Timer]\nOnActiveSec=1d\n[Install]\nWantedBy=timers.target\n',
};

/**
 * What an administrator has done since the boot. An undo must return to this state, not to the image's. apt would start logind,
 * which starts dbus without waiting for it.
 */
export const MANUAL_STEPS =
  'systemctl start manual started dbus systemd-logind && systemctl stop stopped && sysctl -q net.ipv4.conf.lo.arp_ignore=3';

const FILES = {
  '/opt/daemon': DAEMON,
  '/etc/pact/hooks/health': `#!/bin/sh\n[ ! -e ${UNHEALTHY} ]\n`,
  '/etc/systemd/system/pact-node.service.d/quick.conf': '[Service]\nRestartSec=100ms\n',
  '/etc/site/base.conf': 'image\n',
  '/etc/site/solo.conf': 'image\n',
  '/srv/file': 'image\n',
  '/srv/private': 'image\n',
  '/srv/replaced': 'image\n',
  '/srv/target': 'image\n',
  '/srv/shape': 'image\n',
  '/srv/folder/file': 'image\n',
  '/srv/full/file': 'image\n',
  '/srv/edited': 'a=1\nb=1\nc=1\n',
  '/srv/adjusted': 'image\n',
  '/srv/program': 'image\n',
  '/srv/spool/file': 'image\n',
  '/srv/rules/file': 'image\n',
  '/srv/rules/deep/file': 'image\n',
  '/etc/apt/sources.list': 'deb [trusted=yes] file:/repository ./\n',
  '/mnt/covered/file': 'image\n',
};

/** Turns Debian into a system with rpm and one of its managers. */
const WITH_RPM = `: >/var/lib/dpkg/status
    rm /usr/bin/${MANAGER === 'dnf' ? 'zypper' : 'dnf'} /etc/zypp/systemCheck
    mkdir -p /etc/rpm /etc/dnf/vars /etc/yum.repos.d /etc/zypp/repos.d
    echo '${RPM_SETTINGS}' >/etc/rpm/macros; echo 9 >/etc/dnf/vars/releasever
    printf '[main]\\nenabled=0\\n' >/etc/dnf/plugins/local.conf
    printf '[site]\\nname=site\\nbaseurl=file:///repository\\ngpgcheck=0\\n' | tee /etc/zypp/repos.d/site.repo >/etc/yum.repos.d/site.repo
    rpm --install /repository/RPMS/noarch/*stock-1-*`;
/** The other releases have one root for all tests. */
const OTHER_DAEMONS = String.raw`find /etc/systemd/system -type l -regex '.*/[^/]*\(ssh\|sss\|slapd\|[fF]irewall\|dnf\)[^/]*' -delete`;

export function buildImage(image: string, deb: string): void {
  command('cp', ['-a', debianWith(), image]);
  copyFileSync(deb, join(image, 'tmp/pact-node.deb'));
  command('chroot', [image, 'dpkg', '--force-unsafe-io', '--install', '/tmp/pact-node.deb']);
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(image, path)), { recursive: true });
    writeFileSync(join(image, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  };
  for (const [path, text] of Object.entries(FILES)) write(path, text);
  for (const [name, text] of Object.entries({ ...ENABLED, ...DISABLED }))
    write(`/usr/lib/systemd/system/${name}`, text);
  // Without an ID, systemd would enable all units at the first boot.
  write('/etc/machine-id', `${'1'.repeat(32)}\n`);
  for (const folder of ['srv/empty', 'mnt/empty', 'mnt/busy']) mkdirSync(join(image, folder));
  (MANAGER === 'apt' ? buildAptRepository : buildDnfRepository)(join(image, 'repository'), PACKAGES);
  symlinkSync('target', join(image, 'srv/link'));
  symlinkSync('nowhere', join(image, 'srv/dangling'));
  command('chroot', [
    image,
    'sh',
    '-ec',
    `chown 1:4 /srv/private /srv/folder; chmod 2750 /srv/private /srv/folder
    ${MANAGER === 'apt' ? 'dpkg --install /repository/*stock_1.deb' : WITH_RPM}
    ${RELEASE === 'bookworm' ? '' : OTHER_DAEMONS}
    rm -rf /etc/resolv.conf /etc/systemd/system/timers.target.wants
    # Most of the processor time goes into daemon-reload, which is quicker with fewer units.
    cd /usr/lib/systemd; rm -rf system-generators system/multi-user.target.wants system/getty.target.wants
    find system/sysinit.target.wants -type l ! -name '*journald*' ! -name '*sysctl*' ! -name '*tmpfiles*' -delete
    systemctl enable worker@image ${Object.keys(ENABLED).join(' ')}
    systemctl mask hidden console-getty systemd-tmpfiles-clean.timer`,
  ]);
}
