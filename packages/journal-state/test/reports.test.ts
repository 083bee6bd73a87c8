import { describe, expect, it } from 'vitest';
import { toDifferences } from '@pact-journal/journal-state';
import type { DeltaKind, EntryScope, JournalCommand, NodeSummary } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anEntry,
  anEnvelope,
  JournalFixture,
  node,
  restoreFrom,
  seq,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { refusal } from './support.ts';

type Found = readonly (readonly [DeltaKind, string])[];

const MOTD: Found = [['files', '/etc/motd']];

/** An entry with it has 3 MB. */
const LARGE = aDelta({
  kernel: { a: 'x'.repeat(1_000_000), b: 'x'.repeat(1_000_000), c: 'x'.repeat(1_000_000) },
});

const report = (names: readonly string[], found: Found, booted: number | null = null): JournalCommand => ({
  type: 'ReportNodes',
  nodes: names.map((node_id) => ({ node_id, booted_version: booted === null ? null : seq(booted) })),
  differences: toDifferences(found),
});

function aCluster(): JournalFixture {
  const fixture = new JournalFixture();
  fixture.append(aCommit(vcluster('ml'), { kernel: { a: '1' } }));
  for (const name of ['n1', 'n2', 'n3']) fixture.assign(name, 'ml');
  return fixture;
}

function nodeOf({ journal }: JournalFixture, name: string): NodeSummary | undefined {
  return [...journal.nodes()].find(({ node_id }) => node_id === name);
}

