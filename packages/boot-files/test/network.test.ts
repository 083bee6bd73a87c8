import { describe, expect, it } from 'vitest';
import { problemOfInterface } from '@pact-journal/journal-state/internal/items';
import { networkFiles } from '../src/kinds/network.ts';
import { contentOf, items, reasons } from './translation.ts';

/** Returns the lines of each file, joined by spaces, by its name without the prefix. */
function filesOf(network: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const files = Object.entries(contentOf(networkFiles(items(network))));
  return Object.fromEntries(
    files.map(([path, text]) => [
      path.replace(/.*\/(?:05-)?(?:pact-)?/u, ''),
      text.trim().replaceAll('\n', ' '),
    ]),
  );
}

const notesOf = (network: Readonly<Record<string, string>>): unknown => reasons(networkFiles(items(network)));

it('an interface is configured for systemd-networkd and NetworkManager', () => {
  const ib0 =
    'mtu=2044 type=infiniband ip=10.1.0.5/22 gateway=10.1.3.254 ip6=fd00::5/64 dns=10.1.0.1,fd00::1';
  const made = networkFiles(items({ ib0 }));
  expect(contentOf(made)).toEqual({
    '/etc/systemd/network/05-pact-ib0.network':
      '[Match]\nName=ib0\n[Link]\nMTUBytes=2044\n[Network]\nAddress=10.1.0.5/22\nAddress=fd00::5/64\nGateway=10.1.3.254\nDNS=10.1.0.1\nDNS=fd00::1\n',
    '/etc/NetworkManager/system-connections/pact-ib0.nmconnection':
      '[connection]\nid=pact-ib0\ntype=infiniband\ninterface-name=ib0\nautoconnect-priority=100\n' +
      '[infiniband]\ntransport-mode=datagram\nmtu=2044\n' +
      '[ipv4]\nmethod=manual\naddress1=10.1.0.5/22\ngateway=10.1.3.254\ndns=10.1.0.1;\n[ipv6]\nmethod=manual\naddress1=fd00::5/64\ndns=fd00::1;\n',
  });
  expect(made.files.map(({ mode }) => mode)).toEqual([undefined, 0o600]);
});

it.each([
  ['ip=dhcp', 'DHCP=ipv4', '[ipv4] method=auto'],
  ['ip=10.0.0.1/24 ip6=dhcp', 'DHCP=ipv6', '[ipv6] method=auto'],
  ['ip=dhcp ip6=dhcp', 'DHCP=yes', '[ipv4] method=auto'],
  ['ip=10.0.0.1/24 ip=10.0.1.1/24', 'Address=10.0.0.1/24 Address=10.0.1.1/24', 'address2=10.0.1.1/24'],
  ['ip=dhcp ip=10.0.0.1/24', 'DHCP=ipv4 Address=10.0.0.1/24', 'method=auto address1=10.0.0.1/24'],
  ['ip=dhcp gateway=10.1.0.1', 'Gateway=10.1.0.1', 'method=auto route1=0.0.0.0/0,10.1.0.1'],
  [
    'ip=dhcp route=10.9.0.0/16,10.0.0.9,50',
    '[Route] Destination=10.9.0.0/16 Gateway=10.0.0.9 Metric=50',
    'route1=10.9.0.0/16,10.0.0.9,50',
  ],
  ['ip=dhcp search=a,b', 'Domains=a Domains=b', 'dns-search=a;b;'],
  ['ip=none', 'LinkLocalAddressing=no', '[ipv4] method=disabled [ipv6] method=disabled'],
  ['activation-mode=off', 'ActivationPolicy=always-down RequiredForOnline=no', 'autoconnect=false'],
  [
    'ip=dhcp macaddress=02:00:00:00:00:0A',
    '[Match] PermanentMACAddress=02:00:00:00:00:0a [',
    'type=ethernet autoconnect-priority=100 [ethernet] mac-address=02:00:00:00:00:0a',
  ],
  ['ip=dhcp mode=connected', '[IPoIB] Mode=connected', 'transport-mode=connected'],
  ['ip=dhcp type=infiniband mtu=65520', '[IPoIB] Mode=connected', 'transport-mode=connected mtu=65520'],
])('%s', (eth0, networkd, networkManager) => {
  expect(filesOf({ eth0 })['eth0.network']).toContain(networkd);
  expect(filesOf({ eth0 })['eth0.nmconnection']).toContain(networkManager);
  expect(notesOf({ eth0 })).toEqual({});
  expect(problemOfInterface(eth0)).toBeUndefined();
});

