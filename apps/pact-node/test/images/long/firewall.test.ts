/** The rescue of routes and firewalls, with the real programs of a Debian in its own namespaces. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { noteCutOff, restoreNetwork, saveNetwork } from '../../../src/follow/network/snapshot.ts';
import { hostAt, type Host } from '../../../src/system/host.ts';
import { debianWith } from '../debian.ts';

const debian = debianWith('firewalld', 'iptables', 'ipset');
const ENTER = `mkdir upper work root; mount -t overlay -o "lowerdir=$0,upperdir=upper,workdir=work" overlay root
  mkdir -p "root$PWD"; mount --bind . "root$PWD"; mount --bind /dev root/dev; mount -t proc proc root/proc
  touch root/etc/firewalld/firewalld.conf
  exec chroot root sh -c 'ip link set lo up; echo ready; exec cat'`;
const DROP = 'INPUT -p tcp --dport 9443 -j DROP';
const RECENT = 'INPUT -p tcp --dport 22 -m recent --set';
const STATE = `nft --stateless list ruleset 2>/dev/null; ip route; ip rule
  for each in iptables-nft ip6tables-nft iptables-legacy; do $each-save | sed -n 's/\\[.*\\]$//; /^[-:*]/p'; done`;

let host: Host;
let sh: (script: string) => string;

beforeEach(async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'pact-firewall-'));
  const namespaces = ['--net', '--mount', '--pid', '--kill-child'];
  const child = spawn('unshare', [...namespaces, 'sh', '-ec', ENTER, debian], { cwd });
  onTestFinished(async () => {
    child.stdin.end();
    await once(child, 'close');
    rmSync(cwd, { recursive: true });
  });
  await once(child.stdout, 'data');
  const of = `/proc/${String(child.pid)}`;
  // The root must be a real path. ENTER copies the one file that the rescue reads into this layer.
  const root = `${cwd}/upper`;
  const inside = [
    `--net=${of}/ns/net`,
    `--mount=${of}/ns/mnt`,
    `--pid=${of}/ns/pid_for_children`,
    'chroot',
    `${cwd}/root`,
  ];
  const real = hostAt('');
  host = {
    ...real,
    root,
    run: cwd,
    programs: {
      ...real.programs,
      has: (name) => ['sbin', 'bin'].some((folder) => existsSync(`${debian}/usr/${folder}/${name}`)),
      run: (program, args, options) => real.programs.run('nsenter', [...inside, program, ...args], options),
    },
  };
  sh = (script) =>
    execFileSync('nsenter', [...inside, 'sh', '-ec', script], {
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 120_000,
    });
});

/** iptables-restore also creates the chains without rules, and can change the order of tables. */
const rules = (): readonly string[] =>
  sh(STATE)
    .replaceAll(/\tchain [A-Z]+ \{\n.*policy accept;\n\t\}\n/gu, '')
    .match(/.+/gu)
    ?.sort() ?? [];

/** Returns the failures. `later` runs after the node has lost its contact. */
async function rescue(change: string, later = ':'): Promise<readonly string[]> {
  await saveNetwork(host, 7);
  sh(change);
  await noteCutOff(host, 7);
  sh(later);
  return restoreNetwork(host, 7);
}

it.each([
  ['a rule next to one that nft cannot load', `iptables -A ${RECENT}`, `iptables -I ${DROP}`],
  [
    'a flush with a policy',
    `iptables -A ${RECENT}; ip6tables -A ${RECENT}`,
    'iptables -F; ip6tables -P INPUT DROP',
  ],
  ['a flush by nft', `iptables -A ${RECENT}; nft add table inet site`, 'nft flush ruleset'],
  [
    'a rule of nft in a table of iptables',
    `iptables -A ${RECENT}`,
    'nft add rule ip filter INPUT tcp dport { 1, 9443 } drop',
  ],
  [
    'a chain of nft in a table of iptables',
    `iptables -A ${RECENT}`,
    "nft 'add chain ip filter cut { type filter hook input priority 0; policy drop; }'",
  ],
  [
    'a new chain and a deleted one',
    'iptables -N site; iptables -A site -j ACCEPT; iptables -A INPUT -j site',
    'iptables -F; iptables -X; iptables -N cut; iptables -A cut -j DROP; iptables -A INPUT -j cut',
  ],
  ['a rule of the legacy iptables', `iptables-legacy -A ${RECENT}`, `iptables-legacy -I ${DROP}`],
  [
    'a rule in a table of nft with a name of iptables',
    "nft 'table ip filter { chain input { type filter hook input priority 0; tcp dport { 1, 2 } accept; }; }'",
    'nft add rule ip filter input drop',
  ],
])('takes back %s', async (_, start, change) => {
  sh(start);
  const before = rules();
  expect(await rescue(change)).toEqual([]);
  expect(rules()).toEqual(before);
});

