/** Rollouts with observers: the real decisions and the real journal, with scripted nodes. */
import { describe, expect, test } from 'vitest';
import { missingFeature } from '../src/apply/features.ts';
import type { JournalCommand, VClusterPolicy } from '../src/index.ts';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { parseChange } from '../src/parse/change.ts';
import type { RolloutPlan } from '../src/rollout-types.ts';
import { decideRollout } from '../src/rollouts/decide.ts';
import type { NodeKind, RolloutFacts, Sighting } from '../src/rollouts/facts.ts';
import { findingsIn, type ObserverFinding, type ObserverOrder } from '../src/rollouts/observers/findings.ts';
import { aCommit, anIdentity, aPolicy, JournalFixture, restoreFrom, vcluster } from '../src/testing/index.ts';
import { timestampToMs } from '../src/timestamp.ts';

const STRICT = { healthy_seconds: 0, silent_seconds: 90, timeout_seconds: 600, waves: '1,10%,100%' };
const ROLLING = { ...STRICT, rolling: { max_down: 500, max_failed: 500 } };
const DRAINING = { ...STRICT, rolling: { ...ROLLING.rolling, drain: true } } as const;
const [WORKER, SERVER] = [
  { drains: false, isServer: false },
  { drains: false, isServer: true },
];

class Cluster extends JournalFixture {
  readonly id: number;
  readonly nodes: readonly string[];
  readonly runs: (ObserverOrder & { readonly observer: string })[] = [];
  readonly living = new Set(['o1', 'o2']);
  readonly #reports = new Map<number, readonly ObserverFinding[]>();
  rules: Partial<VClusterPolicy> = { observers: ['o1', 'o2'] };
  acceptedLosses: readonly string[] = [];
  busy = new Set<string>();
  ownOutput = '';
  /** How long this leader has watched the rollout. */
  watchedMs = 100_000;
  known: Pick<RolloutFacts, 'followers' | 'memberLostAgoMs'> = {};
  kindOf = (name: string): NodeKind => (name === 'server' ? SERVER : WORKER);
  /** Changes what the leader has seen of a node. */
  sighted: (sighting: Sighting, name: string) => Sighting = (sighting) => sighting;
  /** Returns undefined while the hook still runs. */
  hook: (order: ObserverOrder) => string | undefined = () => 'works job *';

  /** The last node is the controller. */
  constructor(size: number, rollout: RolloutPlan) {
    super({ sha256, rules: 'newest' });
    this.nodes = [...Array.from({ length: size - 1 }, (_, at) => `n${String(at + 1)}`), 'server'];
    this.#submit({
      type: 'AssignNodes',
      author: anIdentity(),
      node_ids: this.nodes.toSorted(),
      vcluster_id: 'hpc',
    });
    this.id = this.journal.entryCount;
    this.#submit({
      type: 'AppendEntry',
      entry: aCommit(vcluster('hpc'), { kernel: { 'vm.a': '1' } }),
      rollout,
    });
  }

  #submit(command: JournalCommand): void {
    expect(this.try(command).result).not.toMatchObject({ type: 'ValidationError' });
  }

  resume(): this {
    this.#submit({ type: 'StepRollout', author: anIdentity(), rollout: { id: this.id, step: 'resume' } });
    return this;
  }

  #observe(): void {
    for (const observer of this.living)
      for (const order of this.journal.rollouts.dutyOf(observer).observe ?? []) {
        const report = this.#reports.has(order.entry) ? undefined : this.hook(order);
        if (report === undefined) continue;
        this.runs.push({ ...order, observer });
        this.#reports.set(order.entry, findingsIn(report, order.nodes));
      }
  }

  /** Takes one step, this long after the last one. Returns its name, or undefined if the rollout waits. */
  step(laterMs = 0): string | undefined {
    const { active, catchingUp } = this.journal.rollouts;
    const [rollout] = [...active, ...catchingUp];
    if (rollout === undefined) return undefined;
    this.#observe();
    const nowMs = (timestampToMs(rollout.since) ?? 0) + laterMs;
    const sight = (name: string): Sighting => ({
      seenMs: nowMs,
      check: { rollout: this.id, state: 'passed', output: this.ownOutput },
      turn: {
        entry: this.id,
        state: this.busy.has(name) ? 'busy' : rollout.waiting?.get(name)?.invited ? 'drained' : 'idle',
      },
    });
    const { command } = decideRollout(rollout, {
      ...this.known,
      nowMs,
      watchedSinceMs: nowMs - this.watchedMs,
      affected: this.nodes,
      kinds: new Map(this.nodes.map((name) => [name, this.kindOf(name)])),
      sightings: new Map(
        [...this.nodes, ...this.living].map((name) => [name, this.sighted(sight(name), name)]),
      ),
      isInEmergency: () => false,
      policyOf: () => this.rules,
      acceptedLosses: this.acceptedLosses,
      observations: this.#reports,
    });
    if (command?.type !== 'StepRollout') return undefined;
    this.#submit(command);
    return command.rollout.step;
  }

  /** Returns the status when the rollout has ended or waits. */
  run(): string {
    for (let left = 500; this.step() !== undefined; left -= 1) expect(left).toBeGreaterThan(0);
    const { state, catch_up, reason, nodes = [] } = this.journal.rollouts.status(this.id) ?? {};
    return [
      [state, catch_up, reason].filter(Boolean).join(' '),
      ...nodes.map((each) => `${each.names} ${each.state} ${each.output}`),
    ].join('\n');
  }
}

