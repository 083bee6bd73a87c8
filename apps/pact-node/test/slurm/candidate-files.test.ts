/** How the guard finds, stages and judges the files of a configuration that is not in place yet. */
import { chmodSync, existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isSameFiles, SlurmFileGuard, type SlurmFiles } from '../../src/slurm/guard/files.ts';
import { PathOutlook, type PathAccess, type PathChange } from '../../src/system/outlook.ts';
import { OK } from './cluster.ts';
import { CONFIG, DROPS, GuardedMachine, LONG, NO } from './guarded-machine.ts';

const GRES = '/etc/slurm/gres.conf';

const written = (path: string, text: string | undefined, access?: PathAccess): PathChange => ({
  path,
  after: () => (text === undefined ? undefined : Buffer.from(text)),
  ...(access && { access }),
});

function outlookOf(
  { host }: GuardedMachine,
  changes: readonly PathChange[],
): { guard: SlurmFileGuard; present: SlurmFiles; next: SlurmFiles; met: PathOutlook['met'] } {
  const [guard, outlook] = [new SlurmFileGuard(host, ''), new PathOutlook(host.root, changes)];
  return {
    guard,
    present: guard.read(new PathOutlook(host.root)),
    next: guard.read(outlook),
    met: outlook.met,
  };
}

function judge(
  machine: GuardedMachine,
  changes: readonly PathChange[],
  variables = {},
): Promise<string | undefined> {
  const { guard, next, present } = outlookOf(machine, changes);
  return guard.judge(present, next, variables);
}

it('a change concerns the guard if the controller reads the file', () => {
  const names = [
    ...['slurm.conf', 'acct_gather.conf', 'burst_buffer.conf', 'cgroup.conf', 'gres.conf', 'helpers.conf'],
    ...[
      'job_container.conf',
      'knl_generic.conf',
      'mpi.conf',
      'topology.conf',
      'namespace.yaml',
      'resources.yaml',
    ],
    ...['rpc_queue.yaml', 'topology.yaml', 'slurm.jwks', 'slurm.key'],
  ];
  const machine = new GuardedMachine();
  const isRead = (name: string): boolean => {
    const { next, present } = outlookOf(machine, [written(`/etc/slurm/${name}`, 'new')]);
    return !isSameFiles(present, next);
  };
  expect([...names, 'epilog', 'slurmdbd.conf'].filter(isRead)).toEqual(names);
});

it('a trial gets the new files, links to the unknown ones, and none that the change removes', async () => {
  const machine = new GuardedMachine({
    [GRES]: 'old',
    '/etc/slurm/job_submit.lua': '',
    '/etc/slurm/mpi.conf': '',
  });
  machine.write(
    `${machine.host.run.slice(machine.host.root.length)}/slurm-candidate/gres.conf`,
    'left by a crash',
  );
  const seen = new Map<string, string>();
  const stagingOf = (): string => machine.host.root + String(machine.trials.at(-1)?.args[1]);
  machine.on(/^unshare/u, () => {
    for (const name of readdirSync(stagingOf())) {
      const path = `${stagingOf()}/${name}`;
      seen.set(
        name,
        lstatSync(path).isSymbolicLink() ? `-> ${readlinkSync(path)}` : readFileSync(path, 'utf8').trim(),
      );
    }
    return undefined;
  });
  const changes = [
    written(GRES, undefined),
    written('/etc/slurm/mpi.conf', 'Include gone\n'),
    written('/etc/slurm/topology.conf', 'Include leaves\n'),
    written('/etc/slurm/leaves', 'SwitchName=new'),
    written('/etc/slurm/topology.yaml', '# kept'),
  ];
  expect(await judge(machine, changes)).toBeUndefined();
  expect(Object.fromEntries(seen)).toEqual({
    'job_submit.lua': '-> /etc/slurm/job_submit.lua',
    'mpi.conf': 'the included file is missing',
    'slurm.conf': LONG.trim(),
    'topology.conf': 'SwitchName=new',
    'topology.yaml': '# kept',
  });
  expect(existsSync(stagingOf())).toBe(false);
});

it('a loss is refused unless the change accepts it', async () => {
  const [machine, changes] = [new GuardedMachine(), [written(CONFIG, '')]];
  expect(await judge(machine, changes)).toBe(DROPS);
  expect(
    await judge(machine, changes, { PACT_ACCEPTED_LOSSES: 'path unit:slurmctld.service' }),
  ).toBeUndefined();
  machine.stopController().on(/is-enabled/u, NO);
  expect(await judge(machine, changes, { PACT_RESTARTING_UNITS: 'munge.service slurmctld.service' })).toBe(
    DROPS,
  );
});

it('slurmd must find its steps with the new slurm.conf', async () => {
  const machine = new GuardedMachine();
  machine.on(/listpids/u, () => {
    const path = machine.host.root + String(machine.runs.at(-1)?.options.env?.['SLURM_CONF']);
    return readFileSync(path, 'utf8').includes('SlurmdSpoolDir') ? NO : undefined;
  });
  expect(await judge(machine, [written(CONFIG, `${LONG}SlurmdSpoolDir=/new\n`)])).toMatch(
    /^slurmd would lose its running jobs/u,
  );
});

