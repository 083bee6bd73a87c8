/** Random commands for a site with four nodes. */
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { toEnd, type Proposed } from '@pact-journal/journal-state/internal/config';
import type { DeltaItem, DeltaKind, EntrySeq, JournalCommand } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anIdentity,
  aRollback,
  nodes,
  type DeclaredKeys,
} from '@pact-journal/journal-state/testing';
import { LIQUID, type Site } from './site.ts';

export const NODES = ['n1', 'n2', 'n3', 'n4'];
export const SECRET = 'hunter';

export type Pick = <Value>(...values: readonly Value[]) => Value;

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

export function randomCommand(site: Site, pick: Pick): JournalCommand {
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
        ? { type: 'CommitChange', author, change: toEnd(journal.config.inverseSteps(earlier)) }
        : commit();
    },
  )();
}

export const proposedBy = (command: JournalCommand): Proposed =>
  command.type === 'AppendEntry'
    ? command.entry
    : { ...aCommit('Global'), ...(command.type === 'CommitChange' && { change: command.change }) };
