/**
 * After an import, each node boots with the values of the file, whatever was committed, moved or rolled back before.
 * `PACT_ROUNDS=1000` tries more sequences.
 */
import { JournalClient } from '@pact-journal/journal-client';
import { emptyDelta, entrySeq, type Scope } from '@pact-journal/journal-state';
import { aCommit, aRollback } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

const ROUNDS = Number(process.env['PACT_ROUNDS'] ?? 30);
const NODES = ['n1', 'n2', 'n3'] as const;
const VCLUSTERS = ['cpu', 'gpu'] as const;
const GROUPS = ['rack', 'other'] as const;
const KEYS = ['vm.a', 'vm.b', 'vm.c'] as const;
const SCOPES: readonly Scope[] = [
  'Global',
  ...VCLUSTERS.map((VCluster) => ({ VCluster })),
  ...NODES.map((Node) => ({ Node })),
];
const author = { principal: 'ann', principal_type: 'Human', role: 'admin' } as const;

type Sysctls = Readonly<Record<string, string>>;
interface Host {
  readonly vcluster: (typeof VCLUSTERS)[number];
  readonly isInRack: boolean;
  readonly sysctls: Sysctls | undefined;
}
interface Inventory {
  readonly groups: Readonly<Record<(typeof VCLUSTERS)[number] | 'rack', Sysctls>>;
  readonly hosts: Readonly<Record<(typeof NODES)[number], Host>>;
}

let journal: RunningJournal;
let client: JournalClient;

beforeAll(async () => {
  journal = await startJournal();
  client = new JournalClient({ endpoints: journal.endpoints });
});

afterAll(async () => {
  client.close();
  await journal.stop();
});

// -- random inventories and changes -------------------------------------------------------------------------------

const value = fc.constantFrom('1', '2', '3');
const sysctls: fc.Arbitrary<Sysctls> = fc.dictionary(fc.constantFrom(...KEYS), value);
const host: fc.Arbitrary<Host> = fc.record({
  vcluster: fc.constantFrom(...VCLUSTERS),
  isInRack: fc.boolean(),
  sysctls: fc.option(sysctls, { nil: undefined }),
});
const inventories: fc.Arbitrary<Inventory> = fc.record({
  groups: fc.record({ cpu: sysctls, gpu: sysctls, rack: sysctls }),
  hosts: fc.record({ n1: host, n2: host, n3: host }),
});

type Change = () => Promise<unknown>;

const scope = fc.constantFrom(...SCOPES);
const item = fc.record({
  action: fc.constantFrom('Add' as const, 'Remove' as const, 'Unset' as const),
  key: fc.constantFrom(...KEYS),
  value,
});
const changes: fc.Arbitrary<Change> = fc.oneof(
  fc
    .record({ scope, item })
    .map((to) => () => client.append(aCommit(to.scope, { kernel: { [to.item.key]: to.item } }))),
  fc.record({ scope, back: fc.integer({ min: 1, max: 8 }) }).map((to) => async () => {
    const { entries } = await client.status();
    if (entries >= to.back) await client.append(aRollback(to.scope, entrySeq(entries - to.back)));
  }),
  fc
    .record({ node: fc.constantFrom(...NODES), vcluster: fc.constantFrom(...VCLUSTERS) })
    .map((to) => () => client.assignNode(to.node, to.vcluster, { author })),
  fc
    .record({
      name: fc.constantFrom(...GROUPS),
      nodes: fc.subarray([...NODES, 'outside'], { minLength: 1 }),
      item,
    })
    .map(
      (to) => () =>
        client.submit({
          change: {
            groups: [{ name: to.name, nodes: to.nodes }],
            moves: [],
            values: [
              {
                scope: { Group: to.name },
                state_delta: { ...emptyDelta(), kernel: [{ ...to.item, action: 'Add', previous: null }] },
              },
            ],
          },
          author,
        }),
    ),
);

// -- the import ---------------------------------------------------------------------------------------------------

function textOf({ groups, hosts }: Inventory): string {
  const children = [...VCLUSTERS, 'rack' as const].map((name) => {
    const members = Object.entries(hosts).filter(
      ([, { vcluster, isInRack }]) => vcluster === name || (name === 'rack' && isInRack),
    );
    const variables = members.map(([node, own]) => [node, own.sysctls ? { sysctl: own.sysctls } : {}]);
    return [name, { hosts: Object.fromEntries(variables) as unknown, vars: { sysctl: groups[name] } }];
  });
  return stringify({ all: { children: Object.fromEntries(children) as unknown } });
}

function load(inventory: Inventory, option: string): Promise<CliResult> {
  const used = [...new Set(Object.values(inventory.hosts).map(({ vcluster }) => vcluster))];
  return runHere(['node', 'import', '-', '--vcluster-from', used.join(), '--create', option], {
    env: journal.env,
    stdin: textOf(inventory),
  });
}

async function bootedSysctls(Node: string): Promise<Sysctls> {
  const values: Record<string, string> = {};
  for await (const each of client.effectiveConfig({ Node })) values[each.key] = each.value ?? '';
  return values;
}

test('each node boots with the values of the file', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(changes, { maxLength: 4 }), inventories, async (before, inventory) => {
      for (const change of before) await change();
      expect(await load(inventory, '--yes')).toMatchObject({ code: 0, stderr: '' });
      for (const [name, { vcluster, isInRack, sysctls: own }] of Object.entries(inventory.hosts))
        expect(await bootedSysctls(name)).toMatchObject(
          own ?? inventory.groups[isInRack ? 'rack' : vcluster],
        );
      expect(await load(inventory, '--plan')).toMatchObject({ code: 0 });
    }),
    { numRuns: ROUNDS },
  );
}, 600_000);
