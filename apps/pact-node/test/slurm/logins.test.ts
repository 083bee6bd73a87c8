/** What an observer concludes from the sessions of the test account. */
import { describe, expect, it } from 'vitest';
import { Cluster } from './cluster.ts';
import { across, LOGIN, observe, problemsIn, resultsOf } from './observing.ts';
import type { Printed } from './replay.ts';

describe('a login', () => {
  const REFUSED: Printed = [255, '', 'Access denied by pam_slurm_adopt'];
  const session = (...lines: readonly string[]): Printed => [
    0,
    ['login=pact-test', ...lines].map((line) => `pact-test:${line}\r\n`).join(''),
  ];

  it.each<[Printed, string]>([
    [REFUSED, 'Access denied by pam_slurm_adopt'],
    [[124, 'Last login\n'], 'Last login no response within 30 s'],
    [[0, 'pact-test:login=root'], 'pact-test:login=root'],
    [
      [1, "Warning: Permanently added 'n1'\n** weak\nCould not chdir\nConnection to n1 closed.\n"],
      'the session ends early, without a message',
    ],
    [[1, 'motd: ** hello\nConnection to n1 closed. Bye'], 'motd: ** hello Connection to n1 closed. Bye'],
    [[1, `${'x'.repeat(300)}  denied`], `${'x'.repeat(273)} denied`],
  ])('is broken if ssh prints %j', async (printed, reason) => {
    const cluster = new Cluster(['n1', 'n2']).on(LOGIN, printed);
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([
      `broken login n1 ${reason}`,
      'unknown step n1 it needs a login',
    ]);
  });

  it('is unknown on a full node that has always wanted a job', async () => {
    const cluster = new Cluster(['n1']).on(LOGIN, REFUSED);
    cluster.addJob('n1');
    expect(problemsIn(await across(cluster, ['n1'], () => undefined))).toEqual([
      'unknown copy n1 the node refuses a user without a job',
      'unknown job n1 the node is allocated',
      'unknown login n1 the node refuses a user without a job',
      'unknown tmp n1 the node refuses a user without a job',
    ]);
  });

  it.each<[string, boolean, Printed, string]>([
    ['has admitted the account without a job', true, REFUSED, 'broken'],
    ['has admitted it only with a job', false, REFUSED, 'unknown'],
    ['refuses it for another reason', false, [255, '', 'Permission denied'], 'broken'],
  ])('on a full node that %s', async (_, wasFull, printed, result) => {
    const cluster = new Cluster(['n1']);
    if (wasFull) cluster.addJob('n1');
    const lines = await across(cluster, ['n1'], () => cluster.on(LOGIN, printed).addJob('n1'));
    expect(resultsOf('login', lines)).toEqual([expect.stringMatching(`^${result} login n1 `)]);
  });

  it('never needs a job on a login node', async () => {
    const lines = await observe(new Cluster(['n1']).on(LOGIN, REFUSED), 'before', ['login1']);
    expect([problemsIn(lines), resultsOf('srun', lines)]).toEqual([
      ['broken login login1 Access denied by pam_slurm_adopt'],
      [],
    ]);
  });

  it.each([
    [['tmp=No space left'], ['broken tmp n1 No space left']],
    [['tmp=ok then not'], ['broken tmp n1 ok then not']],
    [['tmp=cannot look'], ['broken tmp n1 cannot look']],
    [[], ['broken tmp n1']],
    [['tmp=a warning ok'], []],
  ])('with the output %j has the problems %j', async (lines, problems) => {
    const cluster = new Cluster(['n1']).on(LOGIN, session(...lines));
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual(problems);
  });

  it('counts a missing home, sbatch or srun only if it has worked before', async () => {
    const spoil = (cluster: Cluster): Cluster =>
      cluster
        .on(LOGIN, session('tmp=ok', 'home=denied', 'sbatch=not found'))
        .on(/ exec .*srun/u, [127, 'not found']);
    const [always, lately] = [spoil(new Cluster(['n1'])), new Cluster(['n1'])];
    expect((await across(always, ['login1'], () => undefined)).join('\n')).not.toMatch(
      / (?:home|sbatch|srun) /u,
    );
    expect(problemsIn(await across(lately, ['login1'], () => spoil(lately)))).toEqual([
      'broken home login1 denied',
      'broken sbatch login1 not found',
      'broken srun login1 not found',
    ]);
  });

  it('is separate from a copy and from the port of slurmd', async () => {
    const cluster = new Cluster(['n1'])
      .on(/scp /u, [1, '', 'message too long'])
      .on(/^bash /u, [1, '', 'refused']);
    expect(problemsIn(await observe(cluster, 'before', ['n1']))).toEqual([
      'broken copy n1 message too long',
      'broken slurmd n1 refused',
    ]);
  });

  it('never asks a question, and submits only on a login node', async () => {
    const cluster = new Cluster(['n1']);
    await observe(cluster, 'before', ['n1', 'login1']);
    const logins = cluster.calls.filter((line) => LOGIN.test(line));
    expect(logins).toEqual([
      expect.stringContaining(' -oBatchMode=yes '),
      expect.stringContaining(' -oBatchMode=yes '),
    ]);
    expect(logins.filter((line) => line.includes('sbatch'))).toEqual([
      expect.stringContaining('$(sbatch --parsable '),
    ]);
  });

  it.each(['-oProxyCommand=x', '-V', 'n1;x'])('is not tried for the name %s', async (name) => {
    const cluster = new Cluster(['n1']);
    expect(problemsIn(await observe(cluster, 'before', [name]))).toEqual([
      `unknown login ${name} its name is not a host name`,
    ]);
    expect(cluster.calls.join()).not.toContain(name);
  });
});
