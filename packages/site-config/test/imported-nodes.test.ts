/** What the nodes of Warewulf and xCAT must boot with. */
import { describe, expect, test } from 'vitest';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';

/** Returns the values of the first node, and the names of what is left out. */
function read(text: string): {
  values: Record<string, string | null>;
  omitted: readonly string[];
  groups: unknown;
} {
  const omitted = new Omissions();
  const [node] = readSource({ name: 'file', text }, omitted).nodes;
  return {
    values: Object.fromEntries([...(node?.settings ?? [])].map(([key, { item }]) => [key, item.value])),
    omitted: omitted.lists.flatMap(([, names]) => names).sort(),
    groups: node?.groups,
  };
}

describe('Warewulf', () => {
  test('appends lists, merges tables, and removes what begins with ~', () => {
    const { values, omitted } = read(`
WW_INTERNAL: 45
nodeprofiles:
  base:
    kernel: {args: [sysctl.vm.a=1, sysctl.vm.b=2, console=ttyS0, quiet]}
    resources: {fstab: [{spec: "nas:/home", file: /home}]}
    filesystems: {/dev/sda1: {format: xfs, wipe_filesystem: true}}
    tags: {rack: none, row: "1"}
  fast:
    resources: {fstab: [{spec: "mds@o2ib:/work", file: /work, vfstype: lustre, passno: 2}]}
nodes:
  n1:
    profiles: [base, fast, gone]
    kernel: {args: [~sysctl.vm.b=2, ~quiet, iommu=pt, rd.iscsi.password=hunter2, '#x']}
    filesystems: {/dev/sda1: {path: /local, format: ""}}
    tags: {rack: r7, root_password: hunter2, a.b: c}
`);
    expect(values).toEqual({
      'kernel vm.a': '1',
      'files /etc/pact/cmdline': 'console=ttyS0 iommu=pt',
      'mounts /home': 'nas:/home',
      'mounts /work': 'mds@o2ib:/work',
      'mounts /local': '/dev/sda1',
      'files /etc/pact/variables/rack': 'r7',
      'files /etc/pact/variables/row': '1',
    });
    expect(omitted).toEqual([
      '#x',
      'WW_INTERNAL',
      'filesystems.wipe_filesystem',
      'fstab.passno',
      'gone',
      'rd.iscsi.password',
      'tags.a.b',
      'tags.root_password',
    ]);
  });

  const devices = (text: string, more = ''): ReturnType<typeof read> =>
    read(`nodes:\n  n1: {${more} network devices: {${text}}}`);
  const IP = 'ipaddr: 10.0.0.1, netmask: 255.255.252.0';

  test.each<[string, Record<string, string>]>([
    [
      `default: {hwaddr: 02-00-00-00-00-0A, ${IP}}`,
      { default: 'macaddress=02:00:00:00:00:0a ip=10.0.0.1/22' },
    ],
    [
      `a: {device: eth0, ${IP}, tags: {DNS2: 10.0.0.9, DNS1: 10.0.0.8, DNSSEARCH: "a.org; b.org", route1: "10.8.0.0/16,10.0.3.254"}}`,
      { eth0: 'ip=10.0.0.1/22 dns=10.0.0.8,10.0.0.9 search=a.org,b.org route=10.8.0.0/16,10.0.3.254' },
    ],
    [
      `a: {type: Bond, device: bond0, ${IP}, tags: {mode: 802.3ad, miimon: 50}}, b: {device: eno1, tags: {master: bond0}}, c: {device: eno2, mtu: 9000, tags: {master: bond0}}`,
      {
        bond0: 'type=bond ip=10.0.0.1/22 interfaces=eno1,eno2 mode=802.3ad mii-monitor-interval=50',
        eno2: 'mtu=9000',
      },
    ],
    [
      `a: {type: vlan, device: eth0.902, ${IP}, tags: {vlan_id: 902, parent_device: eth0}}, b: {device: eth0}`,
      { eth0: 'ip=none', 'eth0.902': 'type=vlan ip=10.0.0.1/22 link=eth0 id=902' },
    ],
    [`a: {device: eth0, onboot: false, ${IP}}`, { eth0: 'ip=10.0.0.1/22 activation-mode=off' }],
    [`a: {device: hsn0, type: InfiniBand, ip6addr: "fd00::1"}`, { hsn0: 'type=infiniband ip6=fd00::1/64' }],
    [
      `a: {device: eth0, ${IP}}, b: {device: eth0, ipcidr: 10.9.0.1/16}`,
      { eth0: 'ip=10.0.0.1/22 primary=yes ip=10.9.0.1/16' },
    ],
  ])('reads the devices %s', (text, expected) => {
    const { values, omitted } = devices(text);
    expect(values).toEqual(
      Object.fromEntries(Object.entries(expected).map(([name, value]) => [`network ${name}`, value])),
    );
    expect(omitted).toEqual([]);
  });

  test('marks the primary network, and lists the other fields of a device', () => {
    const text = `a: {device: eth0, ipcidr: 192.0.2.1/24, Gateway: 192.0.2.9}, b: {device: eth1, ${IP}, tags: {zone: x}}`;
    expect(devices(text, 'primary network: b,')).toMatchObject({
      values: { 'network eth0': 'ip=192.0.2.1/24', 'network eth1': 'ip=10.0.0.1/22 primary=yes' },
      omitted: ['a.Gateway', 'b.tags.zone'],
    });
  });

  test.each(['ipaddr: 10.0.0.1', `${IP}, onboot: maybe`, `${IP}, tags: {DNS1: ns1}`, 'ipaddr: 10.0.0.256'])(
    'refuses %s',
    (fields) => {
      expect(() => devices(`a: {${fields}}`)).toThrow(/^file: n1: network devices: a: [\w.]+: expected/u);
    },
  );
});

