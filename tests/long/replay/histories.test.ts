/** The manual's client follows seeded histories, as an administrator and as a tenant. */
import { changesConfiguration } from '@pact-journal/journal-state';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { People } from '../../support/server/people.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { FEATURES, History, NODES } from './history.ts';
import {
  effective,
  SOURCE,
  usePythonClient,
  type Step,
  type Values,
} from '../../system/replay/python-client.ts';
import { securedJournal } from './secured-journal.ts';

const pythonClient = usePythonClient();

test('the client has at most 80 lines', () => {
  expect(SOURCE.trimEnd().split('\n').length).toBeLessThanOrEqual(80);
});

test.for([1, 2])(
  'the client has the values of GetEffectiveConfig after each entry (seed %i)',
  { timeout: 300_000 },
  async (seed, context) => {
    const python = await pythonClient(context);
    const journal = await securedJournal(NODES);
    const { state } = journal;
    const expected: Record<string, Values>[] = [];
    const ofAdmin: Step[] = [];
    const ofTenant: Step[] = [];

    /** A tenant's copy is right for the nodes that it has now, for the times when it had them. */
    const tenantNodesAt = (sequence: number) =>
      NODES.filter(
        (node) => state.assignment(node) === 'lab' && ofAdmin[sequence]?.vclusters[node] === 'lab',
      );

    function expectRight(who: string, step: Step | undefined, sequence: number, nodes: readonly string[]) {
      for (const node of nodes)
        expect(
          step?.values[node] ?? {},
          `${who}: ${node} after ${JSON.stringify(state.entry(sequence))}`,
        ).toEqual(expected[sequence]?.[node]);
    }

    /** An entry that the tenant does not get must leave its nodes as they are. */
    function expectTenantRight(who: string, steps: readonly Step[], from: number) {
      for (let sequence = from; sequence < state.entryCount; sequence += 1) {
        const step = steps.findLast((each) => each.sequence <= sequence);
        expectRight(who, step, sequence, tenantNodesAt(sequence));
      }
      expect(steps.filter(({ raw }) => raw.includes('hidden')).map(({ raw }) => raw)).toEqual([]);
    }

    await new History(journal, seed).write(2, async () => {
      const from = ofAdmin.length;
      for (const step of await python.read(`admin ${seed}`, journal.target('admin'), NODES)) {
        const values = NODES.map(
          async (node) => [node, await effective(journal.admin, node, step.sequence)] as const,
        );
        expected.push(Object.fromEntries(await Promise.all(values)));
        ofAdmin.push(step);
        expectRight('the administrator', step, step.sequence, NODES);
      }
      expect(ofAdmin).toHaveLength(state.entryCount);
      ofTenant.push(...(await python.read(`tenant ${seed}`, journal.target('tenant'), NODES)));
      expectTenantRight('the tenant', ofTenant, from);
    });

    const entries = [...state.entries({})];
    expect(Object.keys(FEATURES).filter((name) => !entries.some((entry) => FEATURES[name]?.(entry)))).toEqual(
      [],
    );
    expect(state.rollouts.active).not.toEqual([]);
    expect(ofAdmin.some(({ raw }) => raw.includes('hidden'))).toBe(true);

    const ofLateTenant = await python.read(`late tenant ${seed}`, journal.target('tenant'), NODES);
    expectTenantRight('a tenant that starts late', ofLateTenant, 0);

    const links = entries
      .filter(({ entry_type }) => changesConfiguration(entry_type))
      .map(({ sequence }) => sequence);
    const last = links.at(-1) ?? expect.fail();
    const chain = await python.readChain(`chain ${seed}`, last, NODES, journal.caller('admin'));
    expect(chain.map(({ sequence }) => sequence)).toEqual(links);
    for (const step of chain) expectRight('the chain', step, step.sequence, NODES);
    for (const step of await python.readChain(
      `tenant's chain ${seed}`,
      last,
      NODES,
      journal.caller('tenant'),
    )) {
      expectRight("the tenant's chain", step, step.sequence, tenantNodesAt(step.sequence));
      expect(step.raw).not.toContain('hidden');
    }

    const present = tenantNodesAt(state.entryCount - 1).map(
      (node) => [node, expected.at(-1)?.[node]] as const,
    );
    for (const who of ['admin', 'tenant'] as const) {
      python.deleteCopy();
      expect(await python.print(journal.target(who), 'lab')).toEqual(Object.fromEntries(present));
    }
  },
);

test("the client reads with a tenant's certificate, and fails without credentials", async (context) => {
  const python = await pythonClient(context);
  const cluster = await SecuredCluster.start({ computeNodes: [], users: true });
  onTestFinished(() => cluster.stop());
  const people = await People.of(cluster, { admin: ['pact-platform-admin'] });
  for (const line of [
    'node assign n1 lab --create',
    'node assign n2 far --create',
    'set kernel vm.a 1 --global',
  ])
    await people.done('admin', ...line.split(' '));
  await runHere(['certs', 'issue', 'ann', '--role', 'pact-viewer-lab', '--dir', cluster.folder]);
  const anonymous = { address: cluster.only.grpc, env: { PACT_CA: cluster.file('server-ca.pem') } };
  await expect(python.print(anonymous, 'lab')).rejects.toThrow('UNAUTHENTICATED');
  const [PACT_CERT, PACT_KEY] = [cluster.file('user-ann/client.pem'), cluster.file('user-ann/client.key')];
  const ann = { ...anonymous, env: { ...anonymous.env, PACT_CERT, PACT_KEY } };
  expect(await python.print(ann, 'lab')).toEqual({ n1: { 'kernel vm.a': { value: '1' } } });
  expect(await python.print(ann, 'far')).toEqual({});
});
