/** The table of hooks in docs/guides/hooks.md, on a watcher whose journal sends one header. `engine/restart-hook.test.ts` has the last row. */
import { basename } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import type { Download } from '../../src/bundle/read.ts';
import type { FollowAction } from '../../src/follow/decide/model.ts';
import { Driver } from '../../src/follow/driver.ts';
import type { Invocation } from '../../src/invocation.ts';
import type { Host } from '../../src/system/host.ts';
import { ModelNode } from '../declared/node.ts';
import { text, type Layout } from '../paths/disk.ts';

const ID = 7;
const FAILS = 'fails';
const OUTCOME = {
  differences: [],
  isPending: false,
  isSettling: false,
  hasOwnJobs: false,
  rolloutUnits: { started: [], named: [] },
};
const APPLIED = { '/etc/pact/state/rollout': text(String(ID)) };
const DRAINED = { '/etc/pact/state/drained': text('') };
const wave = (fields: Partial<BundleHeader['rollout']> = {}) => ({
  rollout: { id: ID, healthySeconds: 6, phase: 'try', ...fields },
});
const turn = (task: NonNullable<BundleHeader['turn']>['task']) => ({ turn: { entry: ID, task } });

/** `hooks` has the output of each hook. Returns the events as `SECONDS NAME PHASE`, and the last report. */
async function watch(
  seconds: number,
  header: Partial<BundleHeader>,
  hooks: Readonly<Record<string, string>>,
  layout: Layout = {},
) {
  const node = new ModelNode({
    ...layout,
    ...Object.fromEntries(Object.keys(hooks).map((name) => [`/etc/pact/hooks/${name}`, text('')])),
  });
  node.header = header;
  const [bundle, events, reports] = [
    node.bundle([]),
    [] as string[],
    [] as FollowAction<'wait'>['progress'][],
  ];
  let [now, hasNews] = [0, false];
  const run: Host['programs']['run'] = (path, _, options) => {
    const [name, output = ''] = [basename(path), hooks[basename(path)]];
    events.push(`${now} ${name} ${options?.env?.['PACT_PHASE'] ?? ''}`.trim());
    if (output === 'waits' && options?.timeoutMs === Infinity) return new Promise(() => undefined);
    hasNews ||= name === 'idle';
    return Promise.resolve({ status: Number(output === FAILS), stdout: output, output });
  };
  class Watcher extends Driver {
    override async fetch() {
      this.fetched = { download: { bundle } as Download, stored: undefined };
      return { header: bundle.header };
    }

    override async apply() {
      if (header.rollout !== undefined && node.disk.read('/etc/pact/state/rollout') === undefined) {
        events.push(`${now} change`);
        node.disk.add(APPLIED);
      }
      return { outcome: OUTCOME };
    }

    override async report() {
      return { isReported: true };
    }

    override async wait(action: FollowAction<'wait'>) {
      await setImmediate();
      const hasChanged = action.progress.stamp !== bundle.header.stamp;
      if (!hasChanged && !(hasNews && action.untilIdle === true)) now += action.seconds;
      hasNews = false;
      if (reports.push(action.progress) > 100 || now > seconds) throw new Error('the time is up');
      return { hasChanged };
    }
  }
  const host = {
    ...node.host,
    hasSystemd: header.reboot !== undefined,
    clock: { ...node.host.clock, uptime: () => now },
    programs: { ...node.host.programs, run },
  };
  await expect(new Watcher({ host } as Invocation).run('watch')).rejects.toThrow('the time is up');
  return { events, ...reports.at(-1) };
}

describe('jobs', () => {
  it.each([
    ['', { state: 'idle' }],
    ['300\n900\n', { state: 'busy', endsAt: 900 }],
    ['300\nunlimited\n', { state: 'busy', endsAt: undefined }],
  ])('runs every minute while the node waits, and prints the ends of jobs: %j', async (jobs, report) => {
    expect(await watch(120, turn('report'), { jobs, idle: '' })).toMatchObject({
      events: ['0 jobs', '60 jobs', '120 jobs'],
      turn: report,
    });
  });

  it('runs every 10 minutes while the node drains, which has no time limit', async () => {
    expect((await watch(1_200, turn('drain'), { jobs: '900', idle: 'waits' })).events).toEqual([
      '0 jobs',
      '0 idle drain',
      '600 jobs',
      '1200 jobs',
    ]);
  });

  it('keeps a node without idle waiting while it has a job', async () => {
    expect(await watch(120, turn('drain'), { jobs: '900' })).toMatchObject({ turn: { state: 'busy' } });
  });

  it('leaves the decision to idle if it fails', async () => {
    expect((await watch(1, turn('drain'), { jobs: FAILS, idle: '' })).turn?.state).toBe('drained');
  });

  it('keeps a node without idle waiting if it fails', async () => {
    expect(await watch(60, turn('drain'), { jobs: FAILS })).toMatchObject({
      events: ['0 jobs', '60 jobs'],
      turn: { state: 'failed' },
    });
  });
});