describe('xCAT', () => {
  const STANZAS = `# <xCAT data object stanza file>

default-node:
    groups=gpu,all
    bmcpassword=hunter2

n1:
    objtype=node
    ip=10.0.0.1
    MAC=02000000000A
    nicips.ib0=10.1.0.1|10.2.0.1
    nictypes.ib0=Infiniband
    nicextraparams.ib0=MTU=65520 CONNECTED_MODE=yes
    nicips.bond0.7=10.1.7.1
    nictypes.bond0.7=vlan
    nicdevices.bond0.7=bond0
    nictypes.bond0=bond
    nicdevices.bond0=eth2|eth3

gpu:
    objtype=group
    addkcmdline=sysctl.vm.a=1 quiet
    ip=|n(\\d+)|10.0.0.($1)|

boot:
    objtype=network
    net=10.0.0.0
    mask=255.255.252.0
    gateway=10.0.3.254
    nameservers=<xcatmaster>

fabric:
    objtype=network
    net=10.1.0.0
    mask=255.255.0.0

rocky:
    objtype=osimage
`;

  test('gives a node its groups, defaults and networks', () => {
    expect(read(STANZAS)).toEqual({
      groups: ['gpu', 'all'],
      values: {
        'kernel vm.a': '1',
        'files /etc/pact/cmdline': 'quiet',
        'network boot': 'macaddress=02:00:00:00:00:0a ip=10.0.0.1/22 gateway=10.0.3.254 primary=yes',
        'network ib0': 'type=infiniband mtu=65520 infiniband-mode=connected ip=10.1.0.1/16',
        'network bond0': 'type=bond interfaces=eth2,eth3',
        'network bond0.7': 'type=vlan ip=10.1.7.1/16 link=bond0 id=7',
      },
      omitted: ['bmcpassword', 'boot.nameservers', 'gpu.ip', 'n1.nicips.ib0', 'osimage rocky'],
    });
  });

  test('reads lsdef without -z', () => {
    expect(read('Object name: n1\r\n    groups=cpu\r\n    arch=x86_64\r\n')).toEqual({
      groups: ['cpu'],
      values: {},
      omitted: ['arch'],
    });
  });

  test.each([
    ['n1:\n  ip=10.0.0.1\n', 'file, line 1: n1 has no type'],
    ['n1:\n  objtype=node\n  groups\n', 'file, line 3: expected NAME: or attribute=value'],
    ['n1:\n  objtype=node\nn1:\n  objtype=node\n', 'file, line 3: n1 is repeated'],
    ['n1:\n  objtype=node\n  ip=10.0.0\n', 'file: n1: ip: expected an address'],
  ])('refuses %j', (text, message) => {
    expect(() => read(text)).toThrow(message);
  });
});
