/** "Results" in docs/guides/observers.md: which findings of an observer count against a change. */
import { expect, test } from 'vitest';
import { checking, fails, passes, range, SILENT_AFTER, Site, siteOf } from './site.ts';

/** The hook prints `before` and `after` for the sample that has `node`. In other samples, and in the choice of the canary, jobs work. */
function observed(site: Site, node: string, before: string, after: string | undefined, policy = {}) {
  site.policy = { observers: ['login1'], ...policy };
  site.observe = ({ nodes, phase }) =>
    !nodes.includes(node) || (node !== 'c01' && nodes.includes('c01'))
      ? 'works job *'
      : phase === 'before'
        ? before
        : after;
  return site;
}

const ALL_WORK = 'works job *\nworks copy *';
const REQUIRES_JOB = { required_checks: ['login', 'observer:job'] };

test('a loss names each check, its cause, and the way to accept it', () => {
  const site = observed(
    siteOf(3),
    'c01',
    ALL_WORK,
    'broken job * no epilog\nbroken copy * no sftp',
  ).rollOut();
  const loss = (check: string, cause: string) =>
    `observer:${check}: failed: it worked from login1 before this change, and now does not: ${cause}; if you intend this, pass --accept-loss observer:${check}`;
  expect([site.outcome, site.node('c01')]).toEqual([
    'undone: wave 1 failed',
    `failed: ${loss('job', 'no epilog')}\n${loss('copy', 'no sftp')}`,
  ]);
});

test.each([
  ['on one node, while two others work', 4, 'broken job c02', 'committed'],
  ['on one node, while only one other works', 3, 'broken job c02', 'undone: wave 2 failed'],
  ['on one node, while the others are unknown', 4, 'unknown job *\nbroken job c02', 'undone: wave 2 failed'],
  ['on two nodes', 8, 'broken job c02\nbroken job c03', 'undone: wave 2 failed'],
  ['of one check each on two nodes', 8, 'broken job c02\nbroken copy c03', 'committed'],
  [
    'of two checks, one of which works nowhere',
    8,
    'broken job c02\nunknown copy *\nbroken copy c02',
    'undone: wave 2 failed',
  ],
])('after the canary, a loss %s', (_, size, findings, outcome) => {
  expect(observed(siteOf(size), 'c02', ALL_WORK, `${ALL_WORK}\n${findings}`).rollOut().outcome).toBe(outcome);
});

test('working nodes of another kind do not excuse a loss', () => {
  const site = new Site([...range('c', 1, 4), 'g01', 'g02']);
  expect(
    observed(site, 'g02', ALL_WORK, `${ALL_WORK}\nbroken job g02`).rollOut({ waves: '1,2,100%' }).outcome,
  ).toMatch(/^undone/u);
});

test("a single loss counts against the budget, and the node's own success does not end it", () => {
  const withLoss = (maxFailed: number) =>
    observed(siteOf(4), 'c02', ALL_WORK, `${ALL_WORK}\nbroken job c02`).rollOut({ maxFailed });
  expect(withLoss(0).outcome).toBe('undone: 1 of 4 nodes failed, and the budget is 0');
  const site = withLoss(1).wait(600);
  expect(site.node('c02')).toMatch(/^aside: observer:job/u);
});

test('a loss on a late node pauses the catch-up, and the node stays set aside until a person resumes', () => {
  const site = observed(siteOf(5), 'c04', ALL_WORK, 'broken job *').set(['c04', 'c05'], { hasJob: true });
  site.rollOut({ drain: true }).set('c04', { hasJob: false }).wait(1).wait(600);
  expect(site.outcome).toMatch(/^committed, paused/u);
  expect(site.node('c04')).toMatch(/^aside/u);
  expect(site.steer('resume').node('c04')).toBe('passed');
});

