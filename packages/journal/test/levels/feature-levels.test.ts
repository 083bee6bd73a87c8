import { hash } from 'node:crypto';
import {
  JournalState,
  parseStateDelta,
  RULES_NEWEST,
  type JournalCommand,
} from '@pact-journal/journal-state';
import {
  aCommit,
  aPolicy,
  anEnvelope,
  anIdentity,
  nodes,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { commandAtLevel } from '../../src/levels/command-at-level.ts';
import { FeatureLevels, type MemberLevel } from '../../src/levels/feature-levels.ts';
import { checkContents } from '../../src/writes/content-check.ts';

const self = { id: 1, version: '0.2.0', holds: false };
const member = (over: Partial<MemberLevel>): MemberLevel => ({
  ...{ id: 2, version: '0.1.0', level: RULES_NEWEST, holds: false, isConnected: true },
  ...over,
});
const levelsAt = (applied: number, hasGroupId = false): FeatureLevels =>
  new FeatureLevels({ self, applied: () => applied, hasGroupId: () => hasGroupId });

describe('the level', () => {
  test.each([
    ['an equal member', {}, RULES_NEWEST],
    ['a later version', { level: RULES_NEWEST + 1 }, RULES_NEWEST],
    ['the second release', { level: 3 }, 3],
    ['the first release', { level: 0 }, 0],
    ['a member that holds it', { holds: true }, 0],
    ['a member that is away', { isConnected: false }, 0],
  ])('with %s', (_what, other, expected) => {
    const levels = levelsAt(0);
    levels.raise([levels.self, member(other)]);
    expect(levels.current).toBe(expected);
  });

  test('never decreases, and is at least 3 in a cluster with a group id', () => {
    const levels = levelsAt(RULES_NEWEST);
    levels.raise([levels.self, member({ level: 0 })]);
    expect([levels.current, levelsAt(0, true).current]).toEqual([RULES_NEWEST, 3]);
  });

  test('decides which peers are refused', () => {
    const first = { softwareVersion: '0.1.0', level: undefined, holds: false };
    const second = { ...first, level: 3 };
    expect(levelsAt(0).refusal(2, first, () => false)).toBeUndefined();
    expect(levelsAt(3).refusal(2, second, () => true)).toBeUndefined();
    expect(levelsAt(0).refusal(2, { ...first, level: 0 }, () => true)).toContain('without data');
    expect(levelsAt(4).refusal(2, second, () => false)).toBe(
      'member 2 runs version 0.1.0 with feature level 3, but member 1 runs version 0.2.0 at feature level 4: upgrade member 2',
    );
  });
});

test('a large file needs level 6', () => {
  const store = { type: 'StoreContent', author: anIdentity(), data: 'AAAA'.repeat(400_000) } as const;
  const at = (level: number): unknown =>
    commandAtLevel(anEnvelope(store), level, new JournalState(), () => []);
  expect(() => at(5)).toThrow(
    'needs feature level 6 to store a file of more than 1048576 bytes, but has level 5',
  );
  expect(at(6)).toMatchObject({ rules: 6 });
});

test('rollouts need level 6, and so does a policy that requires them', () => {
  const rollout = { healthy_seconds: 1, silent_seconds: 9, timeout_seconds: 9, waves: '1' };
  const policy = aPolicy('ml', { required_rollout: '1' });
  for (const command of [
    { type: 'AppendEntry', entry: aCommit('Global'), rollout },
    { type: 'SetPolicy', author: anIdentity(), policy, vcluster_id: 'ml' },
  ] as const)
    for (const level of [0, 5])
      expect(() => commandAtLevel(anEnvelope(command), level, new JournalState(), () => [])).toThrow(
        /needs feature level 6 to (roll out a change|require rollouts)/u,
      );
});

test.each<JournalCommand>([
  { type: 'AppendEntry', entry: aCommit('Global', { files: { '/etc/pact/users/a': 'sha256:1' } }) },
  {
    type: 'AppendEntry',
    entry: aCommit('Global', { files: { '/a': { value: 'sha256:1', spec: { run: ['a'] } } } }),
  },
  {
    type: 'SetPolicy',
    author: anIdentity(),
    policy: aPolicy('ml', { manage_packages: true }),
    vcluster_id: 'ml',
  },
])('accounts, commands and managed packages need level 10 (%#)', (command) => {
  expect(() => commandAtLevel(anEnvelope(command), 9, new JournalState(), () => [])).toThrow(
    'needs feature level 10',
  );
});

describe('a command at level 0', () => {
  const ml = vcluster('ml');
  const members = [member({ level: 0 }), member({ id: 3, level: undefined }), member({ id: 4, holds: true })];
  const append = (...args: Parameters<typeof aCommit>) =>
    ({ type: 'AppendEntry', entry: aCommit(...args) }) as const;

  function written(command: JournalCommand): unknown {
    const journal = new JournalState();
    journal.apply({
      ...anEnvelope(append(ml, { services: { sshd: { key: 'sshd', value: 'enabled' } } })),
      rules: 0,
    });
    return commandAtLevel({ ...anEnvelope(command), caller: 'ada' }, 0, journal, () => members);
  }

  test('has no field that the first release refuses', () => {
    const move = { type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml' } as const;
    expect(written({ ...move, author: anIdentity(), message: 'why' })).toEqual({
      ...anEnvelope(move),
      rules: 0,
    });
  });

  test('gets its stored spelling and its condition from the leader', () => {
    const change = (previous: string): JournalCommand => ({
      ...append(ml, { services: { 'sshd.service': { value: 'masked', previous } } }),
      check_previous: true,
    });
    expect(written(change('enabled'))).toMatchObject({
      command: append(ml, { services: { sshd: { key: 'sshd', value: 'masked', previous: 'enabled' } } }),
    });
    expect(() => written(change('disabled'))).toThrow('"sshd" is "enabled"');
  });

  test.each([
    ['change several nodes at once', append(nodes('n1', 'n2'))],
    ['unset a value', append(ml, { services: { sshd: { action: 'Unset' } } })],
    ['unset a value', { ...append(ml, { services: { munge: 'enabled' } }), replace: true }],
    ['set a value only if it is missing', append(ml, { kernel: { a: { value: '1', if_missing: true } } })],
    ['store the contents of files', { type: 'StoreContent', author: anIdentity(), data: '' }],
  ] as const)('is refused with the members to upgrade if it would %s', (feature, command) => {
    expect(() => written(command)).toThrow(
      `the cluster needs feature level 3 to ${feature}, but has level 0: upgrade member 2 (version 0.1.0), ` +
        'start member 3 with this version, turn off cluster.hold_feature_level on member 4',
    );
  });
});

test('a policy that turns vital signs off needs level 11', () => {
  const policy = aPolicy('ml', { ignored_signs: ['sudo'] });
  const envelope = anEnvelope({
    type: 'SetPolicy',
    author: anIdentity(),
    policy,
    vcluster_id: policy.vcluster_id,
  });
  expect(() => commandAtLevel(envelope, 10, new JournalState(), () => [])).toThrow('needs feature level 11');
});

test('the policy rollout, its limits, drain and together need level 14', () => {
  const policies = [{ rollout: '1' }, { max_down: '1' }, { max_failed: '0' }, { healthy_seconds: 0 }].map(
    (fields) =>
      ({
        type: 'SetPolicy',
        author: anIdentity(),
        policy: aPolicy('ml', fields),
        vcluster_id: 'ml',
      }) as const,
  );
  const commits = ['drain', 'together'].map((field) => {
    const state_delta = parseStateDelta({
      files: [{ action: 'Add', key: '/a', spec: { type: 'directory', [field]: true } }],
    });
    return { type: 'AppendEntry', entry: { ...aCommit(vcluster('ml')), state_delta } } as const;
  });
  for (const command of [...policies, ...commits])
    expect(() => commandAtLevel(anEnvelope(command), 13, new JournalState(), () => [])).toThrow(
      'needs feature level 14',
    );
});

test('an initial content, a password and an exclusive group need level 12', async () => {
  const journal = new JournalState();
  const commit = (key: string, text: string, spec?: object) => {
    const value = `sha256:${hash('sha256', text)}`;
    const data = Buffer.from(text).toString('base64');
    journal.apply({ ...anEnvelope({ type: 'StoreContent', author: anIdentity(), data }), rules: 11 });
    const state_delta = parseStateDelta({ files: [{ action: 'Add', key, value, spec }] });
    return { type: 'AppendEntry', entry: { ...aCommit(vcluster('ml')), state_delta } } as const;
  };
  const initial = anEnvelope(commit('/etc/state', 'a', { initial: true }));
  expect(() => commandAtLevel(initial, 11, journal, () => [])).toThrow('needs feature level 12');
  for (const command of [
    commit('/etc/pact/users/root', '{"password_variable": "root"}'),
    commit('/etc/pact/groups/sudo', '{"exclusive": true}'),
  ]) {
    const check = async (level: number) => checkContents(() => journal, command, level);
    await expect(check(11)).rejects.toThrow('need feature level 12');
    await expect(check(12)).resolves.toBeUndefined();
  }
});

test('the leader refuses a converted template below level 14, and ignored words except in a rollback', async () => {
  const journal = new JournalState();
  const check = async (text: string, level: number, entry_type: 'Commit' | 'Rollback' = 'Commit') => {
    const data = Buffer.from(text).toString('base64');
    journal.apply({ ...anEnvelope({ type: 'StoreContent', author: anIdentity(), data }), rules: 13 });
    const file = { action: 'Add', key: '/f', value: `sha256:${hash('sha256', text)}` };
    const state_delta = parseStateDelta({ files: [{ ...file, spec: { template: true, syntax: 'liquid' } }] });
    return checkContents(
      () => journal,
      { type: 'AppendEntry', entry: { ...aCommit(vcluster('ml')), entry_type, state_delta } },
      level,
    );
  };
  await expect(check('{% ansible %}', 13)).rejects.toThrow('needs feature level 14');
  await expect(check('{% ansible %}', 14)).resolves.toBeUndefined();
  const loop = '{% for n in nodes | reverse %}{% endfor %}';
  await expect(check(loop, 13)).rejects.toThrow('would ignore "| reverse"');
  await expect(check(loop, 13, 'Rollback')).resolves.toBeUndefined();
});
