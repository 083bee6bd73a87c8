/** Which services with a replaced library may restart. */
import { expect, it } from 'vitest';
import { verdicts, type Process } from './running-services.ts';

it('restarts a daemon, but not the system bus or a unit that refuses it', async () => {
  const processes: Process[] = [
    [2, 'munge', 101, true],
    [3, 'cron', 0, false],
    [4, 'dbus', 100, true],
    [5, 'auditd', 0, true],
  ];
  expect(await verdicts(processes, { auditd: 'RefuseManualStop=yes' })).toEqual([
    'munge.service restarts',
    'dbus.service stays',
    'auditd.service stays',
  ]);
});

it("never stops a user's job, not even through a unit that its service requires", async () => {
  const processes: Process[] = [
    [2, 'munge', 101, true],
    [3, 'pbs', 0, true],
    [4, 'pbs', 2_001, true],
    [5, 'run-1', 2_001, true],
    [6, 'user@2001', 2_001, true],
  ];
  expect(await verdicts(processes, { munge: 'RequiredBy=pbs.service', 'run-1': 'Transient=yes' })).toEqual([
    'munge.service stays',
    'pbs.service stays',
  ]);
});

it('restarts a daemon whose jobs survive that, and does not count their libraries afterward', async () => {
  const [job, slurmd] = [[3, 'slurmd', 2_001, true] as const, 'KillMode=process'];
  expect(await verdicts([[2, 'slurmd', 0, true], job], { slurmd })).toEqual(['slurmd.service restarts']);
  expect(await verdicts([[2, 'slurmd', 0, false], job], { slurmd })).toEqual([]);
});

it.each(['NetworkManager', 'frr', 'openvpn@site', 'lxcfs', 'systemd-logind'])(
  'spares %s also without needrestart',
  async (unit) => {
    expect(await verdicts([[2, unit, 0, true]])).toEqual([`${unit}.service stays`]);
  },
);

it.each([
  ['etc/dnf/plugins/needs-restarting.d/site.conf', 'storage', 'stays', 'restarts'],
  ['etc/sysconfig/services', 'DISABLE_RESTART_ON_UPDATE="yes"', 'stays', 'stays'],
  ['etc/sysconfig/services', 'DISABLE_RESTART_ON_UPDATE="no"', 'restarts', 'restarts'],
])('obeys %s with %s', async (path, text, datafs, munge) => {
  const processes: Process[] = [
    [2, 'datafs@home', 0, true],
    [3, 'munge', 0, true],
  ];
  expect(await verdicts(processes, {}, { [path]: text })).toEqual([
    `datafs@home.service ${datafs}`,
    `munge.service ${munge}`,
  ]);
});
