/** Runs the first example of raft-core's README. The test is here because this package has all that the example imports. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freeAddresses } from '../../../packages/raft/test/local-group.ts';

const PATIENT = { timeout: 90_000 };
const readme = readFileSync(join(import.meta.dirname, '../../../packages/raft-core/README.md'), 'utf8');
const [, example = '', printed = ''] =
  /```[jt]s\n(.*?)\n```.*?```text\nmember \d(.*?)```/su.exec(readme) ?? [];

async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  if (child.kill(signal)) await once(child, 'exit');
  return child.exitCode;
}

it("raft-core's first example is short, and keeps its state through a handover and a crash of all members", async () => {
  expect(example.split('\n').length).toBeLessThanOrEqual(20);
  const cwd = mkdtempSync(join(tmpdir(), 'pact-raft-core-readme-'));
  symlinkSync(join(import.meta.dirname, '../../../packages/raft/node_modules'), join(cwd, 'node_modules'));
  const address = `(${JSON.stringify(await freeAddresses(3))})[id]`;
  writeFileSync(join(cwd, 'member.mjs'), example.replaceAll(/`127\.0\.0\.1:.*?`/gu, address));
  let output = '';
  const start = (id: number): ChildProcess => {
    const child = spawn(process.execPath, ['--conditions=@pact-journal/source', 'member.mjs', String(id)], {
      cwd,
    });
    child.stdout.on('data', (data) => (output += String(data)));
    child.stderr.pipe(process.stderr);
    return child;
  };
  let members = [1, 2, 3].map(start);
  const crash = () => Promise.all(members.map((child) => end(child, 'SIGKILL')));
  onTestFinished(() => crash().then(() => rmSync(cwd, { recursive: true })));

  await expect.poll(() => output, PATIENT).toContain(printed);
  const leader = members[Number(/member (\d) leads/u.exec(output)?.[1]) - 1] ?? expect.unreachable();
  expect(await end(leader, 'SIGINT')).toBe(0);
  await expect.poll(() => output, PATIENT).toContain('finds 3 invoices');
  await crash();
  output = '';
  members = [1, 2, 3].map(start);
  await expect.poll(() => output, PATIENT).toMatch(/^member \d leads, and finds 3 invoices\n/u);
}, 300_000);
