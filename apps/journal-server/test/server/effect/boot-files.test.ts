/** For random changes, the effect equals the difference between what the nodes really get before and after. */
import { gunzipSync } from 'node:zlib';
import { BootFiles, VERSION_PATH } from '@pact-journal/boot-files';
import { buildBundle } from '@pact-journal/boot-files/internal/plans';
import { unitOf } from '@pact-journal/boot-files/internal/translation';
import { parseChange } from '@pact-journal/journal-state';
import type {
  DeltaItem,
  DeltaKind,
  Effect,
  EntrySeq,
  Hosts,
  JournalCommand,
  Proposed,
} from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anIdentity,
  aRollback,
  nodes,
  type DeclaredKeys,
} from '@pact-journal/journal-state/testing';
import { parseHostList } from '@pact-journal/site-config/internal/host-list';
import { applyPatch } from 'diff';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { LIQUID, Site } from './site.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];
const SECRET = 'hunter';

type Pick = <Value>(...values: readonly Value[]) => Value;

function randomDelta(site: Site, pick: Pick): { [Kind in DeltaKind]?: DeclaredKeys } {
  const lines = (): string =>
    Array.from({ length: pick(0, 2, 12) }, (_, at) => `line ${String(pick(at, at, at, 99))}\n`).join('');
  const file = (content: string, spec: object = {}, isSecret = false): Partial<DeltaItem> => ({
    action: 'Add',
    value: site.store(content, isSecret),
    spec: { ...spec, ...pick({}, { restart: ['slurmd'] }, { reload: ['sshd'] }, { mode: 0o640 }) },
  });
  const anyFile = (): Partial<DeltaItem> =>
    pick<() => Partial<DeltaItem>>(
      () => file(lines() + pick('', 'end')),
      () => file(`name {{node.name}}\nin {{vcluster.name}}\n${lines()}`, { template: true }),
      () => file(`rack {{variables.rack}}\n${lines()}`, { template: true }),
      () =>
        file(
          '{% for n in nodes %}{{ n.name }} {{ n.address | default: "-" }} {{ n.groups | join: "+" }}\n{% endfor %}',
          LIQUID,
        ),
      () => file('{{ node.address | default: node.name }} {{ node.vcluster }}\n', LIQUID),
      () => file(`${SECRET}${pick('1', '2')}`, {}, true),
      () => file(`${SECRET} {{variables.rack}}`, { template: true }, true),
      () => ({
        action: 'Add',
        value: null,
        spec: pick({ type: 'directory' }, { type: 'absent' }, { type: 'link', target: '/x' }),
      }),
    )();
  const mount = { fs_type: 'nfs', source: 'fs:/a', options: pick('rw', 'ro'), read_only: false };
  const [kind, key, item] = pick<() => readonly [DeltaKind, string, Partial<DeltaItem>]>(
    () => ['files', pick('/etc/a', '/etc/b'), anyFile()],
    () => ['files', pick('/etc/a', '/etc/a/below', '/etc/systemd/system/x.service'), anyFile()],
    () => ['files', '/etc/pact/variables/rack', pick(file('r1'), file('r2'), file(`${SECRET}3`, {}, true))],
    () => ['files', pick('/etc/hostname', '/etc/pact/cmdline'), file(pick('one\n', 'two\n'))],
    () => ['kernel', pick('vm.a', 'vm.b'), { value: pick('1', '2', '3') }],
    () => ['services', 'x.service', { value: pick('enabled', 'disabled', 'masked') }],
    () => ['mounts', '/a', { value: mount.source, spec: mount }],
    () => [
      'network',
      'eth0',
      { value: pick('ip=10.0.0.1/24', 'ip=10.0.0.2/24 mtu=9000', 'inherit=yes ip=10.0.0.3/24') },
    ],
  )();
  const declared = pick<Partial<DeltaItem>>(
    item,
    item,
    item,
    item,
    { action: 'Remove', value: null },
    { action: 'Unset', value: null },
  );
  return { [kind]: { [key]: { action: 'Add', ...declared } } };
}

