/** When a compute node in a rolling plan drains itself, and how long it stays drained. */
import type { BundleHeader, WaitProgress } from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import { decide, firstState, type FollowDecision } from '../../src/follow/decide/decide.ts';
import type { FollowAction, FollowEvent } from '../../src/follow/decide/model.ts';
import { MachineModel } from './machine-model.ts';

const NO_RESERVATION = 'rollout-7: this node has no reservation, and takes no job until its change is tested';
const HEALTHY_SECONDS = 30;

/** A healthy node without jobs, whose orders a test sets. */
class OrderedNode {
  orders: Partial<BundleHeader>;
  /** Slurm's answer, which is undefined during an outage. */
  isUnreserved: boolean | undefined = false;
  /** How many more runs of the hook `idle` fail. */
  idleFailures = 0;
  progress: WaitProgress | undefined;
  /** The drains, resumes and messages. */
  readonly events: string[] = [];
  readonly machine = new MachineModel(() => 1);
  #decision: FollowDecision;

  constructor(orders: Partial<BundleHeader>) {
    this.orders = orders;
    this.machine.isFlaky = false;
    this.machine.take(this.machine.journal.bundle, true);
    // The node has already run the hook that is due once per boot.
    this.machine.memory.rebootedFrom = 'unknown';
    this.#decision = decide(firstState('watch'), { type: 'start', facts: this.machine.facts });
  }

  /** Runs until the node waits beyond that second. The next call ends that wait, as a new bundle does. */
  runUntil(second: number): this {
    for (let isOver = false; !isOver;) {
      const { actions, state } = this.#decision;
      const result = actions.map((action) => this.#carryOut(action, second)).at(-1);
      const type = actions.at(-1)?.type;
      this.#decision = decide(state, { type, ...result, facts: this.machine.facts } as FollowEvent);
      isOver = type === 'wait' && this.machine.now >= second;
    }
    return this;
  }

  #carryOut(action: FollowAction, end: number): object | undefined {
    const { machine } = this;
    const { disk, journal } = machine;
    const header = { ...journal.bundle.header, ...this.orders };
    if (action.type === 'say') this.events.push(action.message);
    if (action.type === 'fetch') return { header, stored: disk.stored?.header };
    if (action.type === 'checkWayBack') return { refusal: undefined };
    if (action.type === 'apply') return { outcome: machine.take({ ...journal.bundle, header }, false) };
    if (action.type === 'recordHealth') return { id: action.id, isHealthy: true };
    if (action.type === 'askJobs') return { jobs: { state: 'idle' } };
    if (action.type === 'checkReservation')
      return { hasRebooted: action.hasRebooted, isUnreserved: this.isUnreserved };
    if (action.type === 'wait') {
      const isAnswered = action.progress.stamp !== header.stamp || action.untilIdle === true;
      this.progress = action.progress;
      machine.now = isAnswered ? machine.now : Math.min(end, machine.now + action.seconds);
      return { hasChanged: isAnswered };
    }
    if (action.type === 'startIdle' || action.type === 'resume') {
      disk.isDrained = disk.hasRunIdle = action.type === 'startIdle';
      this.events.push(action.type);
      if (action.type === 'resume') return { hasResumed: true };
      machine.idle = { ...action, endsAt: machine.now, fails: (this.idleFailures -= 1) >= 0 };
      return undefined;
    }
    return (machine.actions[action.type] as (each: FollowAction) => object | undefined)(action);
  }
}

