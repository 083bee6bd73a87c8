/** Which problems of a node take back its confirmation of an undo. */
import { nameIn, reasonIn } from '@pact-journal/boot-files/internal/protocol';
import { expect, test } from 'vitest';
import { aSite, checks } from '../site.ts';

const DEAD = 'services munge.service: failed: the unit does not run';
const DEPENDENT = 'services slurmd.service: failed: the unit does not run';
const OLD = 'files /var/spool: failed: the path is a directory';

/** The node differed in /var/spool before a change of munge, which was then aborted. */
async function undone() {
  const site = await aSite({ nodes: ['n1'] });
  const { features } = site.group.leader.parts;
  const rollouts = features.find((feature) => 'driver' in feature);
  rollouts?.start?.();
  const node = site.node('n1').follow(checks('checking'));
  const differs = (name: string) =>
    Promise.all([node.requests.post('report', `version ${node.header?.sequence}\n${name}`), site.pass(5)]);
  await differs('files /var/spool');
  const id = await site.submit({ services: { 'munge.service': 'enabled' } });
  await site.secondsUntil(id, 'wave');
  await site.steer(id, 'abort');
  await site.pass(5);

  /** The node dates the problem to its present bundle. Returns what the status and the alarm say about it. */
  async function reports(text: string, hasBooted = false) {
    const name = text.includes(': ') ? nameIn(text) : '';
    node.follow(({ sequence }) => ({
      problems: [{ since: sequence, name, reason: reasonIn(text) }],
      booted: hasBooted ? sequence : undefined,
    }));
    await differs(name);
    const { undo } = await site.status(id);
    return { reasons: undo?.others.map(({ reason }) => reason), alarms: rollouts?.alarms?.().length };
  }
  return { reports, site };
}

test.each([
  ['a unit that depends on the change', DEPENDENT, false, 1],
  ['the changed unit', DEAD, false, 1],
  ['the changed unit after a boot', DEAD, true, 1],
  ['an interface that needs a reboot', 'network eth0: needs reboot', false, 0],
])('a problem of %s counts', async (_, text, hasBooted, alarms) => {
  const { reports } = await undone();
  expect(await reports(text, hasBooted)).toEqual({ reasons: [text], alarms });
});

test.each([
  ['another unit after a boot', DEPENDENT, true],
  ['an item that differed before', OLD, false],
  ['an emergency that began after the undo', 'the node has an emergency', false],
])('a problem of %s does not count', async (_, text, hasBooted) => {
  const { reports } = await undone();
  expect(await reports(text, hasBooted)).toEqual({ reasons: [], alarms: 0 });
});

test('a problem belongs to a later commit that changes the same item', async () => {
  const { reports, site } = await undone();
  expect(await reports(DEAD)).toEqual({ reasons: [DEAD], alarms: 1 });
  await site.submit({ services: { 'munge.service': 'enabled' } }, { now: true });
  expect(await reports(DEAD)).toEqual({ reasons: [], alarms: 0 });
});
