/** An npm registry on this machine, for the packages of one dry run. */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '../../tests/launcher/ports.ts';

const START_MS_MAX = 60_000;

/** Starts verdaccio. Returns its URL, the folder with the published files, and a function that stops it. */
export async function startRegistry(verdaccio, directory) {
  const storage = join(directory, 'storage');
  mkdirSync(storage, { recursive: true });
  const config = {
    storage,
    auth: { htpasswd: { file: join(directory, 'users') } },
    packages: { '**': { access: '$all', publish: '$all' } },
    web: { enable: false },
    log: { type: 'stdout', level: 'error' },
  };
  writeFileSync(join(directory, 'config.yaml'), JSON.stringify(config));
  const port = await freePorts(1);
  const args = [verdaccio, '--config', join(directory, 'config.yaml'), '--listen', `127.0.0.1:${port}`];
  const server = spawn(process.execPath, ['--no-warnings', ...args], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const stop = () => server.kill();
  process.once('exit', stop);
  const url = `http://127.0.0.1:${port}/`;
  for (const endMs = Date.now() + START_MS_MAX; ; await setTimeout(100)) {
    const answer = await globalThis.fetch(`${url}-/ping`).catch(() => undefined);
    if (answer?.ok) return { url, storage, stop };
    if (server.exitCode !== null || Date.now() > endMs) throw new Error('the registry did not start');
  }
}
