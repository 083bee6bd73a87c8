import { networkOf } from '@pact-journal/boot-files/internal/translation';
import { describe, expect, expectTypeOf, it } from 'vitest';
import type { Comparisons } from '../src/kinds/kind.ts';
import { missingOptions, optionsBack } from '../src/kinds/mounts/options.ts';
import { linkDifference } from '../src/kinds/network/fields.ts';

it('a declared field without a comparison does not compile, even an optional one', () => {
  type Both = Comparisons<{ mode: number; label?: string }, null>;
  expectTypeOf<{ mode: () => undefined; label: () => undefined }>().toExtend<Both>();
  expectTypeOf<{ mode: () => undefined }>().not.toExtend<Both>();
});

describe('mount options', () => {
  const NFS = 'rw,relatime,vers=4.2,rsize=262144,wsize=262144,hard,proto=tcp,timeo=600,retrans=2,sec=sys';
  const mounted = (type: string, options: string) => ({
    source: '',
    type,
    options: options.split(','),
    memoryBytes: 2 ** 30,
  });

  it.each([
    [
      'tmpfs',
      'noatime,nodev,noexec,size=64m',
      'rw,nosuid,nodev,relatime,size=2400000k',
      'noatime,noexec,size=64m',
    ],
    [
      'tmpfs',
      'size=8m,nodev,mode=0755,nofail,x-systemd.automount',
      'rw,nodev,relatime,size=8192k,mode=755',
      '',
    ],
    ['tmpfs', 'size=8m,mode=700,uid=7', 'rw', 'size=8m,mode=700,uid=7'],
    ['tmpfs', 'defaults,size=50%,mode=1777,uid=root', 'rw', ''],
    ['tmpfs', 'noexec,exec,size=1m,size=1000000', 'rw,size=980k', ''],
    ['tmpfs', 'exec,strictatime', 'rw,noexec,relatime', 'exec,strictatime'],
    ['proc', 'hidepid=2', 'rw,hidepid=invisible', ''],
    ['proc', 'hidepid=2', 'rw', 'hidepid=2'],
    ['nfs4', 'nfsvers=4,rsize=1048576,hard,intr,tcp,_netdev,sec=krb5:sys', NFS, ''],
    ['nfs4', 'vers=3,soft,rdma,timeo=14,sec=krb5', NFS, 'vers=3,soft,rdma,timeo=14,sec=krb5'],
    ['lustre', 'flock', 'rw,localflock', 'flock'],
  ])('%s with %s, mounted as %s, lacks "%s"', (type, declared, present, missing) => {
    expect(missingOptions(declared.split(','), mounted(type, present)).join()).toBe(missing);
  });

  it('the way back also names the defaults that the kernel did not print', () => {
    const back = optionsBack(
      ['rw', 'nodev', 'relatime'],
      mounted('tmpfs', 'rw,nodev,noexec,noatime,size=64k'),
    );
    expect(back).toEqual(['exec', 'atime', 'size=50%', 'relatime']);
  });
});

describe('interfaces', () => {
  const up = { flags: ['UP'], mtu: 1500 };
  const addr_info = [
    { local: '10.0.0.1', prefixlen: 24, scope: 'global' },
    { local: 'fd00::1', prefixlen: 64, scope: 'global' },
  ];
  const network = {
    devices: [
      { ...up, ifname: 'eth0', address: '02:00:00:00:00:01', addr_info },
      { ...up, ifname: 'eno1', master: 'bond0' },
      {
        ...up,
        ifname: 'bond0',
        linkinfo: { info_kind: 'bond', info_data: { mode: '802.3ad', miimon: 100 } },
      },
      { ...up, ifname: 'vlan7', link: 'eth0', linkinfo: { info_kind: 'vlan', info_data: { id: 7 } } },
    ],
    routes: [
      { dst: '0.0.0.0/0', gateway: '10.0.0.254', dev: 'eth0' },
      { dst: '10.9.0.0/16', gateway: '10.0.0.9', dev: 'eth0', metric: 5 },
    ],
    nameServers: ['10.0.0.2'],
    searchDomains: ['cluster'],
  };

  it.each([
    ['eth0', 'ip=10.0.0.1/24 ip6=FD00:0::01/64 gateway=10.0.0.254 dns=10.0.0.2 search=Cluster.', undefined],
    ['uplink', 'macaddress=02:00:00:00:00:01 ip=dhcp route=10.9.1.1/16,10.0.0.9,5', undefined],
    ['eth0', 'ip6=fd00::2/64', 'lacks the address fd00::2/64'],
    ['eth0', 'ip=dhcp gateway=10.0.0.253', 'lacks the gateway 10.0.0.253'],
    ['eth0', 'ip=dhcp route=10.9.0.0/16,10.0.0.9,6', 'lacks the route to 10.9.0.0/16'],
    ['eth0', 'ip=dhcp dns=10.0.0.2,10.0.0.3', 'lacks the name server 10.0.0.3'],
    ['eth0', 'ip=dhcp search=example.org', 'lacks the search domain example.org'],
    ['eth0', 'activation-mode=off', 'is up'],
    ['eno1', 'ip=dhcp', 'has no IPv4 address from DHCP'],
    ['bond0', 'interfaces=eno1 mode=4', undefined],
    ['bond0', 'interfaces=eno1,eth0 mode=4', 'lacks the port eth0'],
    ['bond0', 'interfaces=eno1 mode=active-backup', 'lacks the parameter mode=active-backup'],
    ['vlan7', 'link=eth0', undefined],
    ['vlan7', 'link=eth0 id=8', 'has another parent or ID'],
    ['ib0', 'ip=dhcp', 'the node has no such interface'],
    ['ib0', 'ip=dhcp optional=yes', undefined],
  ])('%s with %s: %s', (name, value, difference) => {
    const { links } = networkOf(new Map([[name, { value }]]));
    expect(links.slice(0, 1).map((link) => linkDifference(link, links, network)?.detail)).toEqual([
      difference,
    ]);
  });
});
