/** Applies generated changes to a server and to `loadSite`, and compares what they answer. */
import { execFileSync } from 'node:child_process';
import { lstatSync, mkdtempSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { loadSite } from '@pact-journal/site-config/testing';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { startJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

const CHANGES = Number(process.env['PACT_TEST_CHANGES'] ?? 6);
const NODES = ['n1', 'n2', 'n3'];
const PATHS = ['/etc/motd', '/etc/hostname', '/opt/a', '/opt/a/b', '/etc/systemd/system/sshd.service'];

const some = <Value>(keys: readonly string[], ...values: Value[]) =>
  fc.dictionary(fc.constantFrom(...keys), fc.constantFrom(...values), { maxKeys: 2, noNullPrototype: true });
const table = fc.record(
  {
    files: some<object>(
      PATHS,
      { content: 'one\n' },
      { content: 'two', mode: '0750', owner: '7:8' },
      { source: 'binary' },
      { content: 'NEW', secret: true },
      { content: 'NEW' },
      { content: '{{ node.name }} {{ variables.rack }}', template: true },
      { link: '../run/motd' },
      { directory: true, mode: '0755' },
      { absent: true },
    ),
    kernel: some(['vm.swappiness', 'kernel.panic'], '1', '10'),
    services: some(['sshd', 'slurmd'], 'enabled', 'disabled', 'masked'),
    network: some(['eth0', 'ib0'], 'mtu=9000', 'ip=dhcp'),
    mounts: some(['/home', '/scratch'], { source: 'nas:/a', type: 'nfs' }),
    variables: some(['rack'], '7', '8'),
    remove: fc.constantFrom({ kernel: ['fs.file-max'] }, { files: ['/etc/old'] }),
  },
  { requiredKeys: ['files'] },
);
const policy = fc.record(
  {
    record_sessions: fc.subarray(['root', 'wheel']),
    manage_packages: fc.boolean(),
    drift_sensitivity: fc.constantFrom(1, 3),
  },
  { requiredKeys: [] },
);
const changes = fc.oneof(
  table.map((global) => ({ global })),
  fc.tuple(table, policy).map(([values, fields]) => ({ vclusters: { a: { ...values, policy: fields } } })),
  fc
    .tuple(table, fc.subarray(NODES, { minLength: 1 }))
    .map(([values, nodes]) => ({ groups: { gpu: { ...values, nodes } } })),
  fc.tuple(table, fc.constantFrom('n1', 'n[2-3]')).map(([values, nodes]) => ({ nodes: { [nodes]: values } })),
  fc
    .tuple(fc.constantFrom('a', 'b'), policy)
    .map(([name, fields]) => ({ vclusters: { [name]: { nodes: 'n2', policy: fields } } })),
);

/** Unpacks the archive of a node. Returns its entries by their paths. */
async function served(endpoint: string, node: string, folder: string): Promise<Map<string, object>> {
  const session = connect(`http://${endpoint}`);
  const input = await buffer(session.request({ ':path': `/boot/${node}.tar` })).finally(() =>
    session.close(),
  );
  const root = mkdtempSync(join(folder, 'root-'));
  const listed = execFileSync('tar', ['-xpvv', '--numeric-owner', '--no-same-owner', '-C', root], {
    input,
    encoding: 'utf8',
  });
  const entries = new Map<string, object>();
  for (const [, type, owner = '', name = ''] of listed.matchAll(
    /^([-dl])\S+ (\d+\/\d+) +\d+ \S+ \S+ (\S+?)\/?(?: ->.*)?$/gmu,
  )) {
    const path = join(root, name);
    const [mode, names] = [
      lstatSync(path).mode & 0o7777,
      owner.replace('0/0', 'root/root').replace('/', ':'),
    ];
    entries.set(
      `/${name}`,
      lstatSync(path).isSymbolicLink()
        ? { type: 'link', owner: '', content: Buffer.from(readlinkSync(path)) }
        : type === 'd'
          ? { type: 'directory', mode, owner: names, content: Buffer.of() }
          : { type: 'file', mode, owner: names, content: readFileSync(path) },
    );
  }
  return entries;
}

test(
  'loadSite refuses what a server refuses, and has its policies and its files',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'pact-load-site-'));
    const server = await startJournal();
    onTestFinished(() => server.stop().then(() => rmSync(folder, { recursive: true })));
    const run = (...args: string[]) => runHere(args, { env: server.env });
    const file = join(folder, 'site.json');
    writeFileSync(join(folder, 'binary'), Buffer.of(0xff, 0, 0xfe));
    writeFileSync(file, JSON.stringify({ vclusters: { a: { nodes: 'n[1-2]' }, b: { nodes: 'n3' } } }));
    expect(await run('apply', file)).toMatchObject({ code: 0 });
    const site = await loadSite(file);
    const paths = new Set([...PATHS, '/etc/old']);

    for (const [at, change] of fc.sample(changes, CHANGES).entries()) {
      const text = JSON.stringify(change).replaceAll('NEW', (_, offset: number) => `new ${at} ${offset}`);
      writeFileSync(file, text);
      const { code, stderr } = await run('apply', file);
      const refusal = await site.change(JSON.parse(text) as object).then(() => '', String);
      expect(refusal === '', `${text}\n${stderr}\n${refusal}`).toBe(code === 0);
      for (const name of ['a', 'b']) {
        const stored = JSON.parse((await run('policy', 'get', name, '--json')).stdout) as object;
        const own = { policy_id: '', updated_at: '' };
        expect({ ...site.journal.policy(name), ...own }, text).toEqual({ ...stored, ...own });
      }
      for (const node of NODES) {
        const entries = await served(server.endpoints[0] ?? '', node, folder);
        expect(entries.size).toBeGreaterThan(1);
        for (const path of entries.keys()) paths.add(path);
        // The server numbers its entries differently.
        paths.delete('/etc/pact/version');
        const leftOut = ['', '-node'].map((end) => site.file(node, `/etc/pact/left-out${end}`)).join();
        for (const path of paths) {
          if (leftOut.includes(`files "${path}"`))
            expect(() => site.entry(node, path)).toThrow('does not get');
          else expect(site.entry(node, path), `${node} ${path} after ${text}`).toEqual(entries.get(path));
        }
      }
    }
  },
  120_000 + CHANGES * 10_000,
);