it.each([
  ['a wrong network in an ipset', 'ipset flush trusted; ipset add trusted 10.78.0.0/16'],
  [
    'a replaced ipset',
    'iptables -F; ipset destroy trusted; ipset create new hash:ip; ipset add new 10.0.0.1; iptables -A INPUT -m set --match-set new src -j DROP',
  ],
  [
    'a wrong gateway in another table',
    'ip route replace default via 10.77.1.9 table 100; ip -6 route add blackhole fd00::/8 table 7',
  ],
  ['a wrong next hop', 'ip nexthop replace id 5 via 10.77.1.9 dev eth0'],
  ['a wrong address', 'ip -4 address flush dev eth0; ip address add 10.78.1.2/24 dev eth0'],
  [
    'a wrong neighbor and MTU',
    'ip neighbor add 10.77.1.1 lladdr 02:00:00:00:00:01 dev eth0; ip link set eth0 mtu 1400',
  ],
  ['a link that is down', 'ip link set eth0 down'],
])('takes back %s', async (_, change) => {
  sh(`ip link add eth0 up type veth peer name eth1; ip link set eth1 up; ip address add 10.77.1.2/24 dev eth0
    ip rule add from 10.77.1.2 table 100; ip route add default via 10.77.1.1 table 100
    ip nexthop add id 5 via 10.77.1.1 dev eth0; ip route add 10.5.0.0/16 nhid 5
    ipset create trusted hash:net counters; ipset add trusted 10.77.0.0/16
    iptables -A INPUT -m set ! --match-set trusted src -j DROP`);
  const state = (): string =>
    sh(`ipset save | cut -d' ' -f1-3; iptables -S; ip -4 route show table all | sed 's/ linkdown//'; ip -6 route show table all type blackhole
      ip neighbor show nud permanent; ip link show eth0 | grep -o 'mtu [0-9]*'`);
  const before = state();
  expect(await rescue(change)).toEqual([]);
  expect(state()).toBe(before);
});

it('opens the first tables of iptables again', async () => {
  const programs = ['iptables-nft', 'iptables-legacy'];
  expect(
    await rescue(programs.map((each) => `${each} -P INPUT DROP; ${each} -A ${DROP}`).join('\n')),
  ).toEqual([]);
  for (const program of programs) expect(sh(`${program} -S INPUT`)).toBe('-P INPUT ACCEPT\n');
});

it('keeps what other programs do after the contact is lost, and does not load other tables again', async () => {
  sh(`iptables -A INPUT -s 10.0.0.1 -j ACCEPT; iptables -A ${RECENT}; iptables -A INPUT -s 10.0.0.3 -j ACCEPT
    nft 'table inet site { chain c { counter packets 5 bytes 9; }; }'`);
  const site = sh('nft --handle list table inet site');
  const change = `iptables -D INPUT 3; iptables -I ${DROP}; nft add table ip cut; ip route add blackhole 10.0.3.0/24`;
  const later =
    'iptables -I INPUT -s 10.9.9.9 -j DROP; nft add table ip jobs; ip route add blackhole 10.9.9.0/24';
  expect(await rescue(change, later)).toEqual([]);
  expect(sh('iptables -S INPUT').match(/10\.[\d.]+|recent|9443/gu)).toEqual([
    '10.9.9.9',
    '10.0.0.1',
    'recent',
    '10.0.0.3',
  ]);
  expect(sh('nft list tables | sort; ip route')).toBe(
    'table inet site\ntable ip filter\ntable ip jobs\nblackhole 10.9.9.0/24 \n',
  );
  expect(sh('nft --handle list table inet site')).toBe(site);
  sh(`iptables -D ${RECENT}`);
});

it('leaves a table with an owner alone, and names one that it cannot remove', async () => {
  const own = (name: string): string =>
    `sh -c "(echo 'add table inet ${name} { flags owner; }'; sleep infinity) | nft --interactive" >/dev/null 2>&1 &
    until nft list table inet ${name}; do sleep 0.1; done`;
  sh(`${own('earlier')}; iptables -A ${RECENT}`);
  expect(await rescue(`iptables -I ${DROP}`)).toEqual([]);
  expect(await rescue(`iptables -I ${DROP}; ${own('new')}`)).toEqual([
    expect.stringContaining('not permitted'),
  ]);
  expect(sh('iptables -S')).not.toContain('9443');
});

it('firewalld keeps its runtime settings, and can still change its rules', { timeout: 240_000 }, async () => {
  sh(`mkdir -p /run/dbus; dbus-daemon --system --fork; firewalld --nofork --nopid >/dev/null 2>&1 &
    until firewall-cmd --state; do sleep 0.2; done; firewall-cmd --add-port=6818/tcp`);
  const state = (): readonly string[] =>
    sh('nft --stateless list ruleset; firewall-cmd --list-all').split('\n').sort();
  const before = state();
  for (const change of [
    "nft 'table ip cut { chain input { type filter hook input priority 0; drop; }; }'",
    `firewall-cmd --remove-port=6818/tcp; firewall-cmd --add-rich-rule='rule source address="10.0.3.0/24" family="ipv4" drop'`,
    'firewall-cmd --set-default-zone=drop; firewall-cmd --panic-on',
    'nft flush ruleset',
  ]) {
    expect(await rescue(change), change).toEqual([]);
    expect(state(), change).toEqual(before);
  }
  expect(sh('firewall-cmd --remove-port=6818/tcp; nft list ruleset')).not.toContain('6818');
});