describe('reports of nodes', () => {
  it('make several nodes drift with one entry, which shows what differs', () => {
    const fixture = aCluster();
    const since = fixture.time;
    const { result } = fixture.try(report(['n1', 'n2'], [['kernel', 'a'], ...MOTD], 0));
    expect(result).toEqual({ type: 'EntryAppended', sequence: 1 });
    expect(fixture.journal.entry(seq(1))).toMatchObject({
      entry_type: 'DriftDetected',
      scope: { Nodes: ['n1', 'n2'] },
      state_delta: { files: [{ key: '/etc/motd', value: null }], kernel: [{ key: 'a', value: null }] },
    });
    const drift = { since, sequence: 1, count: 2, full: false, first: ['files /etc/motd', 'kernel a'] };
    for (const name of ['n1', 'n2'])
      expect(nodeOf(fixture, name)).toMatchObject({ config_state: 'Drifted', booted_version: 0, drift });
    expect(nodeOf(fixture, 'n3')).toMatchObject({ config_state: 'ObserveOnly' });
  });

  it.each([
    [8, 'Committed'],
    [9, 'Drifted'],
  ])('and a later commit under version %i of the rules leave the node %s', (rules, state) => {
    const fixture = aCluster();
    fixture.try(report(['n1'], MOTD));
    const entry = aCommit(node('n1'), { kernel: { b: '1' } });
    fixture.journal.apply({ ...anEnvelope({ type: 'AppendEntry', entry }, fixture.time), rules });
    expect(fixture.journal.entryCount).toBe(3);
    expect(fixture.journal.nodeState('n1')).toBe(state);
  });

  it('are full if the node can have more differences than a report', () => {
    const fixture = aCluster();
    const many = (count: number, length: number): Found =>
      Array.from({ length: count }, (_, at) => ['files', `/etc/${String(at).padStart(length, 'x')}`]);
    for (const [found, full] of [
      [many(99, 10), false],
      [many(100, 10), true],
      [many(5, 3_000), true],
    ] as const) {
      fixture.try(report(['n1'], found));
      expect(nodeOf(fixture, 'n1')?.drift).toMatchObject({ count: found.length, full });
    }
  });

  it('add no entry if the journal knows all of it', () => {
    const fixture = aCluster();
    fixture.try(report(['n1', 'n2'], MOTD));
    expect(fixture.try(report(['n2'], MOTD)).result).toEqual({ type: 'Ok' });
    const again = { node_id: 'n2', booted_version: null, differences: toDifferences(MOTD) };
    expect(fixture.journal.reports.isNews(again)).toBe(false);
    expect(fixture.journal.reports.isNews({ ...again, node_id: 'unknown' })).toBe(false);
    expect(fixture.journal.reports.isNews({ ...again, differences: null })).toBe(true);
    expect(fixture.journal.reports.isNews({ ...again, booted_version: seq(0) })).toBe(true);
  });

  it('keep the time of the first drift until nothing differs', () => {
    const fixture = aCluster();
    const since = fixture.time;
    fixture.try(report(['n1'], MOTD));
    fixture.try(report(['n1'], [['kernel', 'a']]));
    expect(nodeOf(fixture, 'n1')?.drift).toMatchObject({ since, first: ['kernel a'] });
    fixture.try(report(['n1'], []));
    expect(nodeOf(fixture, 'n1')).toEqual({
      node_id: 'n1',
      vcluster_id: 'ml',
      config_state: 'Committed',
      deviations: 0,
    });
    const later = fixture.time;
    fixture.try(report(['n1'], MOTD));
    expect(nodeOf(fixture, 'n1')?.drift).toMatchObject({ since: later });
  });

  it('show whether the configuration has changed since the boot', () => {
    const fixture = aCluster();
    fixture.try(report(['n1', 'n2'], [], 0));
    expect(nodeOf(fixture, 'n1')).not.toHaveProperty('outdated');
    fixture.append(aCommit(node('n1'), { kernel: { a: '2' } }));
    expect([nodeOf(fixture, 'n1')?.outdated, nodeOf(fixture, 'n2')?.outdated]).toEqual([true, undefined]);
    expect(fixture.journal.reports.configVersion('n1')).toBe(1);
    fixture.append(aCommit('Global', { kernel: { b: '2' } }));
    expect(nodeOf(fixture, 'n2')?.outdated).toBe(true);
  });

  it('cannot name a version that does not exist', () => {
    const fixture = aCluster();
    fixture.try(report(['n1', 'n2'], [], 7));
    expect(nodeOf(fixture, 'n1')).toMatchObject({ config_state: 'Committed' });
    expect(nodeOf(fixture, 'n1')).not.toHaveProperty('booted_version');
  });

  it('survive a restart', () => {
    const fixture = aCluster();
    fixture.try(report(['n1', 'n2'], MOTD, 0));
    fixture.try(report(['n3'], [], 0));
    const restored = restoreFrom(fixture.journal.snapshot());
    expect([...restored.nodes()]).toEqual([...fixture.journal.nodes()]);
    expect(restored.digest()).toBe(fixture.journal.digest());
  });

  it('use the quota of each node, and a node without quota can only report that it is repaired', () => {
    const fixture = aCluster();
    const author = { principal: 'node:n1', principal_type: 'Agent', role: 'pact-agent' } as const;
    const large = anEntry({ author, entry_type: 'ExecLog', scope: node('n1'), state_delta: LARGE });
    for (let at = 0; at < 22; at += 1) fixture.append(large);
    const keys = (first: string): Found =>
      Array.from({ length: 4 }, (_, at) => ['files', `/${first.repeat(4_000)}${String(at)}`] as const);
    let reports = 0;
    const newest = (): EntryScope | undefined =>
      fixture.journal.entry(seq(fixture.journal.entryCount - 1))?.scope;
    do {
      reports += 1;
      fixture.try(report(['n1', 'n2'], keys(reports % 2 === 0 ? 'a' : 'b')));
    } while (reports < 1_000 && JSON.stringify(newest()).includes('n1'));
    // The node had about 1 MiB left. Each entry has 16 KiB, and each of the two nodes uses half of it.
    expect(reports).toBeGreaterThan(120);
    expect(reports).toBeLessThan(145);
    const full = { node_id: 'n1', booted_version: null, differences: toDifferences(MOTD) };
    for (const journal of [fixture.journal, restoreFrom(fixture.journal.snapshot())])
      expect(() => journal.reports.isNews(full)).toThrow('author: node:n1 has added as much');
    fixture.try(report(['n1', 'n3'], MOTD));
    expect(newest()).toEqual({ Node: 'n3' });
    fixture.try(report(['n1'], []));
    expect(nodeOf(fixture, 'n1')?.config_state).toBe('Committed');
  });

  it('are refused with values, and with too many keys', () => {
    const fixture = aCluster();
    const withValue = aCommit('Global', { kernel: { a: 'secret' } }).state_delta;
    expect(refusal(fixture, { ...report(['n1'], []), differences: withValue } as JournalCommand)).toBe(
      'malformed',
    );
    const many = Array.from({ length: 101 }, (_, at) => ['kernel', String(at)] as const);
    expect(refusal(fixture, report(['n1'], many))).toBe('tooLarge');
    expect(refusal(fixture, report(['n1'], [['files', 'a'.repeat(4_096)], ...MOTD]))).toBe('accepted');
    expect(refusal(fixture, report(['n2', 'n1'], []))).toBe('malformed');
    expect(refusal(fixture, report([], []))).toBe('malformed');
  });
});