function randomCommand(site: Site, pick: Pick): JournalCommand {
  const { journal } = site;
  const [author, Node] = [anIdentity(), pick(...NODES)];
  const scope = pick(
    'Global' as const,
    { VCluster: 'a' },
    { VCluster: 'b' },
    { Node },
    nodes('n1', 'n2', 'n3'),
  );
  const earlier = pick(...Array.from({ length: journal.entryCount }, (_, at) => at as EntrySeq));
  const change = (parts: object): JournalCommand => ({
    type: 'CommitChange',
    author,
    change: parseChange({ groups: [], moves: [], values: [], ...parts }),
  });
  const commit = (): JournalCommand => ({
    type: 'AppendEntry',
    entry: aCommit(scope, { ...randomDelta(site, pick), ...randomDelta(site, pick) }),
  });
  const from = journal.assignment(Node);
  return pick<() => JournalCommand>(
    commit,
    commit,
    commit,
    () => ({ type: 'AppendEntry', entry: aRollback(scope, earlier) }),
    () =>
      change({
        values: [{ Group: pick('g', 'h') }, scope].map((each) => ({
          scope: each,
          state_delta: aDelta(randomDelta(site, pick)),
        })),
      }),
    () =>
      change({
        groups: [
          { name: pick('g', 'h'), nodes: pick(['n1'], ['n1', 'n4'], ['n2', 'n3'], null), order: pick(0, 1) },
        ],
      }),
    () => change({ moves: [{ from, nodes: [Node], to: from === 'a' ? 'b' : 'a' }] }),
    () => {
      const isUndoable = journal.entry(earlier)?.entry_type === 'Commit' && earlier >= NODES.length;
      return isUndoable
        ? { type: 'CommitChange', author, change: journal.changes.inverse(earlier) }
        : commit();
    },
  )();
}

/** The files in a tar, by path. */
function untar(tar: Buffer): ReadonlyMap<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (let at = 0; (tar[at] ?? 0) !== 0;) {
    const size = Number.parseInt(tar.toString('latin1', at + 124, at + 135), 8);
    files.set(
      `/${tar.toString('utf8', at, at + 100).replace(/\0.*/su, '')}`.replace('/./', '/'),
      tar.subarray(at + 512, at + 512 + size),
    );
    at += 512 + Math.ceil(size / 512) * 512;
  }
  return files;
}

interface Booted {
  /** The archive. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The manifest of `pact-node`, by type and first argument. */
  readonly manifest: ReadonlyMap<
    string,
    { readonly type: string; readonly name: string; readonly jobs: string; readonly args: readonly string[] }
  >;
}

async function boot(site: Site, id: string): Promise<Booted> {
  const boots = new BootFiles({ view: () => site.journal });
  const bundle = untar(gunzipSync(Buffer.concat(await buildBundle(await boots.bundle(id).plan()).read(''))));
  const lines = [...bundle]
    .flatMap(([path, content]) =>
      path.startsWith('/parts/') ? [...untar(content)] : [[path, content] as const],
    )
    .filter(([path]) => path.startsWith('/lists/'))
    .flatMap(([, content]) => content.toString().split('\n').filter(Boolean))
    .map((line) => line.split('\u001F'));
  return {
    files: untar(Buffer.concat(await boots.archive(id).read('tar'))),
    manifest: new Map(
      lines.map(([id = '', type = '', name = '', jobs = '', ...args]) => [id, { type, name, jobs, args }]),
    ),
  };
}

const has = ({ nodes: list }: Hosts, id: string): boolean =>
  list !== '' && parseHostList('nodes', list).includes(id);

