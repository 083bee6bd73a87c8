import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startRaft } from '../src/index.ts';
import type { RaftMember } from '../src/index.ts';
import { freeAddress } from '../../../tests/launcher/ports.ts';

const COMMANDS = ['two\nlines', '\xff\0\n', '{\n}', 'plain'];

it('a member that restarts and one that joins get the bytes of the snapshot, and may keep them', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-raft-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const start = async (
    id: number,
    members: Record<number, string>,
    kept: Uint8Array[],
  ): Promise<RaftMember<number>> => {
    const member = await startRaft<number>({
      id,
      members,
      directory: join(directory, String(id)),
      nodeOptions: { tickIntervalMs: 50 },
      onWarning: () => undefined,
      stateMachine: {
        apply: (entries) => entries.map(({ data }) => kept.push(data)),
        snapshot: () => ({
          sections: kept.map((data, at) => ({ key: String(at), sealed: at > 0, records: () => [data] })),
          release: () => undefined,
        }),
        async restore(sections) {
          kept.length = 0;
          for await (const { records } of sections) for await (const record of records) kept.push(record);
        },
      },
    });
    onTestFinished(() => member.stop());
    return member;
  };
  const members = { 1: await freeAddress() };
  const first = await start(1, members, []);
  for (const command of COMMANDS) await first.propose(Buffer.from(command, 'latin1'));
  await first.node.snapshot();
  await first.stop();

  const restarted: Uint8Array[] = [];
  const joined: Uint8Array[] = [];
  await start(1, members, restarted);
  await (await start(2, { ...members, 2: await freeAddress() }, joined)).catchUp();
  for (const kept of [restarted, joined])
    expect(kept.map((data) => Buffer.from(data).toString('latin1'))).toEqual(COMMANDS);
});