it('a wave runs idle and health before the change, health every 3 seconds after it, and then resume', async () => {
  expect(await watch(6, wave(), { idle: '', health: '', resume: '' })).toMatchObject({
    events: [
      '0 idle drain',
      '0 health before',
      '0 change',
      '0 health check',
      '3 health check',
      '6 health check',
      '6 resume',
    ],
    check: { state: 'passed' },
  });
});

describe('idle', () => {
  it('does not run for a change that needs no drain', async () => {
    expect((await watch(6, wave({ isLive: true }), { idle: '', resume: '' })).events).toEqual(['0 change']);
  });

  it.each(['waits', FAILS])('keeps the change away while it %s', async (idle) => {
    expect((await watch(7_200, wave(), { idle })).events).toEqual(['0 idle drain']);
  });

  it('is retried after a failure', async () => {
    expect(await watch(60, turn('drain'), { idle: FAILS })).toMatchObject({
      events: ['0 idle drain', '60 idle drain'],
      turn: { state: 'failed' },
    });
  });
});

describe('health', () => {
  it('runs every minute once the node has passed', async () => {
    expect(
      (await watch(60, wave({ phase: 'watch', healthySeconds: 0 }), { health: '' }, APPLIED)).events,
    ).toEqual(['0 health watch', '60 health watch']);
  });

  it('fails the node, which stays drained', async () => {
    expect(await watch(60, wave(), { health: FAILS, resume: '' }, { ...APPLIED, ...DRAINED })).toMatchObject({
      events: ['0 health check'],
      check: { state: 'failed' },
    });
  });
});

describe('resume', () => {
  it('runs once if the node no longer needs to drain', async () => {
    expect((await watch(7_200, {}, { resume: '', recover: '' }, DRAINED)).events).toEqual(['0 resume']);
  });

  it('is retried after a failure, and the node has not passed yet', async () => {
    expect(await watch(9, wave(), { resume: FAILS }, { ...APPLIED, ...DRAINED })).toMatchObject({
      events: ['6 resume', '9 resume'],
      check: { state: 'checking' },
    });
  });
});

describe('recover', () => {
  const FRESH = { '/run/pact-node/fresh': text(String(ID)) };

  it.each<[string, Partial<BundleHeader>, Layout, string, string[]]>([
    ['runs once after a boot from a clean image', {}, FRESH, '', ['0 recover']],
    ['does not run after a boot from a disk', {}, {}, '', []],
    [
      'does not run on a node that is drained for its wave',
      wave(),
      { ...FRESH, ...APPLIED },
      '',
      ['6 resume'],
    ],
    ['is retried after a failure', {}, FRESH, FAILS, ['0 recover', '4 recover']],
  ])('%s', async (_, header, layout, recover, events) => {
    expect((await watch(6, header, { idle: '', resume: '', recover }, layout)).events).toEqual(events);
  });
});

describe('a reboot', () => {
  const ORDER = { reboot: { id: ID, phase: 'back', boot: 'b1' } } as const;
  const booted = (id: string): Layout => ({ '/proc/sys/kernel/random/boot_id': text(id) });

  it('follows idle, and is requested once', async () => {
    expect((await watch(60, ORDER, { idle: '' }, booted('b1'))).events).toEqual(['0 idle', '0 systemctl']);
  });

  it.each([
    ['while idle waits for a job', { idle: 'waits' }, 'b1'],
    ['if idle fails', { idle: FAILS }, 'b1'],
    ['on a node without idle', {}, 'b1'],
    ['if the boot that must end has already ended', { idle: '' }, 'b2'],
  ])('does not happen %s', async (_, hooks, boot) => {
    expect((await watch(60, ORDER, hooks, booted(boot))).events.join()).not.toContain('systemctl');
  });
});

describe('undone', () => {
  const REVERTED = { '/run/pact-node/undone': text('1') };

  it('runs once after the node has reverted a rollout', async () => {
    expect(await watch(7_200, {}, { undone: '' }, REVERTED)).toMatchObject({
      events: ['0 undone'],
      problems: [],
    });
  });

  it('is retried and reported after a failure', async () => {
    expect(await watch(6, {}, { undone: FAILS }, REVERTED)).toMatchObject({
      events: ['0 undone', '4 undone'],
      problems: [{ name: 'files /etc/pact/hooks/undone' }],
    });
  });
});
