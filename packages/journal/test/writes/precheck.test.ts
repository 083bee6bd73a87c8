/** Tests that invalid commands are refused before they are proposed, so that they are not in the log. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { status } from '@grpc/grpc-js';
import {
  encodeCommand,
  entrySeq,
  ENTRY_SIZE_BYTES_MAX,
  GROUPS_MAX,
  HISTORY_SIZE_BYTES_MAX,
  NODE_HISTORY_SIZE_BYTES_MAX,
  NODES_MAX,
  PENDING_APPROVALS_MAX,
  REQUEST_IDS_MAX,
  REQUEST_IDS_TOTAL_MAX,
  SCOPE_ITEMS_MAX,
  SCOPE_KEYS_MAX,
  VCLUSTERS_MAX,
  type CommandResult,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { SIZE_LIMITS, USED_CONTENTS_SIZE_BYTES_MAX } from '@pact-journal/journal-state/internal/commands';
import {
  aCommit,
  aDelta,
  aPolicy,
  anEntry,
  anIdentity,
  at,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { toLogIndex, toTerm } from '@pact-journal/raft-core';
import { expect, test } from 'vitest';
import { JournalMachine } from '../../src/machine/journal-machine.ts';
import { precheckOf } from '../../src/writes/precheck.ts';
import { JournalWriter } from '../../src/writes/writer.ts';

/** Returns a writer that applies proposals at once, and the proposals. */
function harness({ leads = true } = {}): {
  readonly machine: JournalMachine;
  readonly writer: JournalWriter;
  readonly log: Uint8Array[];
} {
  const machine = new JournalMachine();
  const log: Uint8Array[] = [];
  const propose = (data: Uint8Array): Promise<{ index: number; term: number; result: CommandResult }> => {
    log.push(data);
    const [index, term] = [toLogIndex(log.length), toTerm(1)];
    const [result] = machine.apply([{ index, term, type: 'normal', data }]);
    if (result === undefined) throw new Error('no result');
    return Promise.resolve({ index, term, result });
  };
  const writer = new JournalWriter({ propose }, encodeCommand, () => at(0), {}, [
    precheckOf(machine, () => leads),
  ]);
  return { machine, writer, log };
}

const append = (entry: ReturnType<typeof anEntry>): JournalCommand => ({ type: 'AppendEntry', entry });
const large = (count: number): ReturnType<typeof anEntry>['state_delta'] =>
  aDelta({
    files: Object.fromEntries(
      Array.from({ length: count }, (_, file) => [`/${String(file)}`, 'x'.repeat(1_000_000)]),
    ),
  });
const program = anIdentity({ principal_type: 'Service' });

test.each<[string, JournalCommand, string]>([
  ['too large', append(anEntry({ state_delta: large(4) })), 'tooLarge'],
  ['too short a ttl', append({ ...anEntry(), ttl_seconds: 5 }), 'ttlOutOfRange'],
  ['no author', append({ ...anEntry(), author: anIdentity({ principal: '' }) }), 'anonymousAuthor'],
  [
    'an emergency of a program',
    append(anEntry({ entry_type: 'EmergencyStart', author: program })),
    'principalNotAllowed',
  ],
  ['a bad name', { type: 'UpdateNodeState', node_id: 'a\nb', state: 'Drifted' }, 'malformed'],
])('%s is refused without a proposal, also by followers', async (_what, command, code) => {
  for (const leads of [true, false]) {
    const { writer, log } = harness({ leads });
    const refused = await writer.submit(command, 'r').catch((error: unknown) => error);
    expect(refused).toMatchObject({
      code: status.FAILED_PRECONDITION,
      trailers: { 'x-pact-validation-code': code },
    });
    expect(log).toHaveLength(0);
  }
});

test('a follower leaves it to the leader whether an author knows a secret', async () => {
  const first = anIdentity({ principal: 'ada', role: 'pact-ops-ml' });
  const second = { ...first, principal: 'bob' };
  const hash = `sha256:${createHash('sha256').update('key').digest('hex')}`;
  const commit = append(anEntry({ author: second, state_delta: aDelta({ files: { '/etc/key': hash } }) }));
  for (const leads of [true, false]) {
    const { writer, log } = harness({ leads });
    await writer.submit({ type: 'StoreContent', author: first, data: btoa('key'), secret: true }, undefined);
    await expect(writer.submit(commit, undefined)).rejects.toThrow('the content of /etc/key is secret');
    expect(log).toHaveLength(leads ? 1 : 2);
  }
});