function compare(effect: Effect, id: string, before: Booted, after: Booted): number {
  const items = effect.parts
    .filter((part) => has(part, id))
    .flatMap((part) => part.items)
    .filter((item) => item.same_value !== true);
  const shown = new Map(
    items.map((item) => [`${item.kind} ${item.kind === 'services' ? unitOf(item.key) : item.key}`, item]),
  );
  expect(shown.size, 'each key appears once').toBe(items.length);
  expect(has(effect, id)).toBe(items.length > 0);

  const differing = new Set<string>();
  const actions = new Set<string>();
  const omitted = new Set(
    [...after.manifest.values()].filter(({ type }) => type === 'omitted').map(({ name }) => name),
  );
  for (const key of new Set([...before.manifest.keys(), ...after.manifest.keys()])) {
    const [old, now] = [before.manifest.get(key), after.manifest.get(key)];
    const { type = '', name = '', jobs = '', args = [] } = now ?? old ?? {};
    if (name === '' || type === 'omitted' || old?.args.join() === now?.args.join()) continue;
    differing.add(name);
    if (type === 'sysctl')
      expect([shown.get(name)?.previous, shown.get(name)?.value]).toEqual([
        old?.args[1] ?? null,
        now?.args[1] ?? null,
      ]);
    if (
      type === 'unit' &&
      now !== undefined &&
      (old === undefined || [old, now].some((each) => each.args[1] === 'enabled'))
    )
      actions.add(`${args[1] === 'enabled' ? 'start' : 'stop'} ${String(args[0])}`);
    if (omitted.has(name)) {
      if (type === 'interface') actions.add(`reboot ${name}`);
      continue;
    }
    if (/^(?:interface|hostname|cmdline)$/u.test(type) || (type === 'mount' && old && now))
      actions.add(`reboot ${name}`);
    for (const job of jobs.split(' ')) if (/^re/u.test(job)) actions.add(job.replace('/', ' '));
  }
  for (const name of differing) expect([...shown.keys()], id).toContain(name);
  const announced = effect.actions
    .filter((each) => has(each, id))
    .map(({ action, name }) => `${action} ${name}`);
  expect(announced.toSorted(), JSON.stringify([id, items])).toEqual([...actions].sort());

  for (const [name, { kind, key, diff, note, left_out, value, previous, spec, previous_spec }] of shown) {
    const isDeclaredAnew = JSON.stringify([value, spec]) !== JSON.stringify([previous, previous_spec]);
    if (!isDeclaredAnew && left_out === undefined) expect([...differing], id).toContain(name);
    if (kind !== 'files' || key === VERSION_PATH) continue;
    const [old = '', now = ''] = [before, after].map(({ files }) => files.get(key)?.toString());
    if (left_out !== undefined) expect(now).toBe('');
    else if (note !== undefined) expect(note).toContain('secret');
    else if (diff?.[0]?.startsWith('@') === false) {
      const signed = (sign: string): readonly string[] =>
        diff.filter((line) => line.startsWith(sign)).map((line) => line.slice(1));
      const sorted = (text: string, more: readonly string[]): readonly string[] =>
        [...text.split('\n').filter(Boolean), ...more].sort();
      expect(sorted(old, signed('+'))).toEqual(sorted(now, signed('-')));
    } else
      expect(diff === undefined ? old : applyPatch(old, `${diff.join('\n')}\n`), `${id} ${key}`).toBe(now);
  }
  return differing.size;
}

test('the effect of a random change equals the difference between the boot files, before and after its commit', async () => {
  let differences = 0;
  await fc.assert(
    fc.asyncProperty(fc.infiniteStream(fc.noBias(fc.nat())), async (numbers) => {
      const pick: Pick = (...values) => values[(numbers.next().value as number) % values.length] as never;
      const site = new Site();
      for (const id of NODES) site.move(id, id === 'n4' ? 'b' : 'a');
      const effects = new Map<number, Effect>();
      let before = await Promise.all(NODES.map((id) => boot(site, id)));
      for (let step = 0; step < 25; step += 1) {
        const command = randomCommand(site, pick);
        if (site.journal.check(command) !== undefined) continue;
        const proposed: Proposed =
          command.type === 'AppendEntry'
            ? command.entry
            : { ...aCommit('Global'), ...(command.type === 'CommitChange' && { change: command.change }) };
        const effect = site.proposed(proposed);
        effects.set(site.journal.entryCount, effect);
        expect(site.try(command).result.type).toBe('EntryAppended');
        const after = await Promise.all(NODES.map((id) => boot(site, id)));
        for (const [at, id] of NODES.entries())
          differences += compare(effect, id, before[at] as Booted, after[at] as Booted);
        expect(JSON.stringify(effect)).not.toContain(SECRET);
        before = after;
      }
      // A stored entry shows what its preview showed, whatever has happened since.
      for (const [sequence, effect] of effects) expect(site.stored(sequence)).toEqual(effect);
    }),
    { numRuns: 8 },
  );
  expect(differences).toBeGreaterThan(200);
});
