/** Tests that a journal behaves the same whether its history is in memory or not. All sizes are tiny here. */
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { JournalState, RestoreBuilder, SYSTEM_IDENTITY, entrySeq, parseStateDelta } from '../../src/index.ts';
import { packParts } from '../../src/parse/change-parts.ts';
import { HistoryReadError, isColdSection } from '../../src/past/cold-store.ts';
import { journalOfWave } from '../../src/staged-journal.ts';
import type { CommandEnvelope, JournalCommand, JournalSnapshot, RestoreOptions } from '../../src/index.ts';
import { SegmentLog } from '../../src/past/segment-log.ts';
import { nativeSha256 as sha256 } from '../../src/node/index.ts';
import { OPERATION_IDS_MAX } from '../../src/past/layout.ts';
import { Past } from '../../src/past/past.ts';
import { PROPERTY_SCOPES, aimed, commandLogs } from '../../src/properties/index.ts';
import { aCommit, anIdentity, anOperation, aRollback, at, node, nodes } from '../../src/testing/index.ts';
import { seeded, type Random } from '../seeded.ts';

vi.mock('../../src/past/layout.ts', async (original) => ({
  ...(await original<object>()),
  PAGE_NUMBERS: 16,
  BLOCK_NUMBERS: 2,
  SECTION_ITEMS: 3,
  OPERATION_IDS_MAX: 2,
}));
vi.mock('../../src/limits.ts', async (original) => ({
  ...(await original<object>()),
  SEGMENT_RECORDS_MAX: 2,
  SEGMENT_SIZE_BYTES_MAX: 2048,
}));

const NODES = ['n1', 'n2', 'n3'];
const RAISE: CommandEnvelope = { command: { type: 'RaiseFeatureLevel' }, rules: 7, time: at(0) };
const PLAN = { healthy_seconds: 4, silent_seconds: 10, timeout_seconds: 120, waves: '1,100%' };

type Sections = ReadonlyMap<string, readonly string[]>;

const textsOf = ({ sections }: JournalSnapshot): Sections =>
  new Map(
    sections.map((each) => [each.key, Array.from(each.records(), (bytes) => Buffer.from(bytes).toString())]),
  );

/** Stores snapshots as a member does: a sealed section is written once, and must always have the same records. */
class Disk {
  readonly #sealed = new Map<string, readonly string[]>();
  sections: Sections = new Map();
  reads = 0;
  isBroken = false;

  readonly source = {
    read: (key: string): readonly Uint8Array[] => {
      const records = this.sections.get(key);
      if (this.isBroken || records === undefined) throw new Error('input/output error');
      this.reads += 1;
      return records.map((text) => Buffer.from(text));
    },
  };

