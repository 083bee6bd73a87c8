/** The leader records which enrolled nodes are connected. */
import { timestampToMs, type HardwareIdentity } from '@pact-journal/journal-state';
import { JournalFixture, anIdentity, at } from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { INACTIVE_AFTER_MS, Presence } from '../../src/enrollment/presence.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';
import { log } from '../support.ts';

const MINUTE_MS = 60_000;

/** Returns a journal with the enrolled node n1, and a leader whose clock the test moves. */
function watched() {
  const fixture = new JournalFixture();
  const hardware: HardwareIdentity = { mac_address: 'aa:01', bmc_serial: '' };
  const certificate = { serial: 'c1', expires_at: at(259_200), key_hash: 'k' };
  fixture.try({ type: 'RegisterNode', node_id: 'n1', hardware, author: anIdentity() });
  fixture.try({ type: 'EnrollNode', node_id: 'n1', hardware, certificate });
  fixture.try({ type: 'PublishAuthority', authority: { certificate: 'a', expires_at: at(1e6) } });
  const connected = new Map<string, number>();
  const presence = new Presence({
    registry: () => fixture.journal.registry,
    sessions: () => Promise.resolve(connected),
    submit: (command) => Promise.resolve(fixture.try(command)),
    nowMs: () => timestampToMs(fixture.time) ?? 0,
    timers: new SimulatedTimers(),
    log,
  });
  const after = async (ms: number): Promise<unknown> => {
    fixture.advance(ms / 1_000);
    await presence.check();
    return fixture.journal.registry.get('n1')?.state;
  };
  presence.start();
  return { after, connected, fixture, presence };
}

it('a node is inactive 5 minutes after its last subscription ended, and active when it returns', async () => {
  const { after, connected, fixture, presence } = watched();
  connected.set('n1', 1);
  expect(await after(60 * MINUTE_MS)).toBe('Active');
  const seen = fixture.time;
  connected.delete('n1');
  expect(await after(INACTIVE_AFTER_MS - MINUTE_MS)).toBe('Active');
  expect(await after(MINUTE_MS)).toBe('Inactive');
  expect(fixture.journal.registry.get('n1')?.last_seen).toBe(seen);
  connected.set('n1', 1);
  expect(await after(MINUTE_MS)).toBe('Active');
  presence.stop();
});

it('a node that never subscribes is inactive 5 minutes after it enrolled', async () => {
  const { after, presence } = watched();
  expect(await after(INACTIVE_AFTER_MS - MINUTE_MS)).toBe('Active');
  expect(await after(2 * MINUTE_MS)).toBe('Inactive');
  presence.stop();
});

it('a node is inactive as soon as its last request is no longer recent', async () => {
  const { after, connected, presence } = watched();
  connected.set('n1', 0);
  expect(await after(60 * MINUTE_MS)).toBe('Active');
  connected.delete('n1');
  expect(await after(10_000)).toBe('Inactive');
  presence.stop();
});

it('a new leader waits 5 minutes, because it does not know when nodes were connected', async () => {
  const { after, connected, fixture, presence } = watched();
  connected.set('n1', 1);
  await after(MINUTE_MS);
  presence.stop();
  connected.delete('n1');
  fixture.advance(3_600);
  presence.start();
  expect(await after(INACTIVE_AFTER_MS - MINUTE_MS)).toBe('Active');
  expect(await after(MINUTE_MS)).toBe('Inactive');
  presence.stop();
});
