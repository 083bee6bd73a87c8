/** For random changes, the plan, the preview, a wave and the history agree with the real commit. */
import { deltaSize, diffConfigs, emptyDelta, isNodeList, SYSTEM_IDENTITY } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { journalOfWave } from '@pact-journal/journal-state/internal/rollouts';
import type { EffectiveConfig, JournalCommand, Scope } from '@pact-journal/journal-state';
import { aCommit, aDelta, aRollback, nodes, seq } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { previewSteps } from '../../../src/effect/preview.ts';
import { NODES, proposedBy, randomCommand, type Pick } from '../../effect/random-changes.ts';
import { Site } from '../../effect/site.ts';

const SCOPES: readonly Scope[] = [
  'Global',
  { VCluster: 'a' },
  { VCluster: 'b' },
  ...NODES.map((Node) => ({ Node })),
];
const PLAN = { healthy_seconds: 0, silent_seconds: 90, timeout_seconds: 600, waves: '1,50%' };
const UNSET = { action: 'Unset', value: null } as const;

/** Changes few keys, so that kept values, TTLs and interfaces that inherit often meet. */
function crowdedCommand({ journal }: Site, pick: Pick): JournalCommand {
  const scope = pick('Global' as const, { VCluster: 'a' }, { Node: 'n1' }, nodes('n1', 'n2', 'n4'));
  const values = {
    kernel: { 'vm.a': pick<string | null | typeof UNSET>('1', '2', null, UNSET) },
    network: {
      eth0: pick<string | typeof UNSET>('mtu=1500', 'mtu=9000', 'inherit=yes ip=10.0.0.3/24', UNSET),
    },
  };
  const rollback = aRollback(scope, seq(Math.max(0, journal.entryCount - pick(2, 3, 5, 9))));
  const entry = pick(
    aCommit(scope, values),
    aCommit(scope, values),
    { ...aCommit(scope, values), ttl_seconds: 900 },
    rollback,
    {
      ...rollback,
      state_delta: aDelta({ network: { eth0: UNSET } }),
    },
  );
  return { type: 'AppendEntry', entry };
}

/** Returns a copy of the site in which a wave has given the change to all nodes. Returns undefined if it cannot be rolled out. */
function inWave({ log, time }: Site, command: JournalCommand): Site | undefined {
  const copy = new Site({ time });
  for (const envelope of log) copy.journal.apply(envelope);
  const { result } = copy.try({ ...command, rollout: PLAN } as JournalCommand);
  if (result.type !== 'EntryAppended') return undefined;
  const rollout = { id: result.sequence, step: 'wave' } as const;
  copy.try({ type: 'StepRollout', author: SYSTEM_IDENTITY, nodes: NODES, rollout });
  return copy;
}

/** Commits the command. Returns true if it has compared a wave too. */
function commitAndCompare(site: Site, command: JournalCommand): boolean {
  const { journal } = site;
  const sequence = seq(journal.entryCount);
  const before = SCOPES.map((scope) => [scope, journal.effectiveConfig(scope)] as const);
  const plan = toEnd(journal.config.versionAfter());
  toEnd(plan.propose(proposedBy(command)));
  const entry = command.type === 'AppendEntry' ? command.entry : undefined;
  const preview = entry && toEnd(previewSteps(journal, entry));
  const wave = inWave(site, command)?.journal;
  expect(site.try(command).result.type).toBe('EntryAppended');
  for (const [scope, old] of before) {
    const real = diffConfigs(old, journal.effectiveConfig(scope));
    const agrees = (what: string, delta: unknown): void => {
      expect(delta, `${what} ${JSON.stringify([scope, command])}`).toEqual(real);
    };
    agrees('plan', diffConfigs(old, plan.config(scope).whole()));
    agrees('history', journal.config.effect(sequence, scope));
    if (JSON.stringify(entry?.scope) === JSON.stringify(scope)) agrees('preview', preview?.delta);
    if (scope === 'Global' || !('Node' in scope)) continue;
    if (entry !== undefined && isNodeList(entry.scope)) {
      const listed = preview?.nodes.find(({ nodeIds }) => nodeIds.includes(scope.Node));
      agrees('preview', listed?.delta ?? emptyDelta());
      expect(listed !== undefined).toBe(deltaSize(real) > 0);
    }
    if (wave === undefined) continue;
    const view = journalOfWave(wave, scope.Node);
    agrees('wave', diffConfigs(old, view.effectiveConfig(scope)));
    agrees('history of the wave', wave.rollouts.effect(sequence + 1, scope.Node, null));
    expect(view.nodeDelta(scope.Node).delta).toEqual(journal.nodeDelta(scope.Node).delta);
    expect(view.inventory.removedFiles(scope)).toEqual(journal.inventory.removedFiles(scope));
  }
  return wave !== undefined;
}

test('a wave follows later commits, and a plan does not', () => {
  const site = new Site();
  for (const id of NODES) site.move(id, 'a');
  const entry = aCommit('Global', { kernel: { 'vm.a': '1' } });
  const copy = inWave(site, { type: 'AppendEntry', entry }) ?? expect.unreachable();
  const plan = toEnd(copy.journal.config.versionAfter());
  toEnd(plan.propose(aCommit('Global', { kernel: { 'vm.b': 'planned' } })));
  for (const [at, scope] of (['Global', { VCluster: 'a' }, { Node: 'n1' }] as const).entries()) {
    const seen = (): EffectiveConfig => journalOfWave(copy.journal, 'n1').effectiveConfig({ Node: 'n1' });
    expect(seen().kernel.get('vm.a')?.value).toBe('1');
    expect(plan.config({ Node: 'n1' }).item('kernel', 'vm.b')?.value).toBe('planned');
    copy.append(aCommit(scope, { kernel: { 'vm.b': String(at) } }));
    expect(seen().kernel.get('vm.b')?.value).toBe(String(at));
  }
});

test('the plan, the preview, a wave and the history of a random change agree with its commit', () => {
  let waves = 0;
  fc.assert(
    fc.property(fc.infiniteStream(fc.noBias(fc.nat())), (numbers) => {
      const pick: Pick = (...values) => values[(numbers.next().value as number) % values.length] as never;
      const site = new Site();
      for (const id of NODES) site.move(id, id === 'n4' ? 'b' : 'a');
      for (let step = 0; step < 30; step += 1) {
        site.advance(pick(0, 0, 300));
        site.expire();
        const command = pick(randomCommand, crowdedCommand)(site, pick);
        if (site.journal.check(command) === undefined && commitAndCompare(site, command)) waves += 1;
      }
    }),
    { numRuns: 30 },
  );
  expect(waves).toBeGreaterThan(200);
});
