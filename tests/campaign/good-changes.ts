/** Changes of all kinds that do no harm. The way back from each one is a good change too. */
import assert from 'node:assert/strict';
import { seeded } from '../chaos/random.ts';
import { appended, declared, edited, inserted, listener, SITE_FILE, type Change, type Site } from './site.ts';
import { EPILOG, PARTITIONS, PROLOG, SLURM_CONF, TASK_PROLOG } from './slurm-files.ts';

/** `n` is a number from 1 to 999. */
type Edit = (site: Site, n: number) => Site;

const file = (site: Site, path: string, fields: object): Site => declared(site, 'files', path, fields);
const service = (site: Site, name: string, state: string): Site =>
  declared(site, 'services', name, { state });
const unit = (site: Site, name: string, content: string): Site =>
  file(site, `/etc/systemd/system/${name}`, { content });
const installed = (site: Site, name: string, version: string): Site =>
  declared(
    inserted(site, SITE_FILE, '[vclusters.compute]', 'policy.manage_packages = true'),
    'packages',
    name,
    { version },
  );

/** These can break jobs, or need a drain. */
const JOB_EDITS: Readonly<Record<string, Edit>> = {
  'a longer prolog': (site, n) => appended(site, PROLOG, `echo ${n} >/run/last-job`),
  'a slower epilog': (site) => appended(site, EPILOG, 'sleep 2'),
  'a restart of the controller': (site, n) =>
    declared(site, 'files', '/etc/default/slurmctld', { content: `# ${n}\n`, restart: 'slurmctld' }, 'ctl1'),
  'a setting of Slurm': (site, n) => appended(site, SLURM_CONF, `MaxArraySize=${1000 + n}`),
  'a partition': (site, n) => appended(site, PARTITIONS, `PartitionName=p${n} Nodes=ALL`),
  'a new munge key': (site, n) => appended(site, 'secrets/munge.key', String(n)),
  'an MTU': (site, n) =>
    appended(site, SITE_FILE, `[vclusters.compute.network.eth0]\nmtu = ${1400 + (n % 100)}`),
  'a longer task prolog': (site, n) => appended(site, TASK_PROLOG, `echo export SITE_RELEASE=${n}`),
  'a longer time limit': (site, n) => edited(site, PARTITIONS, 'MaxTime=2-00', `MaxTime=${3 + (n % 9)}-00`),
  'a further node for the owner': (site) => edited(site, PARTITIONS, 'cpu[001-002]', 'cpu[001-003]'),
};

