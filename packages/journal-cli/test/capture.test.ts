import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StateDelta } from '@pact-journal/journal-state';
import { describe, expect, test } from 'vitest';
import { layOutNode, put, root, values } from '../../host-capture/test/system.ts';
import { runHere } from './run-cli.ts';

describe('the command', () => {
  async function capture(...args: readonly string[]): Promise<{ delta: StateDelta; stderr: string }> {
    const { code, stdout, stderr } = await runHere(['capture', '--root', root, ...args]);
    expect(code, stderr).toBe(0);
    return { delta: JSON.parse(stdout) as StateDelta, stderr };
  }

  test("omits and counts the machine's own items, or includes them, or writes them to a file", async () => {
    layOutNode();
    const plain = await capture();
    expect(plain.stderr).toContain("skipped: 3 host's own, ");
    expect(values(plain.delta.network)).toEqual({ eth0: 'mtu=1500' });

    const complete = await capture('--identity');
    expect(complete.stderr).not.toContain("host's own");
    expect(values(complete.delta.network)).toEqual({ eth0: 'mtu=1500 address=02:00:00:00:00:17' });
    expect(Object.keys(values(complete.delta.files))).toEqual(['/etc/hostname']);

    const file = join(root, 'n017.json');
    const split = await capture('--split-host', file);
    expect(split.delta).toEqual(plain.delta);
    expect(split.stderr).toContain(`wrote 3 host's own to ${file}`);
    const own = JSON.parse(readFileSync(file, 'utf8')) as StateDelta;
    expect(own).toEqual(complete.delta);
  });

  test('never includes the machine ID or a secret, even with --identity', async () => {
    put('etc/machine-id', `${'0f'.repeat(16)}\n`);
    put('etc/ssh/ssh_host_rsa_key', `${'-'.repeat(5)}BEGIN PRIVATE KEY${'-'.repeat(5)}\n`);
    put('etc/kernel/entry-token', `${'0f'.repeat(16)}\n`);
    const { delta } = await capture('--identity');
    expect(Object.keys(values(delta.files))).toEqual(['/etc/kernel/entry-token']);
    expect((await capture()).delta.files).toEqual([]);
  });
});