const changing =
  (before: string, after: string) =>
  ({ phase }: ObserverOrder): string =>
    phase === 'before' ? before : after;

describe.each([
  ['strict', STRICT],
  ['rolling', ROLLING],
  ['draining', DRAINING],
])('a %s plan', (_, plan) => {
  test.each([
    ['works job *', 'works job *', /^complete\n.* passed works from o1: job/u],
    ['works job *', 'broken job * no epilog', /^undone wave 1 failed\nn1 failed observer:job: .*no epilog/u],
    [
      'broken job *',
      'broken job * still',
      /^complete\n.*observer:job is not checked: it failed before the change too: still/u,
    ],
    ['works job *', 'unknown job * busy', /^complete\n.*observer:job is not checked: busy/u],
    ['works job *', 'works job *\nBROKEN: job *', /^undone/u],
    ['works job *', '', /^complete\n.*observer:job is not checked: the hook has not reported it/u],
    ['', 'broken copy *', /^complete\n.*has no earlier result/u],
    ['', 'broken job *', /^paused the check observer:job fails/u],
    ['works job *', 'works job *\nbroken job server', /^undone.*\nserver failed/u],
  ])('compares "%s" with "%s"', (before, after, expected) => {
    expect(Object.assign(new Cluster(200, plan), { hook: changing(before, after) }).run()).toMatch(expected);
  });

  test('pauses at a canary that was too busy for a test job, and now fails it', () => {
    const cluster = Object.assign(new Cluster(200, plan), {
      hook: changing('unknown job * busy', 'broken job *'),
    });
    expect(cluster.run()).toBe('paused the check observer:job fails, and could not run before the change');
    expect(cluster.journal.rollouts.places(cluster.id).size).toBe(1);
    cluster.hook = () => 'works job *';
    expect(cluster.resume().run()).toMatch(/^complete/u);
  });

  test('passes with a loss that is accepted or ignored', () => {
    const cluster = new Cluster(3, plan);
    cluster.hook = changing('works job *\nworks copy *', 'broken job *\nbroken copy *');
    cluster.acceptedLosses = ['observer:job'];
    cluster.rules = { ...cluster.rules, ignored_signs: ['observer:copy'] };
    expect(cluster.run()).toMatch(/^complete/u);
  });

  test('has an unknown result if its observer dies, and continues with the next one', () => {
    const cluster = new Cluster(3, plan);
    while (cluster.step() !== 'wave');
    cluster.living.delete('o1');
    expect(cluster.run()).toMatch(
      /^complete\nn1 passed observer is not checked: o1 is not connected\n.*works from o2/u,
    );
  });

  describe.each([
    [[], /^complete\n.*o1 is not connected/u],
    [['observer:job'], /^paused .*o1 is not connected/u],
  ])('with the required checks %j, an absent observer', (required, expected) => {
    test.each([
      ['gets 20 seconds if it has connected before', { followers: new Set(['o1']) }, 20_000],
      ['gets the time for silence after the loss of a member', { memberLostAgoMs: 89_999 }, 90_000],
      ['gets no time if no member can have forgotten it', { memberLostAgoMs: 90_000 }, 0],
    ])('%s', (_name, known, limitMs) => {
      const cluster = Object.assign(new Cluster(3, plan), { known, watchedMs: limitMs - 1 });
      cluster.rules = { ...cluster.rules, required_checks: required };
      cluster.living.clear();
      if (limitMs > 0) {
        expect(cluster.run()).toMatch(/^running/u);
        expect(cluster.journal.rollouts.places(cluster.id).size).toBe(0);
      }
      cluster.watchedMs = limitMs;
      expect(cluster.run()).toMatch(expected);
    });
  });

  test('changes no node while a required observer is missing', () => {
    const cluster = new Cluster(3, plan);
    cluster.rules = { ...cluster.rules, required_checks: ['observer:job'] };
    cluster.living.clear();
    expect(cluster.run()).toBe('paused the required check observer:job is unknown: o1 is not connected');
    expect(cluster.resume().run()).toMatch(/^paused/u);
    expect(cluster.journal.rollouts.places(cluster.id).size).toBe(0);
    cluster.living.add('o2');
    expect(cluster.resume().run()).toMatch(/^complete/u);
  });

  test.each([
    ['login:root', 'logins are not checked: no ssh', 'works job *'],
    ['sudo', 'sudo:ada is not checked: no script', 'works job *'],
    ['health', 'slurm:node,users is not checked: no answer', 'works job *'],
    ['observer:job', '', 'unknown job * busy'],
    ['observer:misspelled', '', 'works job *'],
  ])('pauses after each wave while %s is required and unknown', (name, ownOutput, report) => {
    const cluster = Object.assign(new Cluster(2, plan), { ownOutput, hook: () => report });
    cluster.rules = { ...cluster.rules, required_checks: ['mount', name] };
    for (const size of [1, 2]) {
      expect(cluster.run()).toBe(`paused the required check ${name} is unknown`);
      expect(cluster.journal.rollouts.places(cluster.id).size).toBe(size);
      cluster.resume();
    }
    expect(cluster.run()).toMatch(/^complete\n.*not checked/u);
  });
});

