/**
 * After an import, each node boots with the values of the file, whatever was committed, moved or rolled back before.
 * `PACT_ROUNDS=1000` tries more sequences.
 */
import { JournalClient } from '@pact-journal/journal-client';
import { entrySeq, type Scope } from '@pact-journal/journal-state';
import { aCommit, aRollback } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { readSource, wantedBy, Omissions } from '@pact-journal/site-config/internal/import';
import { applyPlan } from '../src/import/apply-plan.ts';
import { isEmpty, planOf, type Plan } from '../src/import/plan.ts';
import { startJournal, type RunningJournal } from './journal-process.ts';

const ROUNDS = Number(process.env['PACT_ROUNDS'] ?? 50);
const NODES = ['n1', 'n2', 'n3'] as const;
const VCLUSTERS = ['cpu', 'gpu'] as const;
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
  readonly sysctls: Sysctls | undefined;
}
interface Inventory {
  readonly groups: Readonly<Record<(typeof VCLUSTERS)[number], Sysctls>>;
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
  sysctls: fc.option(sysctls, { nil: undefined }),
});
const inventories: fc.Arbitrary<Inventory> = fc.record({
  groups: fc.record({ cpu: sysctls, gpu: sysctls }),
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
);

// -- the import ---------------------------------------------------------------------------------------------------

function textOf({ groups, hosts }: Inventory): string {
  const children = VCLUSTERS.map((name) => {
    const members = Object.entries(hosts).filter(([, { vcluster }]) => vcluster === name);
    const variables = members.map(([node, own]) => [node, own.sysctls ? { sysctl: own.sysctls } : {}]);
    return [name, { hosts: Object.fromEntries(variables) as unknown, vars: { sysctl: groups[name] } }];
  });
  return stringify({ all: { children: Object.fromEntries(children) as unknown } });
}

function planFor(inventory: Inventory): Promise<Plan> {
  const omitted = new Omissions();
  const source = readSource({ name: 'hosts.yaml', text: textOf(inventory) }, omitted);
  return planOf(client, wantedBy(source, undefined, omitted));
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
      await applyPlan(client, await planFor(inventory), { author, message: 'import' });
      for (const [name, { vcluster, sysctls: own }] of Object.entries(inventory.hosts))
        expect(await bootedSysctls(name)).toMatchObject(own ?? inventory.groups[vcluster]);
      expect(isEmpty(await planFor(inventory))).toBe(true);
    }),
    { numRuns: ROUNDS },
  );
}, 600_000);
