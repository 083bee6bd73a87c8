import { expect, test } from 'vitest';
import { timelineOf } from '../src/query/timeline.ts';
import { aCommit, anIdentity, anOperation, JournalFixture, node } from '../src/testing/index.ts';
import { msToTimestamp, timestampToMs } from '../src/timestamp.ts';
import type { AdminOperation, ConfigEntry } from '../src/types.ts';

const fixture = new JournalFixture();
fixture.append({
  ...aCommit(node('n1'), { files: { '/etc/pact/users/ada': { action: 'Modify', value: null } } }),
  entry_type: 'DriftDetected',
});
const reports: readonly ConfigEntry[] = [...fixture.journal.entries({})];

function record(type: string, detail: string, afterS = 0): AdminOperation {
  const time = msToTimestamp((timestampToMs(reports[0]?.timestamp ?? '') ?? 0) + afterS * 1_000);
  const author = { ...anIdentity(), role: `node-${type}`, reported_by: 'n1' };
  const operation = anOperation(`${type}-${String(afterS)}`, { author, detail, scope: node('n1') });
  return { ...operation, audit_sequence: afterS, occurred_at: time, timestamp: time } as AdminOperation;
}

const textsOf = (entries: readonly ConfigEntry[], ...records: AdminOperation[]) =>
  timelineOf(entries, records).map(({ text }) => text);

test('a manual change has one row, from its record if there is one', () => {
  const drift = (key: string) => record('drift', `files ${key} (changed on the node)`, 1);
  expect(textsOf(reports)).toEqual(['users ada']);
  expect(textsOf(reports, drift('/etc/pact/users/ada'))).toEqual(['users ada (changed on the node)']);
  expect(textsOf(reports, drift('/etc/motd'))).toEqual([
    'users ada',
    'files /etc/motd (changed on the node)',
  ]);
});

test('a command that calls sudo has one row, and a later call of sudo has its own', () => {
  const records = [record('command', 'sudo touch "/a b"'), record('sudo', "sudo touch '/a b'", 1)];
  expect(textsOf([], ...records)).toEqual(['sudo touch "/a b"']);
  expect(textsOf([], ...records, record('sudo', "sudo touch '/a b'", 2))).toHaveLength(2);
});
