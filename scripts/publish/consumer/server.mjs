/**
 * Starts journal-server from its package, commits a configuration, and boots a node with it. Then runs the programs that
 * are named as arguments, with the address of the server in PACT_ENDPOINT.
 */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const CLI = join('node_modules', '.bin', 'pact-journal');

const port = process.env.PACT_TEST_FIRST_PORT;
const dataDir = mkdtempSync(join(tmpdir(), 'pact-journal-server-'));
const flags = ['--nodes', '1', '--base-port', port, '--data-dir', dataDir];
const server = spawn(process.execPath, [CLI, 'dev', '--json', ...flags], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
const exited = new Promise((resolve) => server.once('exit', resolve));

function call(args, input = '') {
  const all = [CLI, '--json', '--endpoint', `127.0.0.1:${port}`, ...args];
  return JSON.parse(execFileSync(process.execPath, all, { input, encoding: 'utf8' }));
}

try {
  const ready = new Promise((resolve) => createInterface({ input: server.stdout }).once('line', resolve));
  const failed = exited.then((code) => Promise.reject(new Error(`the server ended with code ${code}`)));
  await Promise.race([ready, failed]);
  const delta = { kernel: [{ action: 'Add', key: 'vm.swappiness', value: '10' }] };
  call(['commit', '--vcluster', 'ml', '--file', '-'], JSON.stringify(delta));
  const { config } = call(['boot', 'n1', '--vcluster', 'ml']);
  const value = config.kernel['vm.swappiness']?.value;
  if (value !== '10') throw new Error(`the node booted with vm.swappiness ${value} instead of 10`);
  const env = { ...process.env, PACT_ENDPOINT: `127.0.0.1:${port}` };
  for (const program of process.argv.slice(2)) {
    console.log(program);
    execFileSync(process.execPath, [program], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
      timeout: 120_000,
    });
  }
} finally {
  server.kill('SIGTERM');
  await exited;
  rmSync(dataDir, { recursive: true, force: true });
}