const OTHER_EDITS: Readonly<Record<string, Edit>> = {
  'a template': (site, n) => file(site, '/etc/motd', { content: `{{ node.name }} ${n}\n`, template: true }),
  'a link': (site) => file(site, '/etc/localtime', { link: '/usr/share/zoneinfo/Europe/Berlin' }),
  'a folder': (site, n) => file(site, `/srv/p${n}`, { directory: true, mode: '2770', owner: 'alice:users' }),
  'a secret': (site, n) => file(site, '/etc/token', { content: `token ${n}\n`, secret: true, mode: '0600' }),
  'an absent file': (site) => file(site, '/etc/update-motd.d/10-uname', { absent: true }),
  'a stricter mode': (site) => file(site, '/etc/ssh/sshd_config', { mode: '0600', reload: 'ssh' }),
  'a purged folder': (site) => file(site, '/etc/cron.daily', { directory: true, purge: true }),
  'a command': (site, n) =>
    file(site, '/etc/ld.so.conf.d/p.conf', { content: `/opt/${n}\n`, run: ['ldconfig'] }),
  'a line for PAM': (site) =>
    file(site, '/etc/pam.d/common-session', { lines: 'session optional pam_umask.so' }),
  'an access rule': (site) => edited(site, 'files/access.conf', '-:ALL', '+:carol:ALL\n-:ALL'),
  'a greeting': (site, n) =>
    declared(site, 'files', '/etc/profile.d/news.sh', { content: `echo News ${n}\n` }, 'login1'),
  'a limit on the login node': (site, n) =>
    declared(
      site,
      'files',
      '/etc/security/limits.d/95.conf',
      { content: `* - nproc ${500 + n}\n` },
      'login1',
    ),
  'another order of lookups': (site) =>
    file(site, '/etc/nsswitch.conf', { lines: 'hosts: dns files', replaces: '^hosts:' }),
  'a sudo rule': (site, n) =>
    file(site, `/etc/sudoers.d/r${n}`, { content: 'alice ALL=(root) /usr/bin/dmesg\n', mode: '0440' }),
  'a host': (site, n) => appended(site, 'files/hosts.liquid', `10.0.2.${n % 250} store${n}`),
  'a limit': (site, n) => appended(site, 'files/limits.conf', `* - nproc ${4000 + n}`),
  'a setting of sshd': (site, n) => appended(site, 'files/sshd.conf', `ClientAliveInterval ${60 + n}`),
  'a second port of sshd': (site, n) => appended(site, 'files/sshd.conf', `Port 22\nPort ${2000 + n}`),
  'no passwords for sshd': (site) => appended(site, 'files/sshd.conf', 'PasswordAuthentication no'),
  'a variable': (site, n) => edited(site, SITE_FILE, 'domain = "cluster', `domain = "c${n}`),
  'a sysctl': (site, n) => declared(site, 'kernel', 'net.core.somaxconn', { value: 5000 + n }),
  'a mount': (site, n) =>
    declared(site, 'mounts', '/local', { source: 'tmpfs', type: 'tmpfs', options: `size=${n}m` }),
  'a package': (site) => installed(site, 'site-tools', '1'),
  'a package with a daemon': (site) => installed(site, 'site-agent', '*'),
  'a daemon': (site, n) => service(unit(site, 'extra.service', listener(8000 + n)), 'extra', 'enabled'),
  'a changed daemon': (site, n) => appended(site, 'files/exporter.service', `[Service]\nNice=${n % 19}`),
  'a timer': (site) =>
    service(
      unit(
        unit(site, 'tick.service', '[Service]\nExecStart=/bin/sleep 1\n'),
        'tick.timer',
        '[Timer]\nOnCalendar=*:*:0/3\nAccuracySec=1\n[Install]\nWantedBy=timers.target\n',
      ),
      'tick.timer',
      'enabled',
    ),
  'a disabled daemon': (site) => service(site, 'exporter', 'disabled'),
  'a masked daemon': (site) => service(site, 'cron', 'masked'),
  'a masked timer': (site) => service(site, 'apt-daily.timer', 'masked'),
  'a user': (site, n) =>
    declared(site, 'users', `u${n}`, { uid: 3000 + n, groups: ['users'], create_home: false }),
  'a group': (site, n) => declared(site, 'unix_groups', `g${n}`, { gid: 4000 + n, members: ['alice'] }),
  'another shell': (site) =>
    edited(
      site,
      SITE_FILE,
      '2001, groups = ["sudo"], shell = "/bin/bash"',
      '2001, groups = ["sudo"], shell = "/bin/dash"',
    ),
  'a removed user': (site) => edited(site, SITE_FILE, /^carol = .*\n/mu, ''),
  'a removed administrator': (site) => edited(site, SITE_FILE, /^bob = .*\n/mu, ''),
  'a locked administrator': (site) => edited(site, SITE_FILE, 'uid = 2003', 'uid = 2003, locked = true'),
  'an administrator less': (site) => edited(site, SITE_FILE, '2003, groups = ["sudo"]', '2003'),
};

/** The odd numbers go through the edits that concern jobs, and the even ones through all others. */
export function drawGoodChange(seed: number, number: number, site: Site): Change {
  const order = Object.entries(number % 2 === 1 ? JOB_EDITS : OTHER_EDITS)
    .map(([title, edit]) => ({ title, edit, rank: seeded(`${seed}/${title}`)() }))
    .sort((a, b) => a.rank - b.rank);
  const { title, edit } = order[Math.floor(number / 2) % order.length] ?? assert.fail();
  const n = 1 + Math.floor(seeded(`${seed}/g${number}`)() * 999);
  return { title, site: edit(site, n), needsReboot: title === 'an MTU' };
}
