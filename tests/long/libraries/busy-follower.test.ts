/** Three processes with wal-storage and raft-grpc. A member whose node fails exits, because it has no listener for `fatal`. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freeAddresses } from '../../../packages/raft/test/local-group.ts';
import type { Order, Report } from './busy-member.ts';

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

/** Resolves with the member when it sends this report. Rejects if it exits first. */
function reports(child: ChildProcess, wanted: Report): Promise<ChildProcess> {
  return new Promise((resolve, reject) => {
    child.on('message', (report) => {
      if (report === wanted) resolve(child);
    });
    child.on('exit', (code) =>
      reject(new Error(`a member exited with ${code} before it reported ${wanted}`)),
    );
  });
}

function order(child: ChildProcess, what: Order): void {
  child.send(what);
}

it('a group survives a leader that is killed during a burst, with one slow follower', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-busy-follower-'));
  const addresses = Object.values(await freeAddresses(3));
  const members = ['1', '2', '3'].map((id) =>
    fork(join(import.meta.dirname, 'busy-member.ts'), [id, join(directory, id), ...addresses], {
      execArgv: ['--conditions=@pact-journal/source'],
    }),
  );
  onTestFinished(async () => {
    await Promise.all(members.map(kill));
    rmSync(directory, { recursive: true });
  });
  const leader = await Promise.any(members.map((child) => reports(child, 'leads')));
  // The follower with the lower ID campaigns first.
  const survivors = members.filter((child) => child !== leader);
  const slow = survivors[0] ?? expect.unreachable();
  order(slow, 'slow down');
  await reports(slow, 'slow');

  order(leader, 'burst');
  await reports(slow, 'compacted');
  await kill(leader);

  for (const child of survivors) order(child, 'write');
  await Promise.all(survivors.map((child) => reports(child, 'written')));
  expect(survivors.map(({ exitCode }) => exitCode)).toEqual([null, null]);
}, 240_000);
