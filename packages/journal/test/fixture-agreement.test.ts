/** Gives the same declarations to `JournalFixture` and, through the client, to a member. */
import { JournalClient, type CommitTarget, type ConfigTarget } from '@pact-journal/journal-client';
import { DELTA_KINDS, deltaOf, type DeltaKind, type Scope } from '@pact-journal/journal-state';
import {
  aCommit,
  anEntry,
  anIdentity,
  JournalFixture,
  type DeclaredKeys,
} from '@pact-journal/journal-state/testing';
import { RaftNode, systemClock } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { RpcServer } from '@pact-journal/rpc-server';
import { expect, onTestFinished, test } from 'vitest';
import { seeded, type Random } from '../../journal-state/test/seeded.ts';
import { createJournalMachine, startJournal } from '../src/index.ts';

type Value = DeclaredKeys[string];
type Declared = Partial<Record<DeltaKind, DeclaredKeys>>;

const STEPS = 150;
const CONTENTS = ['hello\n', '{{node.name}}\n', '{{node.nme}}\n', '["a"]'];
const PLACES: readonly (readonly [ConfigTarget & CommitTarget, Scope])[] = [
  ['global', 'Global'],
  [{ vcluster: 'ml' }, { VCluster: 'ml' }],
  [{ node: 'n1' }, { Node: 'n1' }],
];
/** Several spellings of the same keys, and then a key that is refused. */
const KEYS: Readonly<Record<DeltaKind, readonly string[]>> = {
  kernel: [
    'vm.swappiness',
    'vm/swappiness',
    'net.ipv4.conf.eth0/5.rp_filter',
    'net/ipv4/conf/eth0.5/rp_filter',
    'vm swappiness',
  ],
  services: ['sshd', 'sshd.service', 'sshd.socket', 'getty@tty1', 'getty@tty1.service', 'ssh d'],
  files: ['/etc/motd', '/etc//motd', '/etc/motd/', '/etc/./motd', '/etc/ssh/../motd', '/etc/issue', 'motd'],
  mounts: ['/home', '/home/', '//home', '/scratch/../home', '/scratch', 'home'],
  network: ['eth0', 'ib0', 'eth 0'],
  packages: ['vim', 'slurmd', '-y'],
  gpu: ['0', '1', '01'],
};

/** Valid values, values that cause a warning, and invalid ones. */
function valuesWith(hashes: readonly string[]): Readonly<Record<DeltaKind, readonly NonNullable<Value>[]>> {
  const specs = [{ mode: 0o600 }, { template: true }, { syntax: 'json' }] as const;
  return {
    kernel: [1, '1', 10, '4096 8192', 'two\nlines', 1.5],
    services: ['enabled', 'disabled', 'masked', 'running', 'runing'],
    files: [
      ...hashes,
      ...hashes.flatMap((value) => specs.map((spec) => ({ value, spec }))),
      { spec: { type: 'absent' } },
      { action: 'Modify', spec: { mode: 0o640 } },
      `sha256:${'0'.repeat(64)}`,
      'some text',
    ],
    mounts: [
      { value: 'nas:/a', spec: { fs_type: 'nfs4' } },
      { spec: { fs_type: 'nfs4', source: 'nas:/b', read_only: true } } as never,
      { action: 'Modify', spec: { options: 'hard' } } as never,
      { action: 'Modify', cleared: ['options'] },
      { value: '//nas/a', spec: { fs_type: 'cifs', options: 'password=hunter2' } },
      'nas:/a',
    ],
    network: ['ip=dhcp', 'ip=10.0.0.1/24 mtu=9000', 'up', 'gw=10.0.0.1'],
    packages: ['*', '9.0-1', 9, 'latest'],
    gpu: ['A100', 80],
  };
}

function anyValue(random: Random, values: readonly NonNullable<Value>[]): Value {
  const value = random.pick(values);
  const fields = typeof value === 'object' ? value : { value: String(value) };
  const other = random.pick(values);
  return random.pick<Value>([
    value,
    value,
    fields,
    { ...fields, action: 'Modify' },
    { ...fields, previous: null },
    { ...fields, if_missing: true },
    { ...fields, previous: typeof other === 'object' ? 'nas:/a' : String(other) },
    random.pick<Value>([null, { action: 'Remove' }, { action: 'Unset' }]),
  ]);
}

