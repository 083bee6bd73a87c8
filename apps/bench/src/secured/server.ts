/** Runs a single server with TLS and default settings in a separate process. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CLI, startServer } from '../commit/journal.ts';
import { memoryMib } from '../commit/processes.ts';

export interface SecuredServer {
  /** `localhost:PORT` of the client port. */
  readonly address: string;
  readonly caPath: string;
  readonly ca: string;
  /** Returns the user and system time of all its threads so far, in seconds. */
  cpuSeconds(): number;
  /** Returns its current memory in MiB. */
  memoryMib(): number;
  stop(): Promise<void>;
}

/** Creates a certificate authority and the certificates of the members. Returns the paths for the first member. */
export async function makeCertificates(
  folder: string,
  flags: readonly string[] = ['--members=1'],
): Promise<{ readonly ca: string; readonly cert: string; readonly key: string }> {
  await promisify(execFile)(process.execPath, [...CLI, 'certs', 'init', '--dir', folder, ...flags]);
  return {
    ca: join(folder, 'server-ca.pem'),
    cert: join(folder, 'member-1', 'server.pem'),
    key: join(folder, 'member-1', 'server.key'),
  };
}

/** With an issuer, the server authenticates every call. Without one, it has the same TLS and accepts every call. */
export async function startSecured(issuer: string | undefined): Promise<SecuredServer> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-secured-'));
  const { ca: caPath, cert, key } = await makeCertificates(join(folder, 'certs'));
  const server = await startServer(join(folder, 'data'), [
    `--tls-cert=${cert}`,
    `--tls-key=${key}`,
    ...(issuer === undefined ? [] : [`--auth-issuer=${issuer}`]),
  ]);
  const tasks = `/proc/${server.pid}/task`;
  return {
    address: `localhost:${server.port}`,
    caPath,
    ca: readFileSync(caPath, 'utf8'),
    // Nanoseconds, where the fields of stat(5) are hundredths of a second (Documentation/scheduler/sched-stats.rst).
    cpuSeconds: () =>
      readdirSync(tasks).reduce((sum, task) => {
        const [onCpu = '0'] = readFileSync(join(tasks, task, 'schedstat'), 'utf8').split(' ');
        return sum + Number(onCpu) / 1e9;
      }, 0),
    memoryMib: () => memoryMib(server.pid, 'VmRSS'),
    stop: async () => {
      await server.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