test('refusals that depend on the state happen when the command is applied', async () => {
  const { writer, log } = harness();
  await expect(writer.submit(append(anEntry({ entry_type: 'EmergencyEnd' })), undefined)).rejects.toThrow(
    /no emergency/u,
  );
  expect(log).toHaveLength(1);
});

test('a command that exceeds a quota is not proposed, but a repeated request still gets its first result', async () => {
  const { writer, log } = harness();
  const policy = aPolicy('ml', { two_person_approval: true });
  await writer.submit({ type: 'SetPolicy', vcluster_id: 'ml', policy, author: anIdentity() }, undefined);
  const commit = append(aCommit(vcluster('ml')));
  for (let sent = 0; sent < PENDING_APPROVALS_MAX; sent += 1) await writer.submit(commit, `r${String(sent)}`);
  await expect(writer.submit(commit, 'more')).rejects.toThrow(/1000 changes of ada@example.org wait/u);
  const others: readonly JournalCommand[] = [
    { type: 'SetPolicy', vcluster_id: 'ml', policy, author: anIdentity() },
    { type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml', author: anIdentity() },
  ];
  for (const other of others)
    await expect(writer.submit(other, undefined)).rejects.toThrow(/1000 changes of ada@example.org wait/u);
  expect(log).toHaveLength(1 + PENDING_APPROVALS_MAX);
  expect(await writer.submit(commit, 'r0')).toMatchObject({ sequence: 1, pendingApproval: true });
});

test('refused and repeated changes of a compute node are limited per day', async () => {
  const { machine, writer, log } = harness();
  const author = anIdentity({ principal: 'node:n1', principal_type: 'Agent', role: 'pact-agent' });
  const refused = append(anEntry({ author, parent: entrySeq(1_000), state_delta: large(3) }));
  const small = append(anEntry({ author }));
  await writer.submit(small, 'first');
  const reason = async (): Promise<string> => writer.submit(refused, undefined).then(String, String);
  await expect
    .poll(reason, { interval: 0 })
    .toContain('as many refused and repeated changes today as it may');
  expect(log.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(
    NODE_HISTORY_SIZE_BYTES_MAX + 2 ** 22,
  );
  const proposed = log.length;
  await expect(writer.submit(small, 'first')).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  expect(log).toHaveLength(proposed);
  expect(machine.unrecorded.crowded(at(0))).toMatchObject([{ of: 'node:n1' }]);
  expect(machine.unrecorded.crowded(at(86_400))).toEqual([]);
  const other = append(anEntry({ author: { ...author, principal: 'node:n2' } }));
  expect(await writer.submit(other, undefined)).toMatchObject({ sequence: 1 });
});

test('the page of limits contains the current quotas', async () => {
  const text = await readFile(new URL('../../../../docs/reference/limits.md', import.meta.url), 'utf8');
  const table = text.slice(text.indexOf('\n## Quotas\n'));
  const limits = [...table.matchAll(/^\| [^|`]+ \| +([\d.,]+(?: MiB)?) +\|/gmu)].map(([, limit]) => limit);
  const count = (value: number): string => value.toLocaleString('en-US');
  const size = (bytes: number): string => `${count(bytes / 2 ** 20)} MiB`;
  expect(limits).toEqual([
    count(SCOPE_ITEMS_MAX),
    count(SCOPE_KEYS_MAX),
    count(NODES_MAX),
    count(VCLUSTERS_MAX),
    count(GROUPS_MAX),
    count(PENDING_APPROVALS_MAX),
    size(ENTRY_SIZE_BYTES_MAX),
    size(SIZE_LIMITS.changeBytes),
    count(SIZE_LIMITS.listedNodes),
    count(SIZE_LIMITS.listedItems),
    size(SIZE_LIMITS.contentBytes),
    size(USED_CONTENTS_SIZE_BYTES_MAX),
    size(NODE_HISTORY_SIZE_BYTES_MAX),
    size(HISTORY_SIZE_BYTES_MAX),
    count(REQUEST_IDS_MAX),
    count(REQUEST_IDS_TOTAL_MAX),
  ]);
});