function anyDeclaration(random: Random, values: ReturnType<typeof valuesWith>): Declared {
  const declared: Declared = {};
  for (let left = random.pick([1, 1, 2]); left > 0; left -= 1) {
    const kind = random.pick(DELTA_KINDS);
    declared[kind] = { ...declared[kind], [random.pick(KEYS[kind])]: anyValue(random, values[kind]) };
  }
  return declared;
}

async function startMember(): Promise<JournalClient> {
  const machine = createJournalMachine();
  const node = await RaftNode.start({
    id: 1,
    bootstrap: { members: [{ id: 1, address: '1' }] },
    stateMachine: machine,
    logStore: new MemoryLogStore(),
    snapshotStore: new MemorySnapshotStore(),
    transport: new MemoryNetwork({ clock: systemClock }).transport(1),
  });
  const journal = startJournal({ node, machine, admit: 'everyone' });
  const server = new RpcServer(journal.service);
  const { port } = await server.listen('127.0.0.1', 0);
  const client = new JournalClient({ endpoints: [`127.0.0.1:${String(port)}`] });
  onTestFinished(async () => {
    client.close();
    await journal.stop();
    await server.close();
    await node.stop();
  });
  await new Promise((resolve) => node.whileLeading(resolve));
  return client;
}

/** Returns the reason of a refusal, without the name of the call that the fixture and the client put before it. */
async function refusalOf(call: () => unknown): Promise<string | undefined> {
  try {
    await call();
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return error.message.replace(
      /^(?:AppendEntry was refused: \w+|committing|submitting a change|appending a Commit entry): /u,
      '',
    );
  }
}

/** Returns the fixture's configuration in the form of the client's `config`. */
function configOf({ journal }: JournalFixture, scope: Scope): object {
  const config = journal.effectiveConfig(scope);
  const itemsOf = (kind: DeltaKind): object =>
    Object.fromEntries(
      Array.from(config[kind], ([key, { value, spec }]) => [
        key,
        kind === 'files' || kind === 'mounts' ? { value, spec } : (value ?? ''),
      ]),
    );
  return Object.fromEntries(DELTA_KINDS.map((kind) => [kind, itemsOf(kind)]));
}

test.each([1, 2, 3])(
  'the fixture and a member have the same keys, values and refusals (seed %i)',
  async (seed) => {
    const random = seeded(seed);
    const client = await startMember();
    const author = anIdentity();
    const warnings: string[] = [];
    const fixture = new JournalFixture({ rules: 'newest', onWarning: (text) => warnings.push(text) });
    fixture.move('n1', 'ml');
    await client.submit({ move: ['n1'], to: 'ml', author }, { delivery: { now: true } });
    for (const text of CONTENTS) await client.storeContent(Buffer.from(text), author);
    const values = valuesWith(CONTENTS.map((text) => fixture.storeContent(text)));
    const outcomes = new Set<string>();

    for (let step = 0; step < STEPS; step += 1) {
      const [target, scope] = random.pick(PLACES);
      const declared = anyDeclaration(random, values);
      const what = JSON.stringify([step, scope, declared]);
      const submit = async (): Promise<void> => {
        const entry = anEntry({ scope, state_delta: deltaOf(declared) });
        const { notes } = await client.submit({ entry }, { delivery: { now: true } });
        expect(
          notes.filter((note) => /^\w+ [^:]+: (?:pact-node does not|not checked|no effect)/u.test(note)),
        ).toEqual(warnings);
      };
      const commit = (): Promise<unknown> => client.commit(target, declared, { author });

      warnings.length = 0;
      const expected = await refusalOf(() => fixture.submit(aCommit(scope, declared)));
      // `commit` only warns of what the validator finds.
      const isValid = warnings.length === 0 && !DELTA_KINDS.some((kind) => expected?.startsWith(`${kind} `));
      const call = isValid ? random.pick([commit, submit]) : submit;
      expect(await refusalOf(call), what).toBe(expected);
      if (expected === undefined)
        for (const [each, itsScope] of PLACES)
          expect(await client.config(each), what).toEqual(configOf(fixture, itsScope));
      outcomes.add(`${call.name} ${expected === undefined ? 'accepts' : 'refuses'}`);
    }
    expect([...outcomes].sort()).toEqual([
      'commit accepts',
      'commit refuses',
      'submit accepts',
      'submit refuses',
    ]);
  },
);
