/** Tests the alarms about disks, certificates and lag. */
import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Member, RaftNode } from '@pact-journal/raft-core';
import { describe, expect, test } from 'vitest';
import { CommitTimes } from '@pact-journal/journal/internal/member';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { DiskWatch, endingCertificates } from '../../../src/server/alarms/conditions.ts';
import { DiskUsage } from '../../../src/server/alarms/disk-usage.ts';
import { LeaderWatch } from '../../../src/server/raft/leader-watch.ts';
import { watchParticipation } from '../../../src/server/raft/member-participation.ts';
import { SilentMembers } from '../../../src/server/raft/silent-members.ts';
import { SECTIONS } from '../../../src/server/alarms/runbook.ts';
import { QuotaWatch } from '../../../src/server/alarms/quota-watch.ts';
import type { QuotaUse } from '@pact-journal/journal-state';

const GIB = 2 ** 30;
const now = Date.parse('2026-11-24T12:00:00Z');

describe('alarms from the state of the server', () => {
  test.each([
    ['plenty', 500 * GIB, 1_000 * GIB, 0],
    ['few bytes, but a large share of a small disk', GIB, 8 * GIB, 0],
    ['a small share, but many bytes', 20 * GIB, 1_000 * GIB, 0],
    ['few bytes and a small share', GIB, 100 * GIB, 1],
  ])('a disk with %s', (_what, freeBytes, totalBytes, count) => {
    expect(new DiskWatch().alarms({ dataDir: '/d', usedBytes: 1, freeBytes, totalBytes }, now)).toHaveLength(
      count,
    );
  });

  test('a nearly full disk is reported with its start time, until there is space again', () => {
    const watch = new DiskWatch();
    const disk = (freeBytes: number) => ({ dataDir: '/d', usedBytes: 1, freeBytes, totalBytes: 100 * GIB });
    const sinceMs = (freeBytes: number, nowMs: number) =>
      watch.alarms(disk(freeBytes), nowMs).map(({ since }) => since.getTime());
    expect(sinceMs(GIB, now)).toEqual([now]);
    expect(sinceMs(GIB / 2, now + 60_000)).toEqual([now]);
    expect(sinceMs(50 * GIB, now + 120_000)).toEqual([]);
    expect(sinceMs(GIB, now + 180_000)).toEqual([now + 180_000]);
  });

  test('a certificate is reported from a month before it expires', () => {
    const inDays = (days: number): ReturnType<typeof endingCertificates> =>
      endingCertificates(
        [{ purpose: 'peer', subject: 'node-1', path: '/c.pem', notAfter: new Date(now + days * 86_400_000) }],
        now,
      );
    expect(inDays(31)).toEqual([]);
    expect(inDays(12)[0]).toMatchObject({
      code: 'certificateEnds',
      message: expect.stringMatching(/peer certificate of node-1 in \/c\.pem expires in 12 days/) as string,
    });
    expect(inDays(0.1)[0]?.code).toBe('certificateEnds');
    expect(inDays(-0.1)[0]).toMatchObject({
      code: 'certificateExpired',
      message: expect.stringContaining('has expired') as string,
    });
  });
});

test('without a leader, the alarm contains the missing members and the solution', () => {
  const heard: (() => void)[] = [];
  const missing = [2, 4, 5].map((id) => ({ id, address: `10.0.0.${String(id)}:9444` }));
  let voters = { leaderId: 0, voters: [1, 2, 3, 4, 5], missing, ownAddress: '10.0.0.1:9444' };
  const on = ((_: string, listener: (event: object) => void) =>
    heard.push(() => {
      listener({ leaderId: 0 });
    })) as unknown as RaftNode<unknown>['on'];
  const watch = new LeaderWatch({ on }, () => voters);
  for (const lose of heard) lose();
  const [alarm, ...others] = watch.alarms(Date.now());
  expect(others).toEqual([]);
  expect(alarm?.code).toBe('noLeader');
  expect(alarm?.message).toMatch(/members 2, 4 and 5 do not respond, and 3 of 5 voters are needed/u);
  expect(alarm?.message).toMatch(
    /open 10\.0\.0\.2:9444 and 10\.0\.0\.4:9444 and 10\.0\.0\.5:9444 in the firewall/u,
  );
  expect(alarm?.message).toMatch(
    /"A member is cut off".*"Most members are lost" in docs\/operations\/runbooks\.md$/u,
  );
  // An election is in progress.
  voters = { ...voters, missing: missing.slice(0, 1) };
  expect(watch.alarms(Date.now())).toEqual([]);
  // The others can have a leader that cannot connect to this member.
  expect(watch.alarms(Date.now() + 60_000)[0]?.message).toMatch(/open 10\.0\.0\.1:9444 in the firewall/u);
  // No firewall is at fault if another cluster has taken over.
  expect(new LeaderWatch({ on }, () => ({ ...voters, hasGivenWay: true })).alarms(Infinity)).toEqual([]);
  voters = { ...voters, leaderId: 1 };
  expect(watch.alarms(Date.now() + 60_000)).toEqual([]);
  // A node that is not a member yet.
  voters = { ...voters, leaderId: 0, voters: [], missing: [] };
  expect(watch.alarms(Date.now() + 60_000)).toEqual([]);
});

