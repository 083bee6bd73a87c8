/** Runs the real `pact-node` on a folder, for a journal without TLS. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { initCerts } from '@pact-journal/journal-auth';
import { findPackage } from '../package-folder.ts';

/**
 * Resolves when all members or `pact-node` have ended. Calls `onApplied` whenever the node waits for a commit.
 * Such a journal cannot identify a node, so a local proxy puts the name into each request.
 */
export async function runFolderNode(
  name: string,
  root: string,
  endpoints: readonly string[],
  onApplied: () => void,
): Promise<void> {
  const ended = new AbortController();
  /** The members that have refused a connection since the last response. */
  const refused = new Set<string>();
  let current = endpoints[0] ?? '';
  const proxy = createServer((incoming, outgoing) => {
    const endpoint = current;
    const { url = '', method, headers } = incoming;
    const path = url.replace('/self/', `/${encodeURIComponent(name)}/`);
    const passed = request(`http://${endpoint}`, { path, method, headers }, (answer) => {
      refused.clear();
      answer.on('error', () => outgoing.destroy());
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    incoming.pipe(passed).on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') refused.add(endpoint);
      // pact-node repeats its request, which then goes to another member.
      const next = [current, ...endpoints].find((each) => !refused.has(each));
      if (next === undefined) ended.abort();
      else current = next;
      outgoing.destroy();
    });
    outgoing.on('close', () => passed.destroy());
    if (HEADERS.applied in headers) passed.on('finish', onApplied);
  });
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
  await prepare(join(root, 'etc/pact'), (proxy.address() as AddressInfo).port);
  const log = await open(`${root}.log`, 'w');
  const launcher = join(findPackage()?.path ?? '.', 'deploy/pact-node/pact-node');
  const PATH = `${join(process.execPath, '..')}:${process.env['PATH'] ?? ''}`;
  const child = spawn('sh', [launcher, 'watch', '--test-node', '--root', root], {
    stdio: ['ignore', log.fd, log.fd],
    env: { ...process.env, PATH },
  });
  ended.signal.addEventListener('abort', () => child.kill());
  process.on('SIGTERM', () => child.kill());
  await once(child, 'exit').finally(() => log.close());
}

/** Returns the names of the items that the node has only pretended to apply so far. */
export async function pretendedItems(root: string): Promise<readonly string[]> {
  const lines = (await readFile(`${root}.log`, 'utf8')).matchAll(/^pretended: (.*)$/gmu);
  return [...new Set(Array.from(lines, ([, name = '']) => name))].sort();
}

/** With any certificate, `pact-node` does not try to enroll. */
async function prepare(settings: string, port: number): Promise<void> {
  const folder = join(settings, 'certs');
  await mkdir(folder, { recursive: true });
  await initCerts({ folder, clusterId: 'dev', members: [], hosts: [], nodes: ['dev'], days: 365 });
  for (const type of ['pem', 'key'])
    await rename(join(folder, `node-dev/client.${type}`), join(settings, `node.${type}`));
  await rm(folder, { recursive: true });
  await writeFile(join(settings, 'node.conf'), `MEMBERS=http://127.0.0.1:${String(port)}\nCA=/dev/null\n`);
}
