import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BootClient } from '@pact-journal/boot-stream';
import { JournalClient } from '@pact-journal/journal-client';
import { build } from 'esbuild';
import { expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../launcher/ports.ts';

const BANNER =
  "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);";

it.each([
  ['cjs', {}],
  ['mjs', { format: 'esm', banner: { js: BANNER } }],
] as const)(
  'a journal on startRaft commits and boots on each member, as a bundle with the extension %s',
  async (extension, options) => {
    const [cwd, port] = [mkdtempSync(join(tmpdir(), 'bundle-')), await freePorts(2)];
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const outfile = join(cwd, `main.${extension}`);
    await build({
      entryPoints: [join(import.meta.dirname, '../../../apps/examples/src/journal-replica.ts')],
      ...({ outfile, bundle: true, platform: 'node', logLevel: 'error', ...options } as const),
      conditions: ['@pact-journal/source', 'module'],
    });
    writeFileSync(join(cwd, `worker.${extension}`), 'throw new Error("this file belongs to the program")');
    for (const id of ['1', '2', '3']) {
      const child = spawn(process.execPath, [outfile, id, id, String(port)], {
        cwd,
        env: {},
        stdio: 'inherit',
      });
      const exited = once(child, 'exit');
      onTestFinished(async () => void (child.kill('SIGKILL') && (await exited)));
    }
    for (const number of ['0', '1', '2']) {
      const endpoints = [`127.0.${number}.1:${port}`];
      const [client, boots] = [new JournalClient({ endpoints }), new BootClient({ endpoints })];
      onTestFinished(() => (client.close(), boots.close()));
      await vi.waitFor(
        async () => expect((await client.status()).members.filter(({ grpc }) => grpc)).toHaveLength(3),
        { timeout: 100_000, interval: 300 },
      );
      await client.assignNode(`n${number}`, 'ml');
      await client.commit({ vcluster: 'ml' }, { kernel: { 'vm.swappiness': number } });
      await expect
        .poll(async () => (await boots.boot({ nodeId: `n${number}` })).config.kernel, { timeout: 100_000 })
        .toMatchObject({ 'vm.swappiness': { value: number } });
    }
  },
  300_000,
);