it('only slurm.conf concerns the steps of slurmd', async () => {
  const machine = new GuardedMachine().on(/listpids/u, NO);
  expect(await judge(machine, [written(GRES, 'new')])).toBeUndefined();
  expect(await judge(machine, [written(CONFIG, `${LONG}A=1\n`)])).toMatch(/^cannot tell whether slurmd/u);
});

describe('SlurmUser', () => {
  const [UID, SETTINGS] = [64_030, 'SlurmUser=slurm\n'];
  const PRIVATE = { mode: 0o600, uid: 5, gid: 0 };

  const refusalOf = (path: string): string =>
    `the controller runs as slurm, and could not read ${path}: correct its owner or mode, or pass --accept-loss unit:slurmctld.service`;

  /** Only their owner can read the files in `secrets`. */
  function controller(settings = SETTINGS, ...secrets: readonly string[]): GuardedMachine {
    const machine = new GuardedMachine({
      [CONFIG]: settings,
      ...Object.fromEntries(secrets.map((path) => [path, ''])),
    });
    chmodSync(machine.host.root + CONFIG, 0o644);
    for (const path of secrets) chmodSync(machine.host.root + path, 0o600);
    return machine
      .on(/^id -u -- slurm$/u, [0, `${String(UID)}\n`])
      .on(/^id -G -- slurm$/u, [0, '64031 77\n']);
  }

  function judgeAccess(
    machine: GuardedMachine,
    changes: readonly PathChange[],
    variables = {},
  ): Promise<string | undefined> {
    const { guard, met, next, present } = outlookOf(machine, changes);
    return guard.judgeAccess(present, next, met, variables);
  }

  it.each([
    ['400', UID, 0, true],
    ['044', UID, 77, false],
    ['040', 0, 77, true],
    ['604', 0, 77, false],
    ['004', 0, 0, true],
    ['660', 0, 0, false],
  ])('can read a file with the mode %s of %d:%d: %s', async (mode, uid, gid, mayRead) => {
    // An ACL of the present file says nothing about the new one.
    const machine = controller().on(/^setpriv/u, OK);
    const change = written(GRES, '', { mode: Number.parseInt(mode, 8), uid, gid });
    expect(await judgeAccess(machine, [change])).toBe(mayRead ? undefined : refusalOf(GRES));
  });

  it.each<[string, () => GuardedMachine, NodeJS.ProcessEnv, boolean]>([
    ['is root', () => controller(''), {}, false],
    ['is another name of root', () => controller().on(/^id -u/u, [0, '0\n']), {}, false],
    ['does not exist yet', () => controller().on(/^id/u, NO), {}, false],
    ['may lose its jobs', controller, { PACT_ACCEPTED_LOSSES: 'unit:slurmctld.service' }, false],
    [
      'runs no controller here',
      () =>
        controller()
          .stopController()
          .on(/is-enabled/u, NO),
      {},
      false,
    ],
    ['has a controller that is down', () => controller().stopController(), {}, true],
    [
      'has a controller that restarts',
      () =>
        controller()
          .stopController()
          .on(/is-enabled/u, NO),
      { PACT_RESTARTING_UNITS: 'slurmctld.service' },
      true,
    ],
  ])('that %s', async (_, create, variables, isRefused) => {
    expect(await judgeAccess(create(), [written(GRES, '', PRIVATE)], variables)).toBe(
      isRefused ? refusalOf(GRES) : undefined,
    );
  });

  it.each([
    ['AuthType=Auth/Slurm\n', refusalOf('/etc/slurm/slurm.key')],
    ['AuthType=auth/munge\n', undefined],
  ])('needs the key only with auth/slurm: %j', async (setting, expected) => {
    expect(
      await judgeAccess(controller(SETTINGS + setting), [written('/etc/slurm/slurm.key', '', PRIVATE)]),
    ).toBe(expected);
  });

  it.each([
    [
      'a newly included file',
      SETTINGS,
      written(CONFIG, `${SETTINGS}Include /secret\n`),
      refusalOf('/secret'),
    ],
    [
      'all files if it is new',
      'Include /secret\n',
      written(CONFIG, `${SETTINGS}Include /secret\n`),
      refusalOf('/secret'),
    ],
    [
      'no file that it reads already',
      `${SETTINGS}Include /secret\n`,
      written(CONFIG, `${SETTINGS}Include /secret\n\n`),
      undefined,
    ],
    [
      'no file whose access the change leaves open',
      `${SETTINGS}Include /secret\n`,
      written('/secret', '\n'),
      undefined,
    ],
    ['no file that is removed', SETTINGS, written(GRES, undefined, PRIVATE), undefined],
  ])('is tested with %s', async (_, settings, change, expected) => {
    expect(await judgeAccess(controller(settings, '/secret'), [change])).toBe(expected);
  });

  it('can read an existing file through an ACL', async () => {
    const machine = controller(SETTINGS, '/secret').on(
      /^setpriv --reuid=slurm --regid=64031 --init-groups test -r \/secret$/u,
      OK,
    );
    expect(await judgeAccess(machine, [written(CONFIG, `${SETTINGS}Include /secret\n`)])).toBeUndefined();
  });
});
