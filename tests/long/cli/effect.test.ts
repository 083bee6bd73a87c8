/** Tests that every command that displays a change shows its effect. */
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

let journal: RunningJournal;

async function printed(line: string, ...more: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere([...line.split(' '), ...more], { env: journal.env });
  expect(code, stderr).toBe(0);
  return stdout;
}

const sequenceOf = async (line: string): Promise<string> => {
  const receipt = JSON.parse(await printed(`${line} --json`)) as { sequence?: number; approval_id?: string };
  return receipt.approval_id ?? String(receipt.sequence);
};

const slurm = (seconds: number): string =>
  `set files /etc/slurm.conf --content SlurmdTimeout=${String(seconds)} --vcluster lab`;

beforeAll(async () => {
  journal = await startJournal();
  await printed(`${slurm(300)} --restart slurmd`);
  await printed(slurm(30));
  await printed('node assign n[1-3] lab --create');
  await printed('policy set lab --set two_person_approval=true');
});

afterAll(() => journal.stop());

test('diff shows the changed lines', async () => {
  expect(await printed('diff 0 1 --vcluster lab')).toContain(
    '    -SlurmdTimeout=300\n    +SlurmdTimeout=30\n',
  );
});

test('a request for a policy shows its fields, and who has rejected it', async () => {
  const id = await sequenceOf('policy set lab --set two_person_approval=false -m tidy');
  for (const line of [`show ${id}`, 'policy approvals'])
    expect(await printed(line)).toContain('two_person_approval: true -> false');
  await printed(`policy deny ${id} --author bob -m never`);
  const shown = await printed(`show ${id}`);
  expect(shown).toMatch(/rejected by bob.*never.*two_person_approval: true -> false/su);
  expect(shown).not.toContain('until');
  expect(await printed('log -n 1')).toContain(`request ${id} rejected by bob: never`);
});

test.each([
  ['a rollback', 'rollback --vcluster lab --to 0', '-SlurmdTimeout=30\n    +SlurmdTimeout=300\n'],
  ['a file', slurm(3), '-SlurmdTimeout=300\n    +SlurmdTimeout=3\n'],
  [
    'a rollback of several nodes',
    'rollback --node n[1-2] --to 2',
    '-SlurmdTimeout=3\n    +SlurmdTimeout=30\n',
  ],
])(
  '%s has one description in its dry run, its request, its approval and its entry',
  async (_what, line, lines) => {
    const effect = (await printed(`${line} --dry-run`)).replace(/^would change.*/msu, '');
    expect(effect).toContain(lines);
    expect(effect).toContain('restarts slurmd.service on all of them');
    const id = await sequenceOf(line);
    expect(await printed(`show ${id}`)).toContain(effect);
    expect(await printed(`policy approve ${id} --author bob`)).toBe(`${effect}approval ${id} approved\n`);
    for (const entry of [id, String(Number(id) + 1)])
      expect(await printed(`show ${entry}`)).toContain(effect);
  },
);

