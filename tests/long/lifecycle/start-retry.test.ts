/** Tests a server that starts before its network and disks are ready. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { loadConfig, type ServerConfig } from '../../../apps/journal-server/src/config/index.ts';
import { ServerError } from '../../../apps/journal-server/src/server/lifecycle/errors.ts';
import { checkListeners } from '../../../apps/journal-server/src/server/lifecycle/listening.ts';
import {
  unmountedParent,
  retryStart,
} from '../../../apps/journal-server/src/server/lifecycle/start-retry.ts';
import { freePorts, killAllNodes, TestNode } from '../../support/server/test-cluster.ts';

/** An address for documentation (RFC 5737), which no interface has. */
const UNASSIGNED = '192.0.2.1';

let folder = '';
let config: ServerConfig;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'pact-start-'));
  ({ config } = await loadConfig({ environment: {}, flags: { 'data-dir': folder } }));
});

afterAll(async () => {
  await killAllNodes();
  await rm(folder, { recursive: true, force: true });
});

describe('a server whose address is not assigned yet', () => {
  test('starts when the address is assigned, and reports once why it waits', async () => {
    const port = await freePorts(1);
    const lines: string[] = [];
    const reasons: string[] = [];
    const log = pino({}, { write: (line: string) => void lines.push(line) });
    const started = await retryStart(
      config,
      async () => {
        // The address is assigned before the second attempt.
        const host = reasons.length === 0 ? UNASSIGNED : '127.0.0.1';
        await checkListeners([{ address: { host, port }, purpose: 'gRPC', flag: '--listen-grpc' }]);
        return 'started';
      },
      { log, signal: new AbortController().signal, onWaiting: (reason) => reasons.push(reason) },
    );
    expect(started).toBe('started');
    expect(reasons).toEqual([expect.stringMatching(/192\.0\.2\.1.*--listen-grpc/u)]);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toContain(UNASSIGNED);
  });

  test('keeps waiting, and can be stopped', async () => {
    const base = await freePorts(3);
    const at = (offset: number): string => `127.0.0.1:${String(base + offset)}`;
    const place = { id: 1, grpc: at(0), raft: `${UNASSIGNED}:${String(base + 1)}`, metrics: at(2) };
    const node = new TestNode({ ...place, dataDir: join(folder, 'waits') }, ['--insecure']);
    await expect.poll(() => node.log, { timeout: 60_000 }).toContain('waiting');
    expect(node.log).toContain(UNASSIGNED);
    await node.kill('SIGTERM');
    expect(await node.exited).toEqual({ code: 0, signal: null });
  });
});

test('a permanent error ends the start at once', async () => {
  const error = new ServerError('refused', 'the data directory belongs to another cluster');
  const options = { log: pino({ enabled: false }), signal: new AbortController().signal };
  await expect(retryStart(config, () => Promise.reject(error), options)).rejects.toBe(error);
});

describe('a file system that is not mounted yet', () => {
  const fstab = [
    '# device  point  type  options  dump  pass',
    'UUID=1 / ext4 errors=remount-ro 0 1',
    'UUID=2 none swap sw 0 0',
    'UUID=3 /srv/pact\\040data/ xfs defaults,nofail 0 2',
    'UUID=4 /mnt/usb vfat noauto,user 0 0',
  ].join('\n');
  const root = '22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw';
  const data = '60 22 8:2 / /srv/pact\\040data rw shared:2 - xfs /dev/sdb1 rw';

  test.each([
    ['/srv/pact data/journal', root, '/srv/pact data'],
    ['/srv/pact data', root, '/srv/pact data'],
    ['/srv/pact data/journal', `${root}\n${data}`, undefined],
    ['/srv/pact', root, undefined],
    ['/var/lib/pact/journal', root, undefined],
    ['/mnt/usb/journal', root, undefined],
  ])(
    '%s is recognized from fstab, unless it is mounted or has the option noauto',
    (path, mounted, missing) => {
      expect(unmountedParent(path, fstab, mounted)).toBe(missing);
    },
  );
});
