import { aDelta } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { markServers, type RoleKind } from '../../src/rollouts/servers.ts';

type Items = Parameters<typeof aDelta>[0];

/** Each role is named after its only service. */
function places(sizes: Record<string, number>, changes: Record<string, Items> = {}) {
  const kinds = Object.keys(sizes).map((role): RoleKind => ({
    role,
    drains: false,
    isServer: false,
    services: [
      [role, 'enabled'],
      ['slurmdbd', 'disabled'],
    ],
    effect: aDelta(changes[role]),
  }));
  markServers(kinds, new Map(Object.entries(sizes)));
  return kinds
    .map(({ isServer, isNeededFirst }) => (isNeededFirst ? 'first' : isServer ? 'last' : 'ordinary'))
    .join(' ');
}

test.each([
  [{ slurmctld: 1, 'slurmd.service': 1, sshd: 2 }, 'last ordinary last'],
  [{ slurmctld: 1, sshd: 1 }, 'last ordinary'],
  [{ 'nfs-server': 2, agent: 1 }, 'last ordinary'],
  [{ head: 2, agent: 3, other: 30 }, 'last ordinary ordinary'],
  [{ head: 1, agent: 2 }, 'last ordinary'],
  [{ agent: 2 }, 'ordinary'],
])('the roles %j go %s', (sizes, order) => {
  expect(places(sizes)).toBe(order);
});

const EXPORTS = { files: { '/etc/exports': `sha256:${'0'.repeat(64)}` } };
const CHRONY = { services: { chrony: 'enabled' } };

test.each<[string, Items, Items, string]>([
  ['a service that only it starts', CHRONY, {}, 'first'],
  ['a service that all start', CHRONY, CHRONY, 'last'],
  ['a service that it stops', { services: { chrony: 'disabled' } }, {}, 'last'],
  ['an export that the others mount', EXPORTS, { mounts: { '/data': 'ctl1:/data' } }, 'first'],
  ['an export that the others unmount', EXPORTS, { mounts: { '/data': null } }, 'last'],
  ['a new Slurm', { packages: { slurmctld: '25.05' } }, {}, 'first'],
  ['a new library', { packages: { libssl3: '3.1' } }, {}, 'last'],
])('a controller with %s', (_, slurmctld, slurmd, place) => {
  expect(places({ slurmctld: 1, slurmd: 9 }, { slurmctld, slurmd })).toBe(`${place} ordinary`);
});