it('a bond gets its ports and VLANs, also if the ports are not declared', () => {
  const network = {
    bond0: 'interfaces=eno1,eno2 mode=4 lacp-rate=fast mtu=9000',
    'bond0.902': 'ip=10.9.0.1/16',
    eno2: 'macaddress=02:00:00:00:00:02',
  };
  expect(filesOf(network)).toMatchObject({
    'bond0.netdev':
      '[NetDev] Name=bond0 Kind=bond [Bond] Mode=802.3ad LACPTransmitRate=fast MIIMonitorSec=100ms',
    'bond0.network': expect.stringContaining('LinkLocalAddressing=no VLAN=bond0.902') as unknown,
    'bond0.902.netdev': '[NetDev] Name=bond0.902 Kind=vlan [VLAN] Id=902',
    'eno1.network': '[Match] Name=eno1 [Link] MTUBytes=9000 [Network] LinkLocalAddressing=no Bond=bond0',
    'eno2.network': expect.stringMatching(/PermanentMACAddress=.* Bond=bond0/u) as unknown,
  });
  expect(notesOf(network)).toEqual({});
});

it('a partition has the key in its name, and the type of its parent', () => {
  const files = filesOf({ hsn0: 'type=infiniband ip=none', 'hsn0.8001': 'ip=10.1.0.1/16' });
  expect(files['hsn0.8001.netdev']).toBe('[NetDev] Name=hsn0.8001 Kind=ipoib [IPoIB] PartitionKey=0x8001');
  expect(files['hsn0.network']).toContain('IPoIB=hsn0.8001');
  expect(files['hsn0.8001.nmconnection']).toContain('p-key=32769 parent=hsn0');
});

it('udev sets the mode of InfiniBand hardware', () => {
  expect(filesOf({ ib0: 'ip=dhcp mtu=65520' })['90-pact-ib0.rules']).toContain(
    'KERNEL=="ib0", ATTR{mode}="connected"',
  );
});

it('the image keeps a parent that has no ip, and a bond that has no ports', () => {
  expect(
    Object.keys(filesOf({ 'eth0.7': 'ip=dhcp', bond0: 'ip=dhcp' })).filter(
      (name) => !name.startsWith('eth0.7'),
    ),
  ).toEqual(['bond0.network', 'bond0.nmconnection', 'zz-pact-eth0.network']);
});

it.each<[Readonly<Record<string, string>>, string]>([
  [{ a: 'mtu=1500 operstate=up' }, 'no ip: the image configures the interface'],
  [{ 'e*': 'ip=dhcp' }, 'not the name of an interface'],
  [{ a: 'ip=10.0.0.1' }, 'ip: expected an address such as "10.0.0.1/24"'],
  [{ a: 'ip=dhcp speed=100 stp=yes type=team' }, 'no effect on this interface: speed, stp, type'],
  [{ a: 'interfaces=b mode=active-backup lacp-rate=fast' }, 'no effect on this interface: lacp-rate'],
  [{ a: 'ip6=fd00::2/64 dns=10.0.0.1' }, 'no IPv4 address: it cannot reach 10.0.0.1'],
  [{ a: 'interfaces=b gateway=10.0.0.1' }, 'no ip: it gets no gateway'],
  [{ a: 'interfaces=b', b: 'ip=dhcp' }, 'a port has no addresses: declare them on a'],
  [{ a: 'interfaces=c', b: 'interfaces=c,d' }, 'c cannot be its port: it belongs to a'],
  [{ a: 'type=bond ip=dhcp' }, 'the image must give it ports'],
  [{ vlan7: 'ip=dhcp' }, 'the image must create it'],
  [{ 'eth0.7': 'ip=dhcp' }, 'declare the ip of eth0, or ip=none'],
  [{ ib0: 'ip=dhcp mode=datagram mtu=65520' }, 'its mtu needs infiniband-mode=connected'],
])('%j is reported', (network, reason) => {
  expect(networkFiles(items(network)).leftOut.map((each) => each.reason)).toEqual([
    expect.stringContaining(reason),
  ]);
});

describe('a commit', () => {
  it.each([
    ['gw=10.0.0.1', 'unknown attribute "gw": write gateway=10.0.0.254'],
    ['ip=10.0.0.4/16 netmask=255.255.0.0', 'write ip=10.0.0.1/24'],
    ['ip=10.0.0.4', 'ip: expected an address such as "10.0.0.1/24"'],
    ['mtu=9k inherit=yes', 'mtu: expected a number of bytes such as 9000, but found "9k"'],
    ['route=default', 'route: expected'],
    ['type=bnod', 'type: expected one of'],
    ['dns=10.0.0.1 dns=10.0.0.2', 'dns is given twice'],
  ])('refuses %s', (value, problem) => {
    expect(problemOfInterface(value)).toContain(problem);
  });

  it.each([
    'up',
    '',
    'link up at speed=100G',
    'mtu=9000',
    'gateway= gw=',
    'mtu=0 operstate=unknown address=00',
  ])('accepts "%s"', (value) => {
    expect(problemOfInterface(value)).toBeUndefined();
  });
});
