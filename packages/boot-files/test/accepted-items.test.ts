/** Compares the validator of journal-state with the bundle that a node downloads. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { canonicalKey, DELTA_KINDS, isJournalStateError, type DeltaKind } from '@pact-journal/journal-state';
import { aCommit, JournalFixture, node, vcluster } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BootFiles } from '../src/boot-files.ts';
import { buildBundle } from '../src/bundle/own-part.ts';
import { parseItem } from '../src/protocol/lines.ts';
import { untar } from './untar.ts';

/** One of the words, sometimes with a typing error. */
function typed(...words: readonly string[]): fc.Arbitrary<string> {
  const word = fc.constantFrom(...words);
  const error = fc.constantFrom(...' \n\t/.=\\#*:@%-é'.split(''), '/../', '', 'x'.repeat(260));
  const wrong = fc
    .tuple(word, fc.nat(16), error)
    .map(([text, at, added]) => text.slice(0, at) + added + text.slice(at + 1));
  return fc.oneof(word, word, wrong);
}

interface Generated {
  readonly key: string;
  readonly value?: string;
  readonly content?: string;
  readonly spec?: object;
}

const path = typed(
  '/etc/issue',
  '/opt/a/b',
  '/etc',
  '/etc/hostname',
  '/etc/pact/version',
  '/etc/pact/cmdline',
  '/etc/pact/users/ada',
);
const ITEMS: Readonly<Record<DeltaKind, fc.Arbitrary<Generated>>> = {
  files: fc.oneof(
    fc.record({ key: path, value: typed('hello', '', `sha256:${'0'.repeat(64)}`) }),
    fc.record({
      key: path,
      content: typed('quiet\n', '{"uid":2000}', 'a && b'),
      spec: fc.constantFrom({}, { mode: 0o600 }, { edit: 'lines' }, { edit: 'block' }, { initial: true }),
    }),
    fc.record({
      key: typed('/etc/motd'),
      content: typed('{{node.name}}'),
      spec: fc.constant({ template: true }),
    }),
    fc.record({
      key: path,
      spec: fc.constantFrom(
        {},
        { type: 'absent' },
        { type: 'directory' },
        { type: 'link', target: '/a' },
        { edit: 'attributes', mode: 0o700 },
      ),
    }),
  ),
  services: fc.record({
    key: typed('sshd', 'a.timer', 'getty@tty1.service'),
    value: typed('enabled', 'disabled', 'masked', 'running', 'static'),
  }),
  kernel: fc.record({
    key: typed('vm.swappiness', 'net/ipv4/conf/eth0.1/forwarding', 'net.ipv4.conf.*.rp_filter'),
    value: typed('1', '4096 87380', ''),
  }),
  mounts: fc.record({
    key: typed('/home', '/scratch/a', '/', '/dev/shm', '/run/user/1', 'swap'),
    value: typed('nas:/home', 'LABEL=a', '/dev/sdb', ''),
    spec: fc.record({
      fs_type: typed('nfs', 'xfs', '', 'swap', 'autofs'),
      options: typed('', 'rw,relatime', 'x-systemd.automount', 'x-systemd.growfs'),
    }),
  }),
  network: fc.record({
    key: typed('eth0', 'ib0', 'bond0', 'eth0.902', 'a-very-long-interface'),
    value: typed(
      'ip=10.0.0.1/24 mtu=9000',
      'ip=dhcp',
      'ip6=fd00::1/64',
      'ip=none interfaces=a,b',
      'mtu=9000',
      'up',
    ),
  }),
  packages: fc.record({ key: typed('vim', 'libc6:amd64'), value: typed('*', '1:2.3-4', '', 'latest') }),
  gpu: fc.record({ key: typed('0', '7'), value: typed('A100') }),
};

/** Returns the words with which the manual excludes an item that causes no warning. */
function exceptionFor(kind: DeltaKind, { key, value = '' }: Generated): string | undefined {
  if (kind === 'gpu') return 'every item, because it describes hardware';
  if (kind === 'services' && value === 'static') return 'a state that the unit file decides';
  if (kind !== 'network') return undefined;
  if (key.length > 15) return 'a name above 15 characters and no `macaddress`';
  return /(?:^|\s)ip6?=\S/u.test(value) ? undefined : 'an interface that has no `ip` in any scope';
}

async function deliveredNames({ journal }: JournalFixture): Promise<readonly string[]> {
  const bundle = buildBundle(await new BootFiles({ view: () => journal }).bundle('n1').plan());
  return [...untar(gunzipSync(Buffer.concat(await bundle.read(''))))]
    .flatMap((file) => (file[0].startsWith('/parts/') ? [...untar(file[1])] : [file]))
    .filter(([name]) => /^\/(?:lists|optional)\//u.test(name))
    .flatMap(([, content]) => content.toString().split('\n').map(parseItem))
    .flatMap(({ name, type }) => (type === 'omitted' ? [] : [name]));
}

const manual = readFileSync(
  new URL('../../../docs/guides/configuration.md', import.meta.url),
  'utf8',
).replaceAll('\n', ' ');

it.each(DELTA_KINDS)(
  'an accepted item of %s is in the bundle, or has a warning, or is documented',
  async (kind) => {
    const scopes = fc.constantFrom('Global' as const, vcluster('ml'), node('n1'));
    const outcomes = new Set<string>();
    for (const [item, scope] of fc.sample(fc.tuple(ITEMS[kind], scopes), { seed: 7, numRuns: 120 })) {
      const warnings: string[] = [];
      const fixture = new JournalFixture({ rules: 'newest', onWarning: (text) => warnings.push(text) });
      fixture.assign('n1', 'ml');
      const { content, key, ...fields } = item;
      const stored = content === undefined ? {} : { value: fixture.storeContent(content) };
      try {
        fixture.submit(aCommit(scope, { [kind]: { [key]: { key, ...fields, ...stored } } }));
      } catch (error) {
        if (!isJournalStateError(error)) throw error;
        outcomes.add('refused');
        continue;
      }
      const name = `${kind} ${kind === 'services' ? canonicalKey(kind, key) : key}`;
      const isDelivered = (await deliveredNames(fixture)).includes(name);
      const exception = isDelivered ? undefined : exceptionFor(kind, item);
      if (exception !== undefined) expect(manual).toContain(exception);
      // Every node has a host name, also without a declaration.
      else if (key !== '/etc/hostname' || !isDelivered)
        expect(isDelivered, JSON.stringify([item, warnings])).toBe(
          warnings.every((text) => text.includes(': no effect: ')),
        );
      outcomes.add(isDelivered ? 'delivered' : 'omitted');
    }
    expect([...outcomes]).toEqual(
      expect.arrayContaining(['refused', kind === 'gpu' ? 'omitted' : 'delivered']),
    );
  },
);
