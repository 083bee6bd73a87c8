/** Everyone on the network can try to enroll, so the responses, the audit log and the list of unknown machines have limits. */
import { journal } from '@pact-journal/journal-proto';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import {
  certificateRequest,
  enrolledSite,
  MAC,
  OTHER_MAC,
  outcomeOf,
  registeredSite,
  STRANGER,
} from './machines.ts';

const body = certificateRequest();
const macOf = (number: number) => `04:00:00:00:00:${number.toString(16).padStart(2, '0')}`;

async function unknownSite() {
  const registry = await registeredSite();
  const attempt = async (address: string, interfaces = OTHER_MAC, serial = '') =>
    outcomeOf(
      await registry.enroll({
        address,
        body,
        headers: { 'mac-address': interfaces, 'board-serial': serial },
      }),
    );
  const attempts = (count: number, addressOf: (at: number) => string) =>
    Promise.all(Array.from({ length: count }, (_, at) => attempt(addressOf(at))));
  const unknown = async () =>
    (await registry.call(journal.HardwareServiceDefinition.listUnknownMachines, { onlyThisMember: false }))
      .machines;
  return { ...registry, attempt, attempts, unknown };
}

test('after 30 failures in a minute, an address gets no reasons, but its valid request succeeds', async () => {
  const { attempt, attempts, site, unknown } = await unknownSite();
  expect(new Set(await attempts(30, () => '10.0.0.5'))).toEqual(new Set(['404 NODE_NOT_ENROLLED']));
  await site.pass(59);
  expect(await attempt('10.0.0.5', macOf(1))).toBe('503 RATE_LIMITED');
  expect(await unknown()).toMatchObject([{ macAddresses: [OTHER_MAC] }]);
  expect(await attempt('10.0.0.6')).toBe('404 NODE_NOT_ENROLLED');
  expect(await attempt('10.0.0.5', MAC)).toBe('200');
  await site.pass(1);
  expect(await attempt('10.0.0.5')).toBe('404 NODE_NOT_ENROLLED');
});

test('after 1,000 failures in a minute, no address gets reasons, and a limited one counts no further', async () => {
  const { attempt, attempts, site } = await unknownSite();
  await attempts(40, () => '10.0.0.5');
  await attempts(969, (at) => `10.0.1.${String(at % 100)}`);
  expect(await attempt('10.0.2.1')).toBe('404 NODE_NOT_ENROLLED');
  expect(await attempt('10.0.2.2')).toBe('503 RATE_LIMITED');
  await site.pass(60);
  expect(await attempt('10.0.2.2')).toBe('404 NODE_NOT_ENROLLED');
});

test('a limited address still learns from which address its node must enroll', async () => {
  const { attempt, attempts, site } = await unknownSite();
  await site.assign('n1');
  await site.commit({
    type: 'AppendEntry',
    entry: aCommit({ Node: 'n1' }, { network: { eth0: 'ip=10.0.0.9/24' } }),
  });
  await attempts(30, () => '10.0.0.5');
  expect(await attempt('10.0.0.5', MAC)).toBe('403 WRONG_ADDRESS');
});

test('the audit log gets one summary after 5 seconds, and the next one after twice that time', async () => {
  const { attempt, attempts, audited, site } = await unknownSite();
  await attempts(23, () => '10.0.0.5');
  await site.pass(5);
  const described = `NODE_NOT_ENROLLED "${OTHER_MAC}" from 10.0.0.5, `;
  expect(audited('refused')).toEqual([`refused 23 attempts to enroll: ${described.repeat(20)}and 3 more`]);
  await attempt('10.0.0.6', 'x'.repeat(100));
  await site.pass(9);
  expect(audited('refused')).toHaveLength(1);
  await site.pass(100);
  expect(audited('refused').slice(1)).toEqual([
    `refused 1 attempts to enroll: NODE_NOT_ENROLLED "${'x'.repeat(64)}" from 10.0.0.6`,
  ]);
  await attempt('10.0.0.7');
  await site.pass(5);
  expect(audited('refused')).toHaveLength(3);
});

test('a member that stops records its last refusals', async () => {
  const { audited, enroll, site } = await enrolledSite();
  await enroll(STRANGER);
  await site.group.restart(1);
  await site.group.awaitLeader();
  await site.pass(1);
  expect(audited('refused')).toEqual([`refused 1 attempts to enroll: ALREADY_ACTIVE "${MAC}" from 10.0.0.6`]);
});

test('an unknown machine is listed once, for an hour, with printable values only', async () => {
  const { attempt, site, unknown } = await unknownSite();
  await attempt('10.0.0.5', macOf(10));
  await site.pass(10);
  await attempt(
    '::ffff:10.0.0.5',
    `${macOf(10).toUpperCase()} nonsense ${macOf(11)}`,
    `S\u001B${'1'.repeat(100)}`,
  );
  await attempt('10.0.0.6', 'nonsense');
  await site.pass(3599);
  expect(await unknown()).toEqual([
    {
      address: '10.0.0.5',
      macAddresses: [macOf(10), macOf(11)],
      serial: `S?${'1'.repeat(62)}`,
      agoSeconds: 3599,
    },
  ]);
  await site.pass(1);
  expect(await unknown()).toEqual([]);
});

test('one address lists at most its 8 newest machines, and pushes out no others', async () => {
  const { attempt, site, unknown } = await unknownSite();
  for (let number = 0; number < 10; number += 1) {
    await attempt(number === 0 ? '10.0.0.6' : '10.0.0.5', macOf(number));
    await site.pass(1);
  }
  expect((await unknown()).flatMap((each) => each.macAddresses)).toEqual(
    [0, 2, 3, 4, 5, 6, 7, 8, 9].map(macOf),
  );
});

test('a machine is no longer unknown when one of its interfaces is registered', async () => {
  const { attempt, decommission, register, unknown } = await unknownSite();
  await attempt('10.0.0.5', `${macOf(1)} ${macOf(2)}`);
  await register('n2', macOf(2));
  await decommission();
  expect(await attempt('10.0.0.6', MAC)).toBe('403 NODE_REVOKED');
  expect(await unknown()).toEqual([]);
});