test('a plan comes as JSON and as Markdown, in which the text of users stays text', async () => {
  const content = '```\n@everyone <b>\u001B[2J\n';
  const site = JSON.stringify({
    vclusters: {
      lab: { files: { '/etc/motd': { content }, '/etc/key': { content: 'swordfish', secret: true } } },
    },
  });
  const plan = (format: string): ReturnType<typeof runHere> =>
    runHere(['apply', '-', '--plan', format], { env: journal.env, stdin: site });
  const [json, markdown] = [await plan('--json'), await plan('--markdown')];
  expect([json.code, markdown.code]).toEqual([6, 6]);
  const { effect, scope } = JSON.parse(json.stdout) as { effect: Effect; scope: unknown };
  expect(scope).toEqual({ VCluster: 'lab' });
  expect(effect).toMatchObject({
    nodes: 'n[1-3]',
    parts: [{ items: [{ key: '/etc/key' }, { key: '/etc/motd' }] }],
  });
  expect(markdown.stdout).toMatch(/^### Planned change\n\n` nodes n\[1-3\] `\n\n````diff\nfiles \(2\)\n/u);
  expect(markdown.stdout).toContain('+   ```\n+   @everyone <b>\\u001b[2J\n````\n');
  expect(json.stdout + markdown.stdout).not.toContain('swordfish');
  expect(markdown.stdout).not.toContain('sha256');
  const changed = await printed(
    'set files /etc/slurm.conf --content tuna --secret --vcluster lab --markdown',
  );
  expect(changed).toContain('(secret, so the content is not shown)');
  expect(changed).not.toContain('sha256');
});

test('the request for a rollout shows its times, and the log of its scope shows its start and its undoing', async () => {
  const id = await sequenceOf(`${slurm(7)} --rollout 1 --healthy-for 0s`);
  expect(await printed(`show ${id}`)).toContain('(healthy for 0 s, silent after 90 s');
  await printed(`policy approve ${id} --author bob`);
  const start = String(Number(id) + 1);
  expect(await printed(`show ${start}`)).toMatch(
    /^rollout +starts rollout-\d+ in the waves 1.*^rollout-\d+ is running/msu,
  );
  await printed('rollout abort');
  expect(await printed(`show ${id}`)).toContain(`rollout-${start} was reverted by entry`);
  expect(await printed('log --vcluster lab -n 2')).toMatch(
    /~1 +starts rollout-\d+.*\n.*rollout-\d+ reverted/u,
  );
  for (const word of ['reverted', 'undone'])
    expect(await printed(`log --vcluster lab --inherited --grep ${word}`)).toMatch(/rollout-\d+ reverted/u);
});

test('status names a running rollout, and a plan says what it replaces', async () => {
  await printed('node assign m[1-2] other --create');
  await printed('set kernel vm.k 0 --node m2');
  const id = await sequenceOf('set kernel vm.k 1 --vcluster other --rollout 1');
  expect(await printed('status')).toContain(`rollout-${id}: running`);
  expect(await printed('promote m2 --plan')).toContain(
    `replaces kernel vm.k (vcluster other) of rollout-${id}`,
  );
  // A removal needs an entry for each virtual cluster, and only the second one is refused.
  await printed('node assign a1 first --create');
  await printed('emergency start --node m1 -m repair');
  const { code, stderr } = await runHere(['node', 'remove', 'a1,m1'], { env: journal.env });
  expect(stderr).toMatch(/in an emergency.*has already appended entry \d+/u);
  expect(code).toBe(1);
  await printed('emergency end --node m1');
  await printed('rollout abort');
  expect(await printed('node assign m1 lab --plan')).toContain('a second person would have to approve it');
});

test('file get prints a file as it was, and a template with the nodes of that time', async () => {
  expect(await printed('file get /etc/slurm.conf --vcluster lab --as-of 0')).toContain('SlurmdTimeout=300');
  const template = '{% for n in nodes %}{{ n.name }};{% endfor %}';
  const { sequence } = JSON.parse(
    await printed('set files /etc/peers --template --vcluster other --json --content', template),
  ) as { sequence: number };
  await printed('node assign m3 other --create');
  expect(await printed('file get /etc/peers --node m1')).toContain('m3;');
  expect(await printed(`file get /etc/peers --node m1 --as-of ${String(sequence)}`)).toMatch(/^m1;m2;$/mu);
});

test('groups and a reset have plans, and can follow a policy that requires rollouts', async () => {
  expect(await printed('group set rack m1 --plan')).toContain('group rack gains m1');
  await printed('group set fast m2');
  await printed('set kernel vm.g 1 --group fast');
  await printed('policy set other --set required_rollout=1');
  const { stderr } = await runHere('group set fast m[1-2] --plan'.split(' '), { env: journal.env });
  expect(stderr).toContain('requires a rollout');
  // A template can read the groups, so the plan and the command both need the rollout.
  for (const line of ['group set rack m1 --plan', 'group set rack m1'])
    expect((await runHere(line.split(' '), { env: journal.env })).stderr).toContain('requires a rollout');
  expect(await printed('group set fast m[1-2] --rollout 1 --plan')).toContain(
    'node m1:\nkernel (1)\n  + vm.g = 1',
  );
  for (const line of ['group set fast m[1-2]', 'node reset m2']) {
    expect(await printed(`${line} --rollout 1`)).toContain('started rollout-');
    await printed('rollout abort');
  }
});
