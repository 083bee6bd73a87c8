import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal } from '@pact-journal/journal-proto';
import { encodeCommand } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { IncomingCall, type UnaryMethod } from '@pact-journal/rpc-server';
import { expect, test } from 'vitest';
import { statusMethods } from '../../src/services/status-methods.ts';
import { aMember } from '../member.ts';

const { getStatus } = journal.ClusterServiceDefinition;
const ORIGIN = {
  address: undefined,
  share: {},
  startedMs: 0,
  statusCode: undefined,
  onceClosed: () => undefined,
};

test('the status has the level of old data until it has risen', async () => {
  const member = await aMember();
  const methods = statusMethods(member, {
    details: () => Promise.resolve({ alarms: [], certificates: [], disk: undefined, insecure: true }),
    hasBackup: () => false,
    startedMs: 0,
  });
  const reported = async () => {
    const call = new IncomingCall<Caller>(
      ORIGIN,
      { ':path': getStatus.path },
      { kind: 'unauthenticated', expiresAtMs: Infinity },
    );
    const bytes = await (methods.getStatus as UnaryMethod<Caller>).handle(Buffer.alloc(0), call);
    return getStatus.responseDeserialize(Buffer.from(bytes)).featureLevel;
  };
  await member.lag.takeover;
  expect(await reported()).toBe(17);
  const command = { type: 'AppendEntry', entry: aCommit('Global', { kernel: { 'vm.a': '1' } }) } as const;
  await member.group.node.propose(encodeCommand({ command, rules: 16, time: member.now() }));
  expect(await reported()).toBe(16);
  await member.writer.submit(command, undefined);
  expect(await reported()).toBe(17);
});
