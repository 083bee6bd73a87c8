/** What a member keeps for itself while it has no majority. */
import { X509Certificate } from 'node:crypto';
import type { NodeAuthority } from '@pact-journal/journal-state';
import type { IssuedCertificate } from '@pact-journal/journal-state/internal/names';
import { JournalFixture, anIdentity, at } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { IssuedCertificates, RECORDS_PER_NODE_MAX } from '../../src/enrollment/issued-certificates.ts';
import { OwnAuthority } from '../../src/enrollment/own-authority.ts';
import { memoryFiles } from '../../src/testing/memory-member.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';
import { log } from '../support.ts';

const DAY_MS = 86_400_000;

it('a node that reboots without end keeps a limited number of records, and its newest certificate', async () => {
  const fixture = new JournalFixture();
  const hardware = { mac_address: 'aa:01', bmc_serial: '' };
  const certificate = (number: number): IssuedCertificate['certificate'] => ({
    serial: `c${String(number)}`,
    expires_at: at(259_200 + number),
    key_hash: 'k',
  });
  fixture.try({ type: 'RegisterNode', node_id: 'n1', hardware, author: anIdentity() });
  fixture.try({ type: 'EnrollNode', node_id: 'n1', hardware, certificate: certificate(0) });
  const { registry } = fixture.journal;
  let recorded = 0;
  const issued = new IssuedCertificates({
    registry: () => registry,
    submit: (command) => {
      if (command.type === 'RecordCertificates') recorded += command.issued.length;
      return Promise.resolve(fixture.try(command));
    },
    catchUp: () => Promise.resolve(),
    askOthers: () => [],
    timers: new SimulatedTimers(),
    log,
  });
  const add = (number: number, kind: IssuedCertificate['kind']): void => {
    const known = { node_id: 'n1', registered_at: registry.get('n1')?.registered_at ?? '' };
    const replaces = certificate(number - 1).serial;
    issued.add({ ...known, issued_at: at(number), kind, replaces, certificate: certificate(number) });
  };
  for (let number = 1; number <= 100; number += 1) add(number, 'Enrollment');
  expect(() => add(101, 'Renewal')).toThrow('too many certificates');
  expect(issued.get('n1')?.certificates).toEqual([certificate(100)]);
  await issued.close();
  expect([recorded, issued.has('n1')]).toEqual([RECORDS_PER_NODE_MAX, false]);
  expect(registry.get('n1')?.certificates).toEqual([certificate(100)]);
});

it('an authority that is due for replacement stays in use until the next one is published', async () => {
  const dataFiles = memoryFiles();
  const timers = new SimulatedTimers(Date.UTC(2040, 0));
  const published: NodeAuthority[] = [];
  const cluster = { hasMajority: true, refusals: 0 };
  const start = (): OwnAuthority => {
    const authority = new OwnAuthority({
      dataFiles,
      timers,
      clusterId: 'c',
      memberId: 1,
      published: () => published,
      publish: async (next) => {
        if (cluster.hasMajority) return published.push(next);
        cluster.refusals += 1;
        throw new Error('no leader');
      },
      isNeeded: () => true,
      log,
    });
    onTestFinished(() => authority.close());
    return authority;
  };
  const { cert, expiresAtMs } = await start().get();
  expect(expiresAtMs).toBe(timers.wallMs() + 30 * DAY_MS);
  await timers.advance(25 * DAY_MS);
  cluster.hasMajority = false;
  expect((await start().get()).cert).toBe(cert);
  await vi.waitUntil(() => cluster.refusals > 0, 60_000);
  const restarted = start();
  expect((await restarted.get()).cert).toBe(cert);
  cluster.hasMajority = true;
  await vi.waitFor(async () => expect((await restarted.get()).cert).not.toBe(cert), 60_000);
  expect((await start().get()).cert).toBe(published[1]?.certificate);
});

it('an authority from a clock that was ahead is replaced, because it is not valid yet', async () => {
  const dataFiles = memoryFiles();
  const published: NodeAuthority[] = [];
  const issuerAt = (startMs: number): ReturnType<OwnAuthority['get']> =>
    new OwnAuthority({
      dataFiles,
      timers: new SimulatedTimers(startMs),
      clusterId: 'c',
      memberId: 1,
      published: () => published,
      publish: (next) => Promise.resolve(published.push(next)),
      isNeeded: () => true,
      log,
    }).get();
  const nowMs = Date.UTC(2040, 0);
  await issuerAt(nowMs + 30 * DAY_MS);
  const { cert } = await issuerAt(nowMs);
  expect(Date.parse(new X509Certificate(cert).validFrom)).toBeLessThanOrEqual(nowMs);
});