test('a new cluster that waits names the addresses that must be open', () => {
  const alarms = new Alarms();
  const member = (id: number): Member =>
    ({ id, address: `10.0.0.${String(id)}:9444`, attributes: {} }) as Member;
  const participation = {
    ...{ waiting: 'bootstrapping', unresponsive: [1, 2] },
    ...{ bootstrapMismatch: [], recovering: [], conflicting: [], otherGroup: [] },
  };
  const node = { on: () => undefined, status: () => ({ participation, confState: { voters: [] } }) };
  const founders = [1, 2, 3].map(member);
  watchParticipation(node as never, alarms, { self: member(3), founders, joins: false });
  const message = alarms.list().find(({ code }) => code === 'waitingForMembers')?.message;
  expect(message).toMatch(/waiting for members 1 and 2\. Start them, /u);
  expect(message).toMatch(/must reach 10\.0\.0\.1:9444 and 10\.0\.0\.2:9444, .* at 10\.0\.0\.3:9444$/u);
});

test('a member raises an alarm if it has not responded for a minute, with the reason', () => {
  const watch = new SilentMembers();
  const [stopped, cutOff] = [
    { id: 2, address: '10.0.0.2:9444', error: 'UNAVAILABLE: connect ECONNREFUSED 10.0.0.2:9444' },
    { id: 3, address: '10.0.0.3:9444', error: 'no response within 3000 ms' },
  ];
  expect(watch.alarms([stopped], now)).toEqual([]);
  expect(watch.alarms([stopped, cutOff], now + 59_000)).toEqual([]);
  const [alarm] = watch.alarms([stopped, cutOff], now + 60_000);
  expect(alarm).toMatchObject({ code: 'memberSilent', since: new Date(now) });
  expect(alarm?.message).toMatch(/^no response from member 2: .*"sudo systemctl start pact-journal"\. /u);
  expect(watch.alarms([stopped, cutOff], now + 120_000)[0]?.message).toMatch(
    /; no response from member 3: 10\.0\.0\.3:9444 does not respond: .* firewall\. /u,
  );
  // It has restarted.
  expect(watch.alarms([cutOff], now + 121_000)[0]?.message).not.toContain('member 2');
  expect(watch.alarms([stopped], now + 122_000)).toEqual([]);
});

test.each(SECTIONS)('the section "%s", to which alarms refer, exists', (name) => {
  const page = readFileSync(new URL('../../../../../docs/operations/runbooks.md', import.meta.url), 'utf8');
  expect(page).toContain(`\n### ${name}\n`);
});

test('the disk usage contains the size of the directory and of its file system', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'pact-disk-'));
  await mkdir(join(directory, 'raft'));
  await writeFile(join(directory, 'raft', 'log'), Buffer.alloc(300_000, 1));
  const facts = await new DiskUsage(directory).facts();
  expect(facts?.usedBytes).toBeGreaterThanOrEqual(300_000);
  expect(facts?.usedBytes).toBeLessThan(400_000);
  expect(facts?.freeBytes).toBeLessThanOrEqual(facts?.totalBytes ?? 0);
  expect(await new DiskUsage(join(directory, 'absent')).facts()).toBeUndefined();
  await rm(directory, { recursive: true });
});

describe('lag in time', () => {
  test('is the age of the oldest committed entry that a member lacks', () => {
    const times = new CommitTimes();
    for (let at = 1; at <= 10; at += 1) times.record(at * 1_000, at * 10);
    expect(times.committedForMs(100, 10_500)).toBe(0);
    expect(times.committedForMs(99, 10_500)).toBe(500);
    expect(times.committedForMs(90, 10_500)).toBe(500);
    expect(times.committedForMs(89, 10_500)).toBe(1_500);
    expect(times.committedForMs(0, 10_500)).toBe(9_500);
    times.clear();
    expect(times.committedForMs(0, 10_500)).toBe(0);
  });

  test('is accurate to a quarter of a second, for at least an hour', () => {
    const times = new CommitTimes();
    const stepMs = 10;
    const count = 1_000_000;
    for (let at = 1; at <= count; at += 1) times.record(at * stepMs, at);
    const lagOf = (lacking: number): number => times.committedForMs(count - lacking, count * stepMs);
    expect(Math.abs(lagOf(1) - 0)).toBeLessThanOrEqual(250);
    expect(Math.abs(lagOf(1_000) - 10_000)).toBeLessThanOrEqual(250);
    expect(Math.abs(lagOf(360_000) - 3_600_000)).toBeLessThanOrEqual(250);
    expect(lagOf(count)).toBeGreaterThanOrEqual(3_600_000);
  });
});

test('the alarm lists the fullest quotas, and has the time when the first one was nearly used up', () => {
  const use = (of: string, used: number): QuotaUse => ({ of, what: 'declared items', used, limit: 100 });
  const watch = new QuotaWatch();
  expect(watch.alarms([use('node a', 80)], 1_000)).toMatchObject([{ since: new Date(1_000) }]);
  expect(
    watch.alarms(
      ['a', 'b', 'c', 'd'].map((name, more) => use(`node ${name}`, 90 + more)),
      2_000,
    ),
  ).toEqual([
    {
      code: 'quotaNearlyUsed',
      message:
        'node d has 93 of 100 declared items; node c has 92 of 100 declared items; node b has 91 of 100 declared items and 1 others: the journal refuses changes beyond a quota',
      since: new Date(1_000),
    },
  ]);
  expect(watch.alarms([], 3_000)).toEqual([]);
  expect(watch.alarms([use('node a', 80)], 4_000)).toMatchObject([{ since: new Date(4_000) }]);
});
