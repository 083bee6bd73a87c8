/** Verifies a snapshot after each type of command, as `verify` does. */
import { expect, it } from 'vitest';
import { JournalState, RULES_NEWEST, SYSTEM_IDENTITY, toDifferences } from '../src/index.ts';
import { SEAL_BYTES } from '../src/limits.ts';
import { parseChange } from '../src/parse/change.ts';
import type { JournalCommand, NodeCertificate } from '../src/index.ts';
import { nativeSha256 } from '../src/node/index.ts';
import { COMMAND_TYPES } from '../src/apply/commands.ts';
import {
  aCommit,
  aDelta,
  anEmergencyEnd,
  anEmergencyStart,
  anIdentity,
  anOperation,
  anOverlay,
  aPolicy,
  aRollback,
  at,
  node,
  restoreFrom,
  seq,
  vcluster,
} from '../src/testing/index.ts';

type CommandType = JournalCommand['type'];
type Fields<Type extends CommandType> = Omit<Extract<JournalCommand, { type: Type }>, 'type'>;

const author = anIdentity();
const key_id = '0'.repeat(16);
const hash = `sha256:${String(nativeSha256(Buffer.from('secret')))}`;
const hardware = { mac_address: 'aa:01', bmc_serial: '' };
const certificate = (serial: string): NodeCertificate => ({
  serial,
  expires_at: at(9_000),
  key_hash: serial,
});
const change = (value: string): Fields<'CommitChange'>['change'] =>
  parseChange({
    groups: [],
    moves: [],
    values: [{ scope: vcluster('ml'), state_delta: aDelta({ kernel: { 'vm.b': value } }) }],
  });

/** They run in this order. */
const SAMPLES: { readonly [Type in CommandType]: (journal: JournalState) => readonly Fields<Type>[] } = {
  RaiseFeatureLevel: () => [{}],
  AssignNode: () => [
    { node_id: 'n1', vcluster_id: 'ml' },
    { node_id: 'n2', vcluster_id: 'ml', author },
  ],
  SetGroup: () => [
    { name: 'gpu', node_ids: ['n1', 'n2'], author },
    { name: 'old', node_ids: ['n1'], author },
    { name: 'old', node_ids: null, author },
  ],
  AssignNodes: () => [
    { node_ids: ['n3', 'n4'], vcluster_id: 'ml', author },
    { node_ids: ['n2', 'n4'], vcluster_id: null, remove: true, author },
  ],
  AppendEntry: ({ entryCount }) => [
    { entry: aCommit(vcluster('ml'), { kernel: { 'vm.a': '1' } }) },
    { entry: aCommit(vcluster('ml'), { kernel: { 'vm.a': '2' } }, { ttl_seconds: 900 }) },
    { entry: aRollback(vcluster('ml'), entryCount) },
    { entry: anEmergencyStart(node('n1')) },
    { entry: anEmergencyEnd(node('n1')) },
  ],
  SetOverlay: (journal) => [{ overlay: anOverlay('ml', journal.vclusterVersion('ml') ?? 0) }],
  CommitChange: () => [
    { author, change: change('1') },
    {
      author,
      change: change('2'),
      rollout: { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1' },
    },
  ],
  StepRollout: ({ entryCount }) => [
    { author: SYSTEM_IDENTITY, rollout: { id: entryCount - 1, step: 'wave' }, nodes: ['n1'] },
    { author: SYSTEM_IDENTITY, rollout: { id: entryCount - 1, step: 'undo' } },
  ],
  UpdateNodeState: () => [{ node_id: 'n3', state: 'Drifted' }],
  ReportNodes: () => [
    {
      nodes: ['n1', 'n3'].map((node_id) => ({ node_id, booted_version: null })),
      differences: toDifferences([['files', '/etc/motd']]),
    },
  ],
  SetPolicy: () =>
    [true, false].map((two_person_approval) => ({
      vcluster_id: 'ml',
      policy: aPolicy('ml', { two_person_approval, audit_retention_days: 0 }),
      author,
    })),
  DecideApproval: ({ entryCount }) => [
    { pending: seq(entryCount - 1), approver: anIdentity({ principal: 'grace' }), decision: 'approved' },
  ],
  PublishAuthority: () => [{ authority: { certificate: 'a', expires_at: at(9_000) } }],
  RegisterNode: () => [{ node_id: 'n1', hardware, author }],
  EnrollNode: () => [{ node_id: 'n1', hardware, certificate: certificate('c1') }],
  RenewCertificate: () => [{ node_id: 'n1', replaces: 'c1', certificate: certificate('c2') }],
  RecordCertificates: ({ registry, clock }) => [
    {
      issued: [
        {
          node_id: 'n1',
          registered_at: registry.get('n1')?.registered_at ?? '',
          issued_at: clock,
          kind: 'Renewal',
          replaces: 'c2',
          certificate: certificate('c3'),
        },
      ],
    },
  ],
  MarkNodes: ({ clock }) => [{ nodes: [{ node_id: 'n1', last_seen: clock }], state: 'Inactive' }],
  RevokeNode: () => [{ node_id: 'n1', author }],
  StoreContent: () => [
    { author, data: btoa('secret') },
    { author, data: btoa('secret'), secret: true },
  ],
  SetSecretKey: () => [{ author, key_id }],
  ResealContents: () => [
    { key_id, contents: [{ hash, data: btoa('x'.repeat(SEAL_BYTES + 'secret'.length)) }] },
  ],
  EraseContent: () => [{ author, hash }],
  MoveCursor: () => [{ cursor: { name: 'loki', next_sequence: 1, detail: '' } }],
  // The last one starts a new segment, and only whole segments can be archived.
  RecordOperation: () =>
    Array.from({ length: 18 }, (_, id) => ({
      operation: anOperation(String(id), { detail: 'x'.repeat(60_000) }),
    })),
  ArchiveOperations: (journal) =>
    [...journal.operations()].slice(-2, -1).map((last) => ({
      part: {
        backup_created_at: at(0),
        end: last.audit_sequence + 1,
        hash: last.hash,
        timestamp: last.timestamp,
        url: 'file:///backup',
      },
    })),
  RecordActivity: () => [
    {
      batches: ['n1', 'new'].map((node_id) => ({
        node_id,
        stream: '0123456789abcdef',
        first: 0,
        records: (['unit', 'boot'] as const).map((type) => ({
          type,
          at: '2026-01-01T00:00:00.000Z',
          detail: type,
        })),
      })),
    },
  ],
  RevokeUser: () => [{ author, name: 'bob', message: 'left' }],
  NoteClock: () => [{ ahead_ms: 60_000, author }],
  SetClockBack: () => [{ author, by_ms: 60_000, first: seq(3) }],
};

it('has a sample of every type of command', () => {
  expect(Object.keys(SAMPLES).sort()).toEqual([...COMMAND_TYPES].sort());
});

it('finds no damage in the snapshot after any command', () => {
  const journal = new JournalState({ sha256: nativeSha256 });
  let seconds = 0;
  for (const [type, samples] of Object.entries(SAMPLES)) {
    for (const fields of samples(journal)) {
      const command = { type, ...fields } as JournalCommand;
      const { result } = journal.apply({ command, rules: RULES_NEWEST, time: at(seconds++) });
      expect(result, type).not.toHaveProperty('reason');
      expect(
        () => restoreFrom(journal.snapshot(), { replay: true, sha256: nativeSha256 } as object),
        type,
      ).not.toThrow();
    }
  }
});
