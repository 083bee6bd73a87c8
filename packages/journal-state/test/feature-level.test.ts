import { describe, expect, it } from 'vitest';
import { DELTA_KINDS, encodeCommand, JournalState, RULES_NEWEST } from '@pact-journal/journal-state';
import type { ApplyOutcome, JournalCommand, NewConfigEntry, Scope } from '@pact-journal/journal-state';
import {
  aCommit,
  anApproval,
  anEnvelope,
  anIdentity,
  anOverlay,
  aPolicy,
  aRollback,
  aDelta,
  at,
  node,
  restoreFrom,
  vcluster,
} from '@pact-journal/journal-state/testing';

const ml = vcluster('ml');
const append = (entry: NewConfigEntry): JournalCommand => ({ type: 'AppendEntry', entry });

function apply(journal: JournalState, rules: number, command: JournalCommand, id?: string): ApplyOutcome {
  return journal.applyBytes(encodeCommand({ ...anEnvelope(command, at(0), id), rules }));
}

/** Returns a journal in which an earlier release has committed these entries. `n1` belongs to `ml`. */
function stored(...entries: readonly NewConfigEntry[]): JournalState {
  const journal = new JournalState();
  apply(journal, 0, { type: 'AssignNode', node_id: 'n1', vcluster_id: 'ml' });
  for (const entry of entries) apply(journal, 0, append(entry));
  return journal;
}

function commit(journal: JournalState, entry: NewConfigEntry): void {
  expect(apply(journal, RULES_NEWEST, append(entry)).result).toMatchObject({ type: 'EntryAppended' });
}

function values(journal: JournalState, scope: Scope): string[] {
  const config = journal.effectiveConfig(scope);
  return DELTA_KINDS.flatMap((kind) =>
    [...config[kind]].map(([key, { value }]) => `${key}=${String(value)}`),
  );
}

function formatOf(journal: JournalState): unknown {
  const [summary] = [...(journal.snapshot().sections[0]?.records() ?? [])];
  return (JSON.parse(new TextDecoder().decode(summary)) as { format: unknown }).format;
}

describe('the feature level', () => {
  it('is the newest version of the rules, decides the format of snapshots, and survives them', () => {
    const journal = new JournalState();
    const seen = [0, 2, 0, 4, 3].map((rules, turn) => {
      apply(journal, rules, append(aCommit(ml, { kernel: { a: String(turn) } })), `request-${String(turn)}`);
      const restored = restoreFrom(journal.snapshot());
      expect([restored.level.applied, restored.digest()]).toEqual([journal.level.applied, journal.digest()]);
      return [journal.level.applied, formatOf(journal)];
    });
    expect(seen).toEqual([
      [0, 1],
      [3, 2],
      [3, 2],
      [4, 4],
      [4, 4],
    ]);
  });

  it('discards the overlays when it rises, refuses late ones of level 0, and leaves the clock alone', () => {
    const journal = stored(aCommit(ml, { kernel: { a: '1' } }));
    const overlay = { type: 'SetOverlay', overlay: anOverlay('ml', 0) } as const;
    apply(journal, 0, overlay);
    const raise = encodeCommand(anEnvelope({ type: 'RaiseFeatureLevel' }, at(3600)));
    expect(journal.applyBytes(raise).changes.staleOverlays).toBe('all');
    expect([journal.overlay('ml'), journal.clock]).toEqual([undefined, at(0)]);
    expect(apply(journal, 0, overlay).result).toMatchObject({ code: 'overlayVersion' });
    expect(apply(journal, RULES_NEWEST, overlay).result).toEqual({ type: 'Ok' });
    expect(journal.applyBytes(raise).changes.staleOverlays).toEqual([]);
    expect(journal.overlay('ml')).toBeDefined();
  });
});