test.each([
  [1, /^complete[^]*\nn\d+ .*observer:job: .*no route/u],
  [2, /^undone/u],
])('a check that fails on %i of several equal nodes after the canary ends as %s', (count, expected) => {
  const cluster = new Cluster(8, ROLLING);
  cluster.hook = ({ nodes, phase }) => {
    const broken = phase === 'after' && nodes.length > 4 ? nodes.slice(0, count) : [];
    return ['works job *', ...broken.map((node) => `broken job ${node} no route`)].join('\n');
  };
  expect(cluster.run()).toMatch(expected);
});

test('10,000 nodes get one sample per wave, one for the server, and one for all late nodes', () => {
  const cluster = new Cluster(10_000, { ...DRAINING, rolling: { ...DRAINING.rolling, max_down: 2_000 } });
  const late = cluster.nodes.slice(5_999, -1);
  cluster.busy = new Set(late);
  expect(cluster.run()).toMatch(/^complete running/u);
  for (const count of [10, 11, 12, 500, 4_000]) {
    cluster.busy = new Set(late.slice(count));
    cluster.run();
  }
  expect(cluster.journal.rollouts.catchingUp).toEqual([]);
  expect(cluster.runs.map(({ nodes }) => nodes.length)).toEqual([1, 1, 8, 8, 8, 8, 1, 1, 8, 8]);
  expect(cluster.runs.flatMap(({ nodes }) => nodes)).toEqual(
    expect.arrayContaining(['n1', 'server', late[0]]),
  );
});

test('a wave of 10,000 canaries gets at most four samples', () => {
  const cluster = new Cluster(10_000, { ...ROLLING, waves: '100%' });
  expect(cluster.run()).toMatch(/^complete/u);
  expect(cluster.runs.flatMap(({ nodes }) => nodes).length).toBeLessThanOrEqual(2 * 4 * 8);
});

test('a late node stays drained while the observer works, and its loss pauses the catch-up', () => {
  const cluster = new Cluster(9, DRAINING);
  cluster.busy = new Set(['n7', 'n8']);
  cluster.run();
  cluster.busy.delete('n7');
  cluster.hook = () => undefined;
  expect([cluster.step(), cluster.step(10_000)]).toEqual(['observe', undefined]);
  expect(cluster.journal.rollouts.dutyOf('n7').turn?.task).toBe('drain');
  cluster.hook = changing('works login *', 'broken login *');
  expect(cluster.run()).toMatch(/^complete paused[^]*n7 aside observer:login/u);
});

test('a snapshot keeps the survey', () => {
  const cluster = new Cluster(3, ROLLING);
  while (cluster.step() !== 'wave');
  cluster.step();
  expect(restoreFrom(cluster.journal.snapshot(), { sha256 }).rollouts.active[0]?.survey).toMatchObject({
    baseline: ['job'],
    nodes: ['n1'],
    phase: 'after',
  });
});

