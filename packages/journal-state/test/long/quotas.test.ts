import { describe, expect, it } from 'vitest';
import {
  JournalState,
  NODE_HISTORY_SIZE_BYTES_MAX,
  PENDING_APPROVALS_MAX,
  SCOPE_ITEMS_MAX,
  SCOPE_KEYS_MAX,
  VCLUSTERS_MAX,
  encodeCommand,
  parseStateDelta,
} from '@pact-journal/journal-state';
import type { JournalCommand, NewConfigEntry, Scope } from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import {
  JournalFixture,
  aCommit,
  aPolicy,
  anEntry,
  anEnvelope,
  anIdentity,
  anOperation,
  at,
  node,
  restoreFrom,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { append, refusal } from '../support.ts';

const agent = anIdentity({ principal: 'node:n1', principal_type: 'Agent', role: 'pact-agent' });

/** Returns an entry that declares `count` keys. */
function items(
  scope: Scope,
  kind: string,
  first: number,
  count: number,
  action: 'Add' | 'Remove' = 'Add',
): NewConfigEntry {
  const item = (_: unknown, at: number): object => ({ action, key: `k${String(first + at)}`, value: '' });
  return anEntry({ scope, state_delta: parseStateDelta({ [kind]: Array.from({ length: count }, item) }) });
}

const fixtureOf = (): JournalFixture => new JournalFixture({ sha256: nativeSha256 });

describe('declared items', () => {
  it('are limited to 100,000 per node, including the items of its virtual cluster', () => {
    const fixture = fixtureOf();
    fixture.assign('n1', 'ml');
    fixture.append(items(vcluster('ml'), 'kernel', 0, 40_000));
    fixture.append(items(node('n1'), 'files', 0, 50_000));
    expect(refusal(fixture, append(items(node('n1'), 'packages', 0, 10_001)))).toBe('quotaExceeded');
    expect(fixture.journal.check(append(items(node('n1'), 'packages', 0, 10_001)))).toMatchObject({
      reason: 'entry.state_delta: node n1 would have 100001 declared items, at most 100000 are allowed',
    });
    // Existing keys can still be changed or removed.
    expect(refusal(fixture, append(items(node('n1'), 'kernel', 0, 20_000)))).toBe('accepted');
    expect(refusal(fixture, append(items(node('n1'), 'packages', 0, 10_000)))).toBe('accepted');
    expect(refusal(fixture, append(items(node('n1'), 'packages', 10_000, 1)))).toBe('quotaExceeded');
    expect(refusal(fixture, append(items(node('n1'), 'files', 0, 1, 'Remove')))).toBe('accepted');
    expect(refusal(fixture, append(items(node('n1'), 'packages', 10_000, 1)))).toBe('accepted');
    expect(refusal(fixture, append(items(node('n2'), 'packages', 0, 10_000)))).toBe('accepted');
  });

  it('count even if they remove a key', () => {
    const fixture = fixtureOf();
    for (let first = 0; first < SCOPE_KEYS_MAX; first += 50_000)
      fixture.append(items(node('n1'), 'kernel', first, 50_000, 'Remove'));
    expect(refusal(fixture, append(items(node('n1'), 'kernel', 200_000, 1, 'Remove')))).toBe('quotaExceeded');
    expect(fixture.journal.crowdedQuotas(fixture.time)).toMatchObject([
      { of: 'node n1', used: SCOPE_KEYS_MAX, limit: SCOPE_KEYS_MAX },
    ]);
    expect(refusal(fixture, append(items(node('n1'), 'kernel', 0, 1)))).toBe('accepted');
  });

  it('are not limited by the rules of old logs', () => {
    const journal = new JournalState({ sha256: nativeSha256 });
    for (const kind of ['kernel', 'files']) {
      const command = append(items(node('n1'), kind, 0, 60_000));
      journal.applyBytes(encodeCommand({ ...anEnvelope(command), rules: 0 }));
    }
    expect(journal.nodeDelta('n1').delta.files).toHaveLength(60_000);
  });

  it('are reported when most of the quota is used', () => {
    const fixture = fixtureOf();
    fixture.append(items(node('n1'), 'kernel', 0, 40_000));
    fixture.append(items(node('n1'), 'packages', 0, 39_999));
    expect(fixture.journal.crowdedQuotas(fixture.time)).toEqual([]);
    fixture.append(items(node('n1'), 'files', 0, 1));
    const use = { of: 'node n1', what: 'declared items', used: 80_000, limit: SCOPE_ITEMS_MAX };
    expect(fixture.journal.crowdedQuotas(fixture.time)).toEqual([use]);
    expect(
      restoreFrom(fixture.journal.snapshot(), { sha256: nativeSha256 }).crowdedQuotas(fixture.time),
    ).toEqual([use]);
    fixture.append(items(node('n1'), 'files', 0, 1, 'Remove'));
    expect(fixture.journal.crowdedQuotas(fixture.time)).toEqual([]);
  });
});

describe('the history', () => {
  const report = append(
    anEntry({
      author: agent,
      scope: node('n1'),
      entry_type: 'DriftDetected',
      state_delta: parseStateDelta({
        files: [1, 2, 3].map((file) => ({
          action: 'Modify',
          key: `/${String(file)}`,
          value: 'x'.repeat(1_000_000),
        })),
      }),
    }),
  );
  const operation: JournalCommand = {
    type: 'RecordOperation',
    operation: anOperation('op', { author: agent }),
  };

  it('accepts 64 MiB per month from a compute node, and more from other callers', () => {
    const fixture = fixtureOf();
    let reports = 0;
    while (fixture.try(report).result.type === 'EntryAppended') reports += 1;
    expect(reports).toBe(Math.ceil(NODE_HISTORY_SIZE_BYTES_MAX / 3_000_500));
    expect(fixture.try(report).result).toMatchObject({
      code: 'historyQuotaExceeded',
      reason: expect.stringMatching(
        /^author: node:n1 .* 67108864 bytes; .* from 2026-12-01 \(UTC\)$/,
      ) as unknown,
    });
    const restored = restoreFrom(fixture.journal.snapshot(), { sha256: nativeSha256 });
    for (const journal of [fixture.journal, restored]) {
      expect(journal.check(operation)).toMatchObject({ code: 'historyQuotaExceeded' });
      expect(journal.check(append(aCommit(node('n1'))))).toBeUndefined();
      expect(journal.crowdedQuotas(at(60))).toMatchObject([{ of: 'node:n1', limit: 67_108_864 }]);
    }
    fixture.advance(31 * 86_400);
    expect(refusal(fixture, operation)).toBe('accepted');
    expect(fixture.journal.crowdedQuotas(fixture.time)).toEqual([]);
  });
});

describe('other quotas', () => {
  it('allow 10,000 virtual clusters', () => {
    const fixture = fixtureOf();
    for (let at = 0; at < VCLUSTERS_MAX; at += 1) fixture.assign('n1', `v${String(at)}`);
    const assign = (vcluster_id: string): JournalCommand => ({
      type: 'AssignNode',
      node_id: 'n1',
      vcluster_id,
    });
    const policy = aPolicy('new');
    const setPolicy: JournalCommand = { type: 'SetPolicy', vcluster_id: 'new', policy, author: anIdentity() };
    for (const command of [assign('new'), append(aCommit(vcluster('new'))), setPolicy])
      expect(refusal(fixture, command)).toBe('quotaExceeded');
    expect(refusal(fixture, assign('v0'))).toBe('accepted');
  });

  it('allow 1,000 pending approvals per person', () => {
    const fixture = fixtureOf();
    fixture.setPolicy(aPolicy('ml', { two_person_approval: true }));
    const commit = append(aCommit(vcluster('ml')));
    for (let at = 0; at < PENDING_APPROVALS_MAX; at += 1) fixture.try(commit);
    expect(refusal(fixture, commit)).toBe('quotaExceeded');
    expect(fixture.journal.crowdedQuotas(fixture.time)).toMatchObject([
      { what: 'changes that wait for approval', used: PENDING_APPROVALS_MAX },
    ]);
    const other = anIdentity({ principal: 'bob' });
    expect(refusal(fixture, append(aCommit(vcluster('ml'), {}, { author: other })))).toBe('accepted');
  });
});