describe('an untested canary', () => {
  const rollout = { id: 7, healthySeconds: HEALTHY_SECONDS, phase: 'try', isLive: true };
  const DRAINS = [NO_RESERVATION, 'startIdle'];

  const canary = (): OrderedNode => new OrderedNode({ rollout, isUntested: true }).runUntil(60);

  function exposed(): OrderedNode {
    return Object.assign(canary(), { isUnreserved: true }).runUntil(120);
  }

  it.each([false, undefined])(
    'passes without a drain unless Slurm reports the end of its reservation: %s',
    (isUnreserved) => {
      const node = Object.assign(canary(), { isUnreserved }).runUntil(600);
      expect([node.events, node.progress?.check?.state]).toEqual([[], 'passed']);
    },
  );

  it('drains itself once when its reservation ends, and stays drained although it passes', () => {
    const node = exposed().runUntil(3_600);
    expect([node.events, node.progress?.check?.state]).toEqual([DRAINS, 'passed']);
  });

  it('stays drained while Slurm does not respond', () => {
    expect(Object.assign(exposed(), { isUnreserved: undefined }).runUntil(600).events).toEqual(DRAINS);
  });

  it('tries again if the drain fails', () => {
    const node = Object.assign(canary(), { isUnreserved: true, idleFailures: 1 }).runUntil(600);
    expect(node.events).toEqual([...DRAINS, ...DRAINS]);
  });

  it.each<[string, Partial<OrderedNode>]>([
    ['the reservation is back', { isUnreserved: false }],
    ['its test has passed', { orders: { rollout: { ...rollout, phase: 'watch' } } }],
    ['the rollout has ended', { orders: {} }],
  ])('resumes when %s', (_, change) => {
    expect(Object.assign(exposed(), change).runUntil(600).events).toEqual([...DRAINS, 'resume']);
  });

  it('drains again when its reservation ends a second time', () => {
    const node = Object.assign(exposed(), { isUnreserved: false }).runUntil(180);
    expect(Object.assign(node, { isUnreserved: true }).runUntil(240).events).toEqual([
      ...DRAINS,
      'resume',
      ...DRAINS,
    ]);
  });

  it('drains again if it is drained for another rollout, because its observer can have lifted that drain', () => {
    const node = new OrderedNode({ rollout, isUntested: true, turn: { entry: 5, task: 'drain' } }).runUntil(
      60,
    );
    node.events.length = 0;
    expect(Object.assign(node, { isUnreserved: true }).runUntil(120).events).toEqual(DRAINS);
  });

  it('is the only node that depends on a reservation', () => {
    expect(Object.assign(new OrderedNode({ rollout }), { isUnreserved: true }).runUntil(600).events).toEqual(
      [],
    );
  });
});

describe('a node that has drained for its turn', () => {
  const invited = (): OrderedNode => new OrderedNode({ turn: { entry: 7, task: 'drain' } });

  it.each([
    [1_799, 'drained', ['startIdle']],
    [1_801, 'idle', ['startIdle']],
    [1_804, 'idle', ['startIdle']],
    [1_806, 'idle', ['startIdle', 'resume']],
    [7_200, 'idle', ['startIdle', 'resume']],
  ])('reports after %d s that it is %s', (second, state, events) => {
    const node = invited().runUntil(second);
    expect([node.progress?.turn?.state, node.events]).toEqual([state, events]);
  });

  it('gets its wave after 29 minutes without another drain', () => {
    const node = invited().runUntil(1_740);
    node.orders = { rollout: { id: 7, healthySeconds: HEALTHY_SECONDS, phase: 'try' } };
    node.runUntil(1_800);
    expect([node.events, node.progress?.check?.state]).toEqual([['startIdle', 'resume'], 'passed']);
  });

  it.each<[string, Partial<BundleHeader>]>([
    ['its own check has passed', { rollout: { id: 7, healthySeconds: HEALTHY_SECONDS, phase: 'try' } }],
    ['its turn is withdrawn', {}],
  ])('stays drained as long as the journal orders it, although %s', (_, orders) => {
    const node = invited().runUntil(60);
    node.orders = { ...orders, staysDrained: true };
    expect(node.runUntil(600).events).toEqual(['startIdle']);
    node.orders = orders;
    expect(node.runUntil(660).events).toEqual(['startIdle', 'resume']);
  });

  it('resumes at once if its turn is withdrawn', () => {
    const node = Object.assign(invited().runUntil(60), { orders: {} }).runUntil(61);
    expect(node.events).toEqual(['startIdle', 'resume']);
  });
});
