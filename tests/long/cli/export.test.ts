/** Tests that a commit of the output of `export` changes nothing. */
import { canonicalKey, DELTA_KINDS, deltaSize, type StateDelta } from '@pact-journal/journal-state';
import { deltas } from '@pact-journal/journal-state/properties';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  documentOf,
  sameItem,
  deltaOfDocument,
  parseFormat,
  writeDocument,
} from '@pact-journal/site-config/internal/files';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { failureLine, runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

const BASELINE = `
  [kernel]
  vm.swappiness = 10
  "net.ipv4.conf.bond0/101.arp_ignore" = "2"
  "net.ipv4.tcp_rmem" = "4096\\t131072\\t6291456"
  "kernel.note" = "two\\nlines"
  [mounts."/scratch"]
  source = "10.0.0.1@o2ib:/s"
  type = "lustre"
  [mounts."/my home"]
  source = "nas:/my home"
  type = "nfs4"
  options = "ro,hard"
  read_only = true

  [files."/etc/motd"]
  hash = "sha256:1"
  mode = "0640"
  owner = "root:adm"
  [packages]
  slurm = "23.10"
  [gpu]
  0 = "A100"
  [remove]
  services = ["cups.service"]
`;

let journal: RunningJournal;

const run = (args: readonly string[], stdin = ''): Promise<CliResult> =>
  runHere(args, { env: journal.env, stdin });

async function output(args: readonly string[], stdin = ''): Promise<string> {
  const result = await run(args, stdin);
  expect(result, args.join(' ')).toMatchObject({ code: 0 });
  return result.stdout;
}

beforeAll(async () => {
  journal = await startJournal();
  await output(['commit', '--vcluster', 'gpu', '--format', 'toml', '-f', '-'], BASELINE);
  await output(['set', 'kernel', 'vm.swappiness', '60', '--global']);
  await output(['set', 'kernel', 'vm.nr_hugepages', '1', '--node', 'n[001-003],login1', '--create']);
  await output(['set', 'network', 'ib0', 'mtu=4092', '--node', 'n002']);
  await output(['node', 'assign', 'n[001-003],n9', 'gpu', '--create']);
});

afterAll(() => journal.stop());

describe.each(['toml', 'yaml', 'json', 'sysctl.d', 'fstab'])('%s', (format) => {
  const read = ['--format', format, '-f', '-'];

  test('a commit of what a scope exports changes nothing', async () => {
    for (const scope of [['--vcluster', 'gpu'], ['--node', 'n002'], ['--global']]) {
      const text = await output(['export', ...scope, '--format', format]);
      expect(await output(['commit', ...scope, ...read, '--dry-run'], text)).toContain(
        'would change nothing',
      );
      const before = await output(['export', ...scope]);
      await output(['commit', ...scope, ...read], text);
      expect(await output(['export', ...scope])).toBe(before);
    }
  });

  test('another scope gets the same from it', async () => {
    const text = await output(['export', '--vcluster', 'gpu', '--format', format]);
    const copy = `copy-${format}`;
    await output(['commit', '--vcluster', copy, '--create', ...read], text);
    expect(await output(['export', '--vcluster', copy, '--format', format])).toBe(text);
  });

  test('--effective includes the wider scopes', async () => {
    const text = await output(['export', '--node', 'n002', '--effective', '--format', format]);
    expect(text).toContain(format === 'fstab' ? '/scratch' : 'tcp_rmem');
    expect(await output(['commit', '--node', 'n002', ...read, '--dry-run'], text)).toContain(
      'would change nothing',
    );
  });
});

test.each(['toml', 'yaml', 'json'])(
  'apply finds nothing to change in an exported site as %s',
  async (format) => {
    const site = await output(['export', '--format', format]);
    expect(site).toContain('login1,n[001,003]');
    for (const options of [[], ['--prune']])
      expect(await output(['apply', '-f', '-', '--format', format, '--plan', ...options], site)).toBe(
        'nothing to change\n',
      );
  },
);

test('sysctl.d and fstab tell what they leave out', async () => {
  const sysctl = await run(['export', '--vcluster', 'gpu', '--format', 'sysctl.d']);
  expect(sysctl.stdout).toBe(
    'net.ipv4.conf.bond0/101.arp_ignore = 2\nnet.ipv4.tcp_rmem = 4096\t131072\t6291456\nvm.swappiness = 10\n',
  );
  expect(sysctl.stderr).toBe(
    'left out other kinds: mounts 2, files 1, services 1, packages 1, gpu 1\n' +
      'left out keys that sysctl cannot express: kernel.note\n',
  );
  const fstab = await run(['export', '--vcluster', 'gpu', '--format', 'fstab']);
  expect(fstab.stdout).toBe('nas:/my\\040home /my\\040home nfs4 ro,hard\n10.0.0.1@o2ib:/s /scratch lustre\n');
});

test('fstab names read-only mounts by the option ro', async () => {
  const mounts = `{"mounts":[
    {"action":"Add","key":"/a","value":"nas:/a","spec":{"fs_type":"nfs","read_only":true}},
    {"action":"Add","key":"/b","value":"nas:/b","spec":{"fs_type":"nfs","options":"hard","read_only":true}},
    {"action":"Add","key":"/c","value":"nas:/c","spec":{"fs_type":"nfs","options":"hard,ro"}}]}`;
  await output(['commit', '--vcluster', 'readers', '--create', '-f', '-'], mounts);
  expect(await run(['export', '--vcluster', 'readers', '--format', 'fstab'])).toEqual({
    code: 0,
    stdout: 'nas:/a /a nfs ro\nnas:/b /b nfs ro,hard\nnas:/c /c nfs hard,ro\n',
    stderr: '',
  });
});

test('a scope without own values exports nothing', async () => {
  expect(await run(['export', '--node', 'n9'])).toEqual({
    ...{ code: 0, stdout: '' },
    stderr: 'node n9 declares nothing itself; --effective includes wider scopes\n',
  });
  expect((await run(['export', '--node', 'n9', '--json'])).stdout).toBe('{}\n');
});

test('what cannot be exported is refused', async () => {
  for (const [args, expected] of [
    [['--format', 'fstab'], '--format fstab needs a scope: pass --vcluster NAME, --node NAME or --global'],
    [['--effective'], '--effective needs a scope'],
    [['--node', 'n999'], 'there is no node "n999"'],
    [['--vcluster', 'nowhere'], 'there is no virtual cluster "nowhere"'],
  ] as const)
    expect(failureLine(await run(['export', ...args]))).toContain(expected);
  expect((await run(['export', '--node', 'login1,n001'])).code).toBe(2);
});

test('every Add and Remove survives every document format', () => {
  fc.assert(
    fc.property(
      deltas(fc),
      fc.constantFrom('json' as const, 'toml' as const, 'yaml' as const),
      (any, format) => {
        const delta = Object.fromEntries(
          DELTA_KINDS.map((kind) => [
            kind,
            any[kind]
              .map((item) => ({ ...item, key: canonicalKey(kind, item.key) }))
              .filter(({ action }) => action === 'Add' || action === 'Remove')
              .map((item) => (item.action === 'Remove' ? { ...item, value: null } : item)),
          ]),
        ) as unknown as StateDelta;
        const text = writeDocument(documentOf(delta), format);
        const again = deltaOfDocument(parseFormat({ name: 'x', text }, format, 'a delta'), 'x');
        expect(deltaSize(again)).toBe(deltaSize(delta));
        for (const kind of DELTA_KINDS)
          for (const item of delta[kind])
            expect(again[kind].some((other) => other.key === item.key && sameItem(item, other))).toBe(true);
      },
    ),
  );
});