describe('a key that is stored in another spelling', () => {
  it.each([
    ['services', 'sshd', 'sshd.service'],
    ['services', 'sshd.service', 'sshd'],
    ['kernel', 'vm/swappiness', 'vm.swappiness'],
    ['mounts', '/home/', '/home'],
    ['files', '/etc/motd', '/etc//motd'],
  ] as const)('can be changed, overridden, found and removed: %s %s', (kind, old, key) => {
    const journal = stored(aCommit(ml, { [kind]: { [old]: { key: old, value: 'old' } } }));
    commit(journal, aCommit(ml, { [kind]: { [key]: { key, value: 'new' } } }));
    expect(values(journal, ml)).toEqual([`${old}=new`]);
    commit(journal, aCommit('Global', { [kind]: { [key]: { key, value: 'global' } } }));
    commit(journal, aCommit(node('n1'), { [kind]: { [key]: { key, value: 'own' } } }));
    expect(values(journal, node('n1'))).toEqual([`${old}=own`]);
    commit(journal, aCommit(node('n1'), { [kind]: { [key]: { key, action: 'Unset' } } }));
    expect(values(journal, node('n1'))).toEqual([`${old}=new`]);
    commit(journal, aCommit(ml, { [kind]: { [key]: { key, action: 'Remove' } } }));
    expect(values(journal, node('n1'))).toEqual([]);
    expect(journal.history(kind, key, ml).map(({ value }) => value)).toEqual(['old', 'new', null]);
    commit(
      journal,
      aRollback(ml, 0, { state_delta: aDelta({ [kind]: { [key]: { key, action: 'Unset' } } }) }),
    );
    expect(values(journal, ml)).toEqual([`${old}=old`]);
  });

  it.each([
    ['the same scope', ml],
    ['a wider scope', 'Global'],
  ] as const)('leaves one item if a second spelling is stored in %s', (_where, scope) => {
    const both = [
      aCommit(scope, { services: { sshd: { key: 'sshd', value: 'a' } } }),
      aCommit(ml, { services: { 'sshd.service': 'b' } }),
    ];
    const [changed, removed] = [stored(...both), stored(...both)];
    commit(changed, aCommit(ml, { services: { 'sshd.service': 'c' } }));
    commit(removed, aCommit(ml, { services: { 'sshd.service': null } }));
    expect([values(changed, ml), values(removed, ml)]).toEqual([['sshd.service=c'], []]);
  });

  it('gives way to the normal path of a file, because nodes get no other one', () => {
    const old = aCommit(ml, {
      files: { '/etc//key': { key: '/etc//key', value: 'old', spec: { mode: 0o600 } } },
    });
    const [changed, removed] = [stored(old), stored(old)];
    commit(changed, aCommit(ml, { files: { '/etc/key': { action: 'Modify', value: 'new' } } }));
    commit(removed, aCommit(ml, { files: { '/etc/key': null } }));
    expect([values(changed, ml), values(removed, ml)]).toEqual([['/etc/key=new'], []]);
    expect(changed.effectiveItem(ml, 'files', '/etc/key')?.spec).toEqual({ mode: 0o600 });
  });

  it('is the one that `previous` is compared with', () => {
    const journal = stored(aCommit(ml, { services: { sshd: { key: 'sshd', value: 'enabled' } } }));
    const entry = aCommit(ml, { services: { 'sshd.service': { value: 'masked', previous: 'disabled' } } });
    const command = { type: 'AppendEntry', entry, check_previous: true } as const;
    expect(journal.check(command)).toMatchObject({ code: 'previousChanged' });
    expect(apply(journal, RULES_NEWEST, command).result).toMatchObject({ code: 'previousChanged' });
  });

  it('stays a separate key in the logs of earlier versions', () => {
    const journal = stored(aCommit(ml, { services: { sshd: { key: 'sshd', value: 'a' } } }));
    apply(journal, 3, append(aCommit(ml, { services: { 'sshd.service': 'b' } })));
    expect(values(journal, ml)).toEqual(['sshd=a', 'sshd.service=b']);
  });
});

describe('a request ID of a log without versions', () => {
  const change = aCommit(ml, { kernel: { a: '1' } });
  const policy = aPolicy('ml', { two_person_approval: true });
  const requests: readonly JournalCommand[] = [
    append(change),
    { type: 'SetPolicy', vcluster_id: 'ml', policy, author: anIdentity() },
    append(aCommit(ml, { kernel: { a: '2' } })),
    anApproval(2),
  ];

  it('gets the first answer when its author repeats the command', () => {
    const before = new JournalState();
    const first = requests.map((command, id) => apply(before, 0, command, String(id)).result);
    const journal = restoreFrom(before.snapshot());
    expect(requests.map((command, id) => apply(journal, RULES_NEWEST, command, String(id)).result)).toEqual(
      first,
    );
    expect(journal.entryCount).toBe(requests.length);
  });

  it.each([
    ['another author', { ...change, author: anIdentity({ principal: 'grace' }) }],
    ['another change', aCommit(ml, { kernel: { a: '2' } })],
    ['another scope', { ...change, scope: node('n1') }],
  ])('does not swallow %s', (_what, entry) => {
    const journal = new JournalState();
    apply(journal, 0, append(change), 'job-1');
    expect(apply(journal, RULES_NEWEST, append(entry), 'job-1').result).toMatchObject({ sequence: 1 });
  });
});
