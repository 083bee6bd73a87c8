/** A real journal for a test. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

/** A journal with one member on 127.0.0.1, without TLS and authentication. */
export interface StartedJournal {
  /** `host:port` for clients and compute nodes. */
  readonly endpoint: string;
  /** Stops the server, and deletes its data. */
  stop(): Promise<void>;
}

function installedFrom(folder: string): string {
  const program = join(folder, 'node_modules', '.bin', 'pact-journal');
  if (existsSync(program)) return program;
  return dirname(folder) === folder ? 'pact-journal' : installedFrom(dirname(folder));
}

async function freeListeners(): Promise<readonly string[]> {
  const servers = ['grpc', 'raft', 'metrics'].map((name) => ({
    name,
    server: createServer().listen(0, '127.0.0.1'),
  }));
  await Promise.all(servers.map(({ server }) => once(server, 'listening')));
  const flags = servers.map(
    ({ name, server }) => `--listen-${name}=127.0.0.1:${String((server.address() as AddressInfo).port)}`,
  );
  await Promise.all(servers.map(({ server }) => once(server.close(), 'close')));
  return flags;
}

/** Starts the server in another process, on free ports and with an empty temporary folder. It ends with this process at the latest. */
export async function startJournal(
  options: {
    /** A site file or folder to apply. */
    readonly site?: string;
    /** The program and its first arguments. Default: `pact-journal` of this project, or else from the PATH. */
    readonly command?: readonly string[];
  } = {},
): Promise<StartedJournal> {
  const [program = installedFrom(process.cwd()), ...first] = options.command ?? [];
  const folder = mkdtempSync(join(tmpdir(), 'pact-journal-'));
  // The settings and the context of a real journal must not apply.
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('PACT_'))),
    XDG_CONFIG_HOME: folder,
  };
  const ports = await freeListeners();
  const args = [
    ...first,
    'serve',
    '--json',
    '--config=/dev/null',
    `--data-dir=${folder}/data`,
    '--log-level=warn',
    ...ports,
  ];
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
  let log = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-4_000)));
  child.on('error', ({ message }) => (log = `${message}: install @pact-journal/journal-server`));
  // A shell wrapper does not pass the signal on. The server then ends with the channel, and Node emits no `close` for the child.
  child.once('exit', () => child.connected && child.disconnect());
  const ended = new Promise((resolve) => (child.stderr ?? child).once('close', resolve));
  const stop = async (): Promise<void> => {
    child.kill();
    await ended;
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    const line = await new Promise<string>((resolve, reject) => {
      if (child.stdout) createInterface(child.stdout).once('line', resolve);
      void ended.then(() => reject(new Error(`cannot start a journal: ${log}`)));
    });
    const endpoint = (JSON.parse(line) as { readonly nodes: readonly [{ readonly grpc: string }] }).nodes[0]
      .grpc;
    if (options.site !== undefined)
      await promisify(execFile)(program, [...first, `--endpoint=${endpoint}`, 'apply', '--', options.site], {
        env,
        maxBuffer: Infinity,
      });
    return { endpoint, stop };
  } catch (error) {
    await stop();
    // Another program has taken one of the ports meanwhile.
    if (log.includes('set another port')) return await startJournal(options);
    throw error;
  }
}