test.each([
  [ALL_WORK, `works hook *\n${ALL_WORK}`, 'works from login1: copy, job'],
  ['works hook *', 'works hook *', 'works from login1: hook'],
  ['broken job *', 'broken job * full', 'observer:job is not checked: it failed before the change too: full'],
  ['', 'broken copy * full', 'observer:copy is not checked: it fails, and has no earlier result: full'],
  [ALL_WORK, 'unknown job * busy\nunknown copy * busy', 'observer:job,copy is not checked: busy'],
  ['unknown copy *', 'unknown job *', 'observer:job is not checked: the hook gives no reason'],
  [
    ALL_WORK,
    'works copy *',
    'observer:job is not checked: the hook has not reported it\nworks from login1: copy',
  ],
])('a node passes with %j and then %j', (before, after, output) => {
  expect(observed(siteOf(1), 'c01', before, after).rollOut().node('c01')).toBe(`passed: ${output}`);
});

test.each([
  [
    'was busy, and the rest of the sample has worked',
    'unknown job c02\nworks job c03',
    'undone: wave 2 failed',
  ],
  ['was broken, and the rest of the sample has worked', 'broken job c02\nworks job c03', 'committed'],
  ['was busy, and the rest of the sample was broken', 'unknown job c02\nbroken job c03', 'committed'],
  [
    'was busy like the whole sample',
    'unknown job *',
    'paused: the check observer:job fails, and could not run before the change',
  ],
])('a check fails on a node that %s', (_, before, outcome) => {
  expect(observed(siteOf(3), 'c02', before, 'works job *\nbroken job c02').rollOut().outcome).toBe(outcome);
});

test('an ignored check hides only its own loss', () => {
  const after = (check: string) =>
    observed(siteOf(1), 'c01', ALL_WORK, `${ALL_WORK}\nbroken ${check} *`, {
      ignored_signs: ['observer:copy'],
    }).rollOut().outcome;
  expect([after('copy'), after('job')]).toEqual(['committed', 'undone: wave 1 failed']);
});

test.each([
  ['works job *\nunknown job c02', 'committed'],
  ['unknown job *', 'paused: the required check observer:job is unknown'],
  ['', 'paused: the required check observer:job is unknown'],
])('with a required check and %j, the rollout is %s', (after, outcome) => {
  const site = observed(siteOf(3), 'c02', '', after, REQUIRES_JOB).rollOut();
  expect([site.outcome, site.node('c01')]).toEqual([outcome, 'passed: works from login1: job']);
});

test.each([
  [{}, 'committed'],
  [REQUIRES_JOB, 'paused: the required check observer:job is unknown'],
])('the next wave waits for the observer, whose death causes no undo: %j', (policy, outcome) => {
  const site = observed(siteOf(3), 'c01', ALL_WORK, undefined, policy).rollOut();
  expect([site.node('c01'), site.changed]).toEqual(['checking: waits for the observer', ['c01']]);
  site.set('login1', { isOff: true }).wait(SILENT_AFTER);
  expect([site.outcome, site.node('c01')]).toEqual([
    outcome,
    'passed: observer is not checked: login1 is not connected',
  ]);
});

test.each([
  [fails('no disk'), 'failed: no disk'],
  [checking(), 'checking: applies the change'],
  [
    passes('gpu is not checked: no driver'),
    'passed: gpu is not checked: no driver\nworks from login1: copy, job',
  ],
])("an observer's success does not replace the node's own report %j", (report, state) => {
  expect(
    observed(siteOf(1), 'c01', ALL_WORK, ALL_WORK)
      .set('c01', { reports: [report] })
      .rollOut()
      .node('c01'),
  ).toBe(state);
});

test('many long findings still fit into an entry', () => {
  const lines = (result: string) =>
    range('k', 1, 8)
      .map((check) => `${result} ${check} * ${check.repeat(90)}`)
      .join('\n');
  const after = (result: string) =>
    observed(siteOf(1), 'c01', lines('works'), lines(result)).rollOut().outcome;
  expect([after('broken'), after('unknown')]).toEqual(['undone: wave 1 failed', 'committed']);
});
