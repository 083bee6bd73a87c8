/** Which services with a replaced library may restart. A folder stands for /proc. */
import { expect, it } from 'vitest';
import { findServices } from '../src/kinds/updates/processes.ts';
import { SYSTEM_PROGRAMS } from '../src/system/programs.ts';
import { modelHost } from './model-host.ts';

type Process = readonly [pid: number, unit: string, uid: number, isOld: boolean];

/** The first process of a unit is its main one. */
async function verdicts(processes: readonly Process[], properties: Record<string, string> = {}) {
  const files = processes.flatMap(([pid, unit, uid, isOld]) => [
    [`proc/${pid}/cgroup`, `0::/system.slice/${unit}.service\n`] as const,
    [`proc/${pid}/status`, `Name:\tprogram\nUid:\t${uid}\n`] as const,
    [
      `proc/${pid}/maps`,
      `7f00-7f10 r-xp 0 fe:00 7    /usr/lib/libssl.so.3${isOld ? ' (deleted)' : ''}\n`,
    ] as const,
  ]);
  const show = (unit: string) =>
    `Id=${unit}.service\nActiveState=active\nMainPID=${String(processes.find((each) => each[1] === unit)?.[0])}\n${properties[unit] ?? ''}`;
  const model = modelHost({ 'proc/1/cgroup': '0::/init.scope\n', ...Object.fromEntries(files) }, (command) =>
    command
      .match(/\S+(?=\.service)/gu)
      ?.map(show)
      .join('\n\n'),
  );
  const run: typeof model.programs.run = (program, args) =>
    (program === 'sh' ? SYSTEM_PROGRAMS : model.programs).run(program, args);
  const found = await findServices(
    { ...model, hasSystemd: true, programs: { ...model.programs, run } },
    'replaced',
  );
  return found.map(({ unit, canRestart }) => `${unit} ${canRestart ? 'restarts' : 'stays'}`);
}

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