test('a report can have other lines, and an unusable result is unknown', () => {
  expect(findingsIn('\uFEFFbroken\tjob n1 a\u001B b\r\nnoise\nworks job *\nbroken job n9', ['n1'])).toEqual([
    { result: 'broken', check: 'job', node: 'n1', reason: 'a? b' },
    {
      result: 'unknown',
      check: 'output',
      node: 'n1',
      reason: 'expected RESULT CHECK NODE, but the hook printed: broken job n9',
    },
  ]);
});

test.each([{ observers: ['o1'] }, { required_checks: ['login'] }, { ignored_signs: ['observer:job'] }])(
  'the policy %j needs level 15',
  (fields) => {
    const author = anIdentity();
    const commands: readonly JournalCommand[] = [
      { type: 'SetPolicy', author, vcluster_id: 'hpc', policy: aPolicy('hpc', fields) },
      { type: 'CommitChange', author, change: parseChange({ policies: [{ vcluster_id: 'hpc', fields }] }) },
    ];
    expect(commands.map((command) => missingFeature(command, 14, 'writer')?.level)).toEqual([15, 15]);
  },
);

describe.each([
  ['rolling', ROLLING],
  ['draining', DRAINING],
])('a change that can break jobs, with a %s plan', (_, plan) => {
  const [cpu, gpu, server] = [
    { ...WORKER, jobProof: 'cpu' },
    { ...WORKER, jobProof: 'gpu' },
    { ...SERVER, jobProof: 'server' },
  ];
  const kindOf = (name: string): NodeKind => (name === 'server' ? server : name.endsWith('9') ? gpu : cpu);
  const clusterWith = (fields: Partial<Cluster>): Cluster =>
    Object.assign(new Cluster(40, plan), { kindOf, ...fields });
  const reachedIn = ({ id, journal }: Cluster): readonly string[] => [...journal.rollouts.places(id).keys()];

  test('needs one job per proof', () => {
    const cluster = clusterWith({});
    expect(cluster.run()).toMatch(/^complete/u);
    const proofs = cluster.runs.filter(({ awaitsJob, phase }) => awaitsJob && phase === 'after');
    expect(proofs.map(({ nodes }) => nodes.map(kindOf))).toEqual([[cpu], [gpu], [server]]);
  });

  test('waits for days on the node that the observer has chosen', () => {
    const cluster = clusterWith({
      hook: ({ nodes, phase }) => (phase === 'before' ? `works job ${nodes.at(-1) ?? ''}` : undefined),
    });
    cluster.run();
    expect(cluster.step(3 * 86_400_000)).toBeUndefined();
    expect(reachedIn(cluster)).toEqual(cluster.runs[0]?.nodes.slice(-1));
  });

  test.each(['unknown job * busy', 'broken job *', 'works login *'])(
    'pauses on its canary after "%s"',
    (report) => {
      const cluster = clusterWith({ hook: () => report });
      expect(cluster.run()).toMatch(/^paused the required check observer:job is unknown/u);
      expect(reachedIn(cluster)).toHaveLength(1);
      cluster.hook = () => 'works job *';
      expect(cluster.resume().run()).toMatch(/^complete/u);
    },
  );

  test.each([
    [[], true, /^paused the required check observer:step is unknown/u],
    [['observer:step'], undefined, /^complete/u],
  ])('needs a step to another node, with the accepted losses %j', (acceptedLosses, awaitsStep, expected) => {
    const cluster = clusterWith({ acceptedLosses, hook: () => 'works job *\nunknown step * no second node' });
    expect(cluster.run()).toMatch(expected);
    expect(cluster.runs[0]?.awaitsStep).toBe(awaitsStep);
  });

  test('does not begin without an observer', () => {
    const cluster = clusterWith({ living: new Set(), known: { memberLostAgoMs: 0 }, watchedMs: 89_999 });
    expect(cluster.run()).toMatch(/^running/u);
    cluster.watchedMs = 90_000;
    expect(cluster.run()).toMatch(/^paused .*o1 is not connected/u);
    expect(reachedIn(cluster)).toEqual([]);
  });

  test('does not wait if the loss is accepted', () => {
    const cluster = clusterWith({ acceptedLosses: ['observer:job'], hook: () => 'unknown job *' });
    expect(cluster.run()).toMatch(/^complete/u);
  });
});

test('the planned canary keeps its place if it lists its jobs a moment later than the others', () => {
  const cluster = new Cluster(4, DRAINING);
  cluster.sighted = (sighting, name) => (name === 'n1' ? { ...sighting, turn: undefined } : sighting);
  expect([cluster.step(), cluster.step(5_000), cluster.step(15_000)]).toEqual([
    'enlist',
    undefined,
    'observe',
  ]);
});