  save(snapshot: JournalSnapshot): Sections {
    const sections = textsOf(snapshot);
    for (const { key, sealed } of snapshot.sections) {
      const records = sections.get(key) ?? [];
      if (sealed && this.#sealed.has(key))
        expect(records.join('\n'), key).toBe(this.#sealed.get(key)?.join('\n'));
      this.#sealed.set(key, records);
    }
    snapshot.release();
    return (this.sections = sections);
  }

  get history(): { source: Disk['source']; cacheSizeBytes: number } {
    return { source: this.source, cacheSizeBytes: 200 };
  }

  evict(journal: JournalState): void {
    journal.evict({ ...this.history, has: (key) => this.sections.has(key) });
  }

  restore(options: RestoreOptions = { history: this.history }): JournalState {
    const builder = new RestoreBuilder({ sha256, ...options });
    for (const [key, records] of this.sections) {
      if (!builder.wants(key)) continue;
      builder.section(key);
      for (const text of records) builder.record(Buffer.from(text));
    }
    return builder.finish();
  }
}

/** Returns a command of a kind that `commandLogs` does not have. */
function siteCommand(journal: JournalState, random: Random): JournalCommand {
  const author = anIdentity();
  const [rollout] = journal.rollouts.active;
  if (rollout !== undefined && random.chance(0.7)) {
    const next = NODES.filter((id) => !rollout.reached.has(id)).slice(0, 2);
    const onward = next.length > 0 ? 'wave' : 'complete';
    const step = rollout.isPaused
      ? 'resume'
      : random.pick([onward, onward, onward, 'undo', 'pause'] as const);
    const wave = step === 'wave' ? { nodes: next } : {};
    const by = step === 'wave' || step === 'complete' ? SYSTEM_IDENTITY : author;
    return { type: 'StepRollout', author: by, rollout: { id: rollout.id, step }, ...wave };
  }
  const scopes = [...PROPERTY_SCOPES, { Group: 'rack1' }];
  const parts = [...new Set([random.pick(scopes), random.pick(scopes)])].map((scope) => ({
    scope,
    delta: parseStateDelta({
      kernel: [{ action: 'Add', key: 'a', value: String(random.below(3)) }],
      files: [{ action: random.pick(['Add', 'Remove']), key: '/a', spec: { mode: 0o600 } }],
      network: [{ action: 'Add', key: 'eth0', value: random.pick(['mtu=1', 'mtu=2', 'inherit=yes up=1']) }],
    }),
  }));
  const groups = random.chance(0.5) ? [{ name: 'rack1', nodes: NODES.slice(random.below(3)) }] : [];
  const change = { groups, moves: [], values: packParts(parts) };
  return { type: 'CommitChange', author, change, ...(random.chance(0.25) ? { rollout: PLAN } : {}) };
}

/** Returns the commands that a leader appends for one of the log. */
function* proposed(journal: JournalState, next: CommandEnvelope, random: Random): Generator<CommandEnvelope> {
  const { time } = next;
  for (const command of journal.dueExpirations(time)) yield { command, time };
  if (random.chance(0.25)) yield { command: siteCommand(journal, random), time };
  if (random.chance(0.2)) {
    const operation = anOperation(`op${String(random.below(5))}`, { scope: node(random.pick(NODES)) });
    yield { command: { type: 'RecordOperation', operation }, time };
  }
  if (random.chance(0.2)) {
    const [node_id, vcluster_id] = [random.pick(NODES), random.pick(['ml', 'hpc', null])];
    yield { command: { type: 'AssignNode', node_id, vcluster_id }, time };
  }
  if (random.chance(0.1)) {
    const data = Buffer.from(String(random.below(9))).toString('base64');
    yield { command: { type: 'StoreContent', author: anIdentity(), data }, time };
  }
  yield aimed(journal, next);
}

function boots(journal: JournalState): unknown {
  return NODES.map((Node) => {
    const view = journalOfWave(journal, Node);
    const VCluster = view.assignment(Node) ?? 'ml';
    const { inventory } = view;
    return [
      [view.overlayInput(VCluster), view.overlay(VCluster), view.policy(VCluster)],
      [view.nodeDelta(Node), view.effectiveConfig({ Node }), inventory.items(Node, 'files')],
      [inventory.removedFiles({ Node }), inventory.removedFiles({ VCluster }), inventory.groupsOf(Node)],
    ];
  });
}

function answers(journal: JournalState): unknown {
  const all = Array.from({ length: journal.entryCount }, (_, sequence) => entrySeq(sequence));
  return [
    [...journal.entries({ author: 'ada' }), ...journal.entries({ entry_types: ['Rollback'] })],
    [...journal.entries({ scopes: [node('n1'), node('n2')] }), ...journal.search.changesFrom(0)],
    [...journal.operations({ scopes: [node('n1')] }), ...journal.nodes(), ...journal.declarations()],
    [journal.approvals(at(0)), journal.emergencies(at(0)), journal.dueExpirations(at(1e9)), journal.groups()],
    [journal.policyHistory('ml'), journal.history('kernel', 'a'), journal.history('network', 'eth0')],
    [...journal.vclusters(), ...NODES.map((id) => journal.assignments(id))],
    journal.rollouts.ids.map((id) => journal.rollouts.status(id)),
    all.map((sequence) => journal.review.decisionOn(sequence)?.sequence),
    PROPERTY_SCOPES.map((scope) => [
      Array.from(journal.entries({ scope, with_moves: true }), ({ sequence }) => sequence),
      [...journal.search.valueChanges({ kind: 'kernel', key: 'a', scope }), ...journal.blame(scope)],
      all
        .filter((sequence) => sequence % 9 === 0)
        .map((sequence) => journal.effectiveConfigAt(scope, sequence)),
    ]),
  ];
}

const json = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (each instanceof Map ? [...each] : each));

function journalAfter(commands: readonly JournalCommand[]): JournalState {
  const journal = new JournalState({ sha256 });
  journal.apply(RAISE);
  for (const command of commands)
    expect(journal.apply({ command, time: at(0) }).result.type).not.toBe('ValidationError');
  return journal;
}

const commit = (scope: Parameters<typeof aCommit>[0], value: number): JournalCommand => ({
  type: 'AppendEntry',
  entry: aCommit(scope, { kernel: { a: String(value) } }),
});

describe('a journal that is saved, evicted and restored', () => {
  it('has the results, digests, snapshots and answers of one that stays in memory', () => {
    const kinds = new Set<string>();
    fc.assert(
      fc.property(commandLogs(fc, { maxLength: 90 }), fc.nat(), (log, seed) => {
        const [random, disk, warm] = [seeded(seed), new Disk(), new JournalState({ sha256 })];
        let cold = new JournalState({ sha256 });
        // The snapshots before this command have the old formats.
        const raisedAt = random.below(Math.ceil(log.length / 2));
        let slow: { snapshot: JournalSnapshot; expected: Sections } | undefined;
        for (const [index, next] of log.entries()) {
          for (const envelope of [...(index === raisedAt ? [RAISE] : []), ...proposed(warm, next, random)])
            expect(json(cold.apply(envelope))).toBe(json(warm.apply(envelope)));
          expect(cold.digest()).toBe(warm.digest());
          if (!random.chance(0.15)) continue;
          if (slow !== undefined) expect(json(textsOf(slow.snapshot))).toBe(json(slow.expected));
          const expected = disk.save(warm.snapshot());
          expect(json(disk.save(cold.snapshot()))).toBe(json(expected));
          slow = { snapshot: warm.snapshot(), expected };
          if (random.chance(0.5)) cold = random.chance(0.7) ? disk.restore() : disk.restore({});
          disk.evict(cold);
          expect(cold.evictableBytes).toBe(0);
        }
        expect(json(answers(cold))).toBe(json(answers(warm)));
        for (const key of disk.save(warm.snapshot()).keys())
          if (isColdSection(key)) kinds.add(key.replace(/\/\d.*/, ''));
        disk.isBroken = true;
        expect(json(boots(disk.restore()))).toBe(json(boots(warm)));
        disk.isBroken = false;
        expect(disk.restore({ history: disk.history, replay: true }).digest()).toBe(warm.digest());
      }),
      { numRuns: 40 },
    );
    const indexes = ['assignments', 'entries', 'groups', 'links', 'lists', 'operations', 'versions'].map(
      (name) => `index/${name}`,
    );
    expect([...kinds]).toEqual(expect.arrayContaining(['contents', 'entries', 'operations', ...indexes]));
  });

  it('gives the right result or throws if the source fails, and then stays unusable', () => {
    let failures = 0;
    fc.assert(
      fc.property(commandLogs(fc), fc.nat(), (log, seed) => {
        const [random, disk, warm] = [seeded(seed), new Disk(), journalAfter([])];
        let cold = journalAfter([]);
        disk.isBroken = true;
        for (const next of log) {
          for (const envelope of proposed(warm, next, random)) {
            const expected = json(warm.apply(envelope));
            let outcome: string | undefined;
            try {
              outcome = json(cold.apply(envelope));
            } catch (error) {
              expect(error).toBeInstanceOf(HistoryReadError);
              expect(() => cold.apply(RAISE)).toThrow(HistoryReadError);
              expect(() => cold.snapshot()).toThrow(HistoryReadError);
              failures += 1;
            }
            if (outcome !== undefined) expect([outcome, cold.digest()]).toEqual([expected, warm.digest()]);
            if (outcome !== undefined && random.chance(0.9)) continue;
            disk.save(warm.snapshot());
            cold = disk.restore();
          }
        }
      }),
      { numRuns: 10 },
    );
    expect(failures).toBeGreaterThan(5);
  });

  it('commits without a read, and survives a query that fails', () => {
    const disk = new Disk();
    disk.save(
      journalAfter(Array.from({ length: 40 }, (_, value) => commit(nodes('n1', 'n2'), value))).snapshot(),
    );
    const journal = disk.restore();
    disk.isBroken = true;
    expect(() => journal.entry(entrySeq(0))).toThrow(
      /section entries\/0+-0+1 of the history: input\/output error/,
    );
    for (let value = 0; value < 40; value += 1)
      expect(journal.apply({ command: commit(node('n1'), value), time: at(0) }).result.type).toBe(
        'EntryAppended',
      );
    disk.isBroken = false;
    expect(journal.history('kernel', 'a', node('n1'))).toHaveLength(80);
  });

  it('knows where a node was, also if it has moved before the level was raised', () => {
    const [journal, old] = [journalAfter([]), new JournalState({ sha256 })];
    const names = Array.from({ length: 40 }, (_, number) => `v${String(number)}`);
    for (const [number, name] of names.entries()) {
      if (number === 20) old.apply(RAISE);
      const move = { type: 'AssignNodes', node_ids: NODES, vcluster_id: name, author: anIdentity() } as const;
      for (const command of [commit({ VCluster: name }, number), move])
        for (const each of [journal, old]) each.apply({ command, time: at(0) });
    }
    for (const each of [journal, old]) {
      const disk = new Disk();
      disk.save(each.snapshot());
      const restored = disk.restore({ history: disk.history, replay: true });
      expect(restored.assignments('n2').map(({ vcluster_id }) => vcluster_id)).toEqual(names);
      const valueAfter = (move: number): unknown =>
        restored.effectiveConfigAt(node('n2'), entrySeq(2 * move + 1)).kernel.get('a')?.value;
      expect(names.map((_, move) => `v${String(valueAfter(move))}`)).toEqual(names);
    }
  });

  it('rolls back by 600 versions with few reads', () => {
    const disk = new Disk();
    disk.save(journalAfter(Array.from({ length: 600 }, (_, value) => commit('Global', value))).snapshot());
    const journal = disk.restore();
    journal.apply({ command: { type: 'AppendEntry', entry: aRollback('Global', 3) }, time: at(0) });
    expect(journal.effectiveItem('Global', 'kernel', 'a')?.value).toBe('3');
    expect(disk.reads).toBeLessThan(80);
  });
});

it.each([
  [6, 0],
  [7, 1],
])('at level %i, the repetition of an old operation adds %i records', (rules, added) => {
  const journal = new JournalState({ sha256 });
  const record = (id: number): unknown =>
    journal.apply({
      command: { type: 'RecordOperation', operation: anOperation(`op${String(id)}`) },
      rules,
      time: at(0),
    });
  for (let id = 0; id <= OPERATION_IDS_MAX; id += 1) record(id);
  record(1);
  record(0);
  expect(journal.operationCount).toBe(OPERATION_IDS_MAX + 1 + added);
});

describe('a damaged snapshot in format 5', () => {
  const damaged = (key: RegExp, change: (text: string) => string | undefined): Disk => {
    const disk = new Disk();
    const commands = Array.from({ length: 9 }, (_, value): JournalCommand[] => [
      commit('Global', value),
      { type: 'RecordOperation', operation: anOperation(`op${String(value)}`) },
    ]);
    const sections = new Map(disk.save(journalAfter(commands.flat()).snapshot()));
    const found = [...sections.keys()].find((each) => key.test(each)) ?? '';
    const text = change(sections.get(found)?.join('\n') ?? '');
    if (text === undefined) sections.delete(found);
    else sections.set(found, text.split('\n'));
    disk.sections = sections;
    return disk;
  };

  it.each([
    [/^entries\/\d/, (text: string) => text.replace('"0"', '"7"'), /entry 0 does not have the hash/],
    [/^operations\/open/, (text: string) => text.replace('op8', 'op9'), /operation 8 does not have the hash/],
    [/^entries\/\d/, () => undefined, /comes where entries\/0+-0+1 belongs/],
    [/^tables\/policies/, () => undefined, /lacks the section tables\/policies/],
    [/^index\/entries\/\d/, (text: string) => text.replace('[', '[1,'), /does not belong here/],
    [/^shapes\/index\/links/, (text: string) => text.replace('[[', '[[1e12,'), /does not belong here/],
    [/^shapes\/operations/, () => '{"rows":["text"]}', /does not belong here/],
    [/^tables\/moves/, () => `{"rows":[["ml","${'x'.repeat(1e5)}"]]}`, /moves.*does not belong here/],
    [/^tables\/contents/, () => `{"rows":[${'['.repeat(1e4)}${']'.repeat(1e4)}]}`, /nested too deeply/],
    [
      /^tables\/approvals/,
      (text: string) => text.replace('"ended":[]', '"ended":""'),
      /does not belong here/,
    ],
    [/^scopes/, (text: string) => text.replace('[0,0,8,8', '[0,0,7,8'), /promises digest/],
  ])('is refused: %s, case %#', (key, change, message) => {
    expect(() => damaged(key, change).restore({})).toThrow(message);
  });

  it.each([
    [/^scopes/, (text: string) => text.replace('"8"', '"9"')],
    [/^index\/versions\/\d/, (text: string) => text.replace('[0,', '[1,')],
  ])('is refused after a replay: %s', (key, change) => {
    const disk = damaged(key, change);
    expect(() => disk.restore({ history: disk.history, replay: true })).toThrow(
      new RegExp(`section ${key.source.slice(1)}.*is not what follows from the entries`),
    );
  });
});

it('a list and a log with a replaced record return what was stored, after they were evicted', () => {
  const past = new Past();
  const [list, log] = [past.list(), past.log('contents', new SegmentLog())];
  const model = Array.from({ length: 99 }, (_, number) => number);
  for (const number of model) {
    list.push(number);
    log.append(Uint8Array.of(number));
  }
  const stored = new Map<string, Uint8Array[]>();
  const evict = (): void => {
    for (const part of past.cold.held) {
      expect(stored.has(part.key)).toBe(false);
      stored.set(part.key, [...past.cold.recordsOf(part)]);
    }
    past.cold.attach({ source: { read: (key) => stored.get(key) ?? [] }, cacheSizeBytes: 0 });
    past.cold.evict(() => true);
  };
  evict();
  for (const index of [5, 98]) log.replace(index, Uint8Array.of(200));
  evict();
  expect(model.map((index) => list.at(index))).toEqual(model);
  expect(model.map((index) => log.record(index)[0])).toEqual(model.with(5, 200).with(98, 200));
});

it.each([
  ['no ID', 'null', /section requests.*does not belong here/],
  ['deep lists', `${'['.repeat(1e4)}${']'.repeat(1e4)}`, /section requests.*nested too deeply/],
])('a snapshot is refused if a request has %s', (_, id, message) => {
  const journal = journalAfter([]);
  journal.apply({ command: commit('Global', 1), request_id: 'once', time: at(0) });
  const disk = new Disk();
  const sections = disk.save(journal.snapshot());
  disk.sections = new Map(
    Array.from(sections, ([key, records]) => [key, records.map((text) => text.replace('"once"', id))]),
  );
  expect(() => disk.restore({})).toThrow(message);
});
