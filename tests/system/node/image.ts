/** The root file system of a compute node in a folder, on which `pact-node --root` works. */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, onTestFinished } from 'vitest';
import { buildOnce } from '../../../scripts/testing/build-once.ts';
import { runHere } from '../../support/server/run-cli.ts';
import type { SecuredCluster } from '../../support/server/secured-cluster.ts';

/** The present sources, built and laid out as in the package. */
const installed = mkdtempSync(join(tmpdir(), 'pact-node-'));
export const PACT_NODE = join(installed, 'bin/pact-node');
/** The files of one run share a build. Each gets a copy, which it may change. */
const built = `${process.env['PACT_TEST_BUNDLE'] ?? join(installed, 'own')}.pact-node`;
buildOnce(built, () =>
  execFileSync(process.execPath, [join(import.meta.dirname, '../../../apps/pact-node/bundle.ts'), built]),
);
cpSync(built, installed, { recursive: true });
cpSync(join(import.meta.dirname, '../../../apps/pact-node/deploy/pact-node'), PACT_NODE);
symlinkSync(process.execPath, join(installed, 'bin/node'));
afterAll(() => rmSync(installed, { recursive: true }));

export interface Result {
  readonly code: number;
  readonly output: string;
}

export function run(program: string, args: readonly string[], env: object = {}): Promise<Result> {
  return new Promise((resolve) => {
    execFile(program, args, { env: { ...process.env, ...env } }, (error, stdout, stderr) => {
      resolve({
        code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1,
        output: stdout + stderr,
      });
    });
  });
}

/** Runs a command of an administrator that must succeed, and returns its output. */
export async function admin(cluster: SecuredCluster, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere(['--endpoint', cluster.localSocket(1), ...args]);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** What an image needs of its cluster: the certificates, and the addresses of the members. */
interface Members {
  file(name: string): string;
  readonly nodes: readonly { readonly grpc: string }[];
}

export class Image {
  readonly root = mkdtempSync(join(tmpdir(), 'pact-image-'));
  readonly #watchers: ChildProcess[] = [];

  constructor(cluster: Members, name: string, members = cluster.nodes) {
    this.put('/etc/pact/node.conf', `MEMBERS="${members.map(({ grpc }) => grpc).join(' ')}"\n`);
    cpSync(cluster.file('server-ca.pem'), this.at('/etc/pact/server-ca.pem'));
    cpSync(cluster.file(`node-${name}/client.pem`), this.at('/etc/pact/node.pem'));
    cpSync(cluster.file(`node-${name}/client.key`), this.at('/etc/pact/node.key'));
    onTestFinished(async () => {
      await this.stop();
      rmSync(this.root, { recursive: true, force: true });
    });
  }

  at(path: string): string {
    return join(this.root, path);
  }

  put(path: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(this.at(path)), { recursive: true });
    rmSync(this.at(path), { force: true });
    writeFileSync(this.at(path), text, { mode });
  }

  /** Returns the text without its last line break, or undefined for a missing file. */
  read(path: string): string | undefined {
    return existsSync(this.at(path)) ? readFileSync(this.at(path), 'utf8').replace(/\n$/u, '') : undefined;
  }

  run(command: string, args: readonly string[] = [], env: object = {}): Promise<Result> {
    return run('sh', [PACT_NODE, command, '--root', this.root, ...args], env);
  }

  watch(program = PACT_NODE): void {
    this.#watchers.push(spawn('sh', [program, 'watch', '--root', this.root], { stdio: 'ignore' }));
  }

  async stop(): Promise<void> {
    for (const watcher of this.#watchers.splice(0)) {
      if (watcher.exitCode !== null) continue;
      watcher.kill();
      await once(watcher, 'exit');
    }
  }
}
