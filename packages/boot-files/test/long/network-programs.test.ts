/** NetworkManager and cloud-init read the interfaces as they were declared. Neither changes this machine. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { networkFiles } from '../../src/kinds/network.ts';
import { networkOf } from '../../src/network/links.ts';
import { networkConfig } from '../../src/network/netplan.ts';
import { contentOf, items } from '../translation.ts';

const NETWORK = items({
  eth0: 'ip=10.0.0.1/24 ip=10.0.1.1/24 ip6=fd00::1/64 gateway=10.0.0.254 gateway6=fd00::fe dns=10.0.0.2,fd00::2 search=a,b',
  eth1: 'ip=dhcp gateway=10.1.0.1 route=10.9.0.0/16,10.1.0.9,50 route=10.8.0.0/16,,7 route=fd01::/64,fd00::9',
  eth2: 'ip6=fd02::2/64 dns=10.0.0.1 gateway=10.0.0.1 search=a',
  eth3: 'ip=10.3.0.1/24 activation-mode=off',
  provisioning: 'macaddress=02:00:00:00:00:01 ip=dhcp',
  storage: 'link=provisioning id=7 ip=10.7.0.1/24',
  bond0:
    'interfaces=eno1,eno2 mode=802.3ad lacp-rate=fast transmit-hash-policy=layer3+4 min-links=1 ad-select=count up-delay=200 down-delay=200 mtu=9000',
  'bond0.902': 'ip=10.90.0.1/16',
  bond1:
    'interfaces=ib2,ib3 mode=active-backup primary-port=ib2 fail-over-mac-policy=active primary-reselect-policy=better ip=dhcp',
  bond2: 'ip=10.5.0.9/24',
  br0: 'interfaces=bond0.903,eno3 stp=yes priority=4096 forward-delay=4 hello-time=1 max-age=6 ageing-time=60 ip=dhcp',
  ib0: 'ip=10.2.0.9/16 mode=connected mtu=65520',
  'ib0.80a1': 'ip=10.4.0.9/16',
  fabric: `macaddress=80${':01'.repeat(19)} ip=none`,
  'fabric.8002': 'ip=dhcp',
});

/** Returns each setting with its section, such as `vlan.id=902`. */
function settingsIn(profile: string): readonly string[] {
  return profile.split(/^\[/mu).flatMap((part) => {
    const [name = '', ...lines] = part.split(/\]?\n/u);
    return lines.filter((line) => line !== '').map((line) => `${name}.${line.toLowerCase()}`);
  });
}

/** nmcli omits default values, and writes a gateway behind the first address. */
const REWRITTEN = /\.(?:gateway=|address1=|stp=true)/u;

it('nmcli accepts every profile, and keeps every setting', (context) => {
  needs(context, 'nmcli');
  const profiles = Object.entries(contentOf(networkFiles(NETWORK))).filter(([path]) =>
    path.endsWith('.nmconnection'),
  );
  const read = profiles.flatMap(([path, input]) => {
    const command = ['--offline', 'connection', 'modify', 'connection.autoconnect-priority', '100'];
    const settings = settingsIn(execFileSync('nmcli', command, { input, encoding: 'utf8' }));
    expect(
      settingsIn(input).filter((each) => !REWRITTEN.test(each) && !settings.includes(each)),
      path,
    ).toEqual([]);
    return settings;
  });
  expect(profiles).toHaveLength(NETWORK.size + 6);
  expect(read).toEqual(
    expect.arrayContaining([
      'ipv4.address1=10.0.0.1/24,10.0.0.254',
      'ipv6.address1=fd00::1/64,fd00::fe',
      'bond.mode=802.3ad',
      'connection.master=bond0',
      'connection.slave-type=bridge',
      'vlan.id=902',
      'vlan.parent=bond0',
      'infiniband.p-key=32929',
    ]),
  );
});

it('cloud-init renders bonds, bridges, VLANs and routes', (context) => {
  needs(context, 'cloud-init');
  const folder = mkdtempSync(join(tmpdir(), 'network-config-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, 'network-config');
  writeFileSync(file, JSON.stringify(networkConfig(networkOf(NETWORK).links)));
  const options = ['--kind=yaml', '--distro=debian', '--output-kind=eni', `--directory=${folder}`];
  execFileSync('cloud-init', ['devel', 'net-convert', `--network-data=${file}`, ...options], {
    stdio: 'pipe',
  });
  const rendered = readFileSync(join(folder, 'etc/network/interfaces.d/50-cloud-init'), 'utf8');
  for (const line of [
    'bond-master bond0',
    'bond-mode 802.3ad',
    'vlan_id 902',
    'bridge_ports bond0.903 eno3',
    '10.9.0.0',
  ])
    expect(rendered).toContain(line);
  expect(rendered).not.toContain('10.3.0.1');
});
