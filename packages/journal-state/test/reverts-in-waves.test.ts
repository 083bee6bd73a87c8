/** "TTLs and rollbacks in waves" in docs/guides/configuration.md, and the fields `drain` and `together` in docs/guides/files.md. */
import { describe, expect, it } from 'vitest';
import { parseChange } from '../src/parse/change.ts';
import { asksFor, disruptionBy } from '../src/policy/disruptions.ts';
import { aCommit, anIdentity, JournalFixture, vcluster } from '../src/testing/index.ts';

const CAREFUL = { drain: true, together: true };

it.each([
  ['a new file with both fields', true, { action: 'Add', value: 'x', spec: CAREFUL }],
  ['the removal of such a file', true, { action: 'Remove', value: null, previous_spec: CAREFUL }],
  [
    'a revert to a version without them',
    true,
    { action: 'Modify', value: 'x', previous_spec: CAREFUL, spec: {} },
  ],
  ['a file that never had them', false, { action: 'Modify', value: 'x', previous_spec: {}, spec: {} }],
] as const)('nodes drain and change together for %s: %s', (_, expected, item) => {
  expect(disruptionBy('files', item, false) !== undefined).toBe(expected);
  expect(asksFor('together', item)).toBe(expected);
});

describe('a rollback in waves to a temporary value', () => {
  function rollBackAfter(seconds: number) {
    const [site, scope] = [new JournalFixture({ rules: 'newest' }), vcluster('hpc')];
    site.assign('n1', 'hpc');
    const temporary = aCommit(scope, { kernel: { 'vm.swappiness': '1' } });
    const restores = site.append({ ...temporary, ttl_seconds: 900 });
    site.append(aCommit(scope, { kernel: { 'vm.swappiness': '60' } }));
    site.advance(seconds);
    site.expire();
    const { result } = site.try({
      type: 'CommitChange',
      author: anIdentity(),
      change: parseChange({ restores, values: [{ scope, state_delta: temporary.state_delta }] }),
      rollout: { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1' },
    });
    return { result, rollouts: site.journal.rollouts.active.length };
  }

  it('starts before the TTL ends', () => {
    expect(rollBackAfter(60)).toMatchObject({ result: { type: 'EntryAppended' }, rollouts: 1 });
  });

  it('is refused after the TTL has ended, because the value would become permanent', () => {
    const outcome = rollBackAfter(900);
    expect(outcome).toMatchObject({ result: { code: 'previousChanged' }, rollouts: 0 });
    expect(outcome.result).toHaveProperty(
      'reason',
      expect.stringContaining('vm.swappiness had a TTL that has ended'),
    );
  });
});
