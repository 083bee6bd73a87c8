/** An observer keeps users' jobs away from a node whose test job fails. */
import { expect, it } from 'vitest';
import { callHook } from '../../src/hooks.ts';
import { orderFor } from './observing.ts';
import { ReplayedNode, type Printed } from './replay.ts';

type Fate = 'busy' | 'held' | 'refused';

/** n1 is idle unless it is `busy`, and no job can start there. */
function responseTo(node: ReplayedNode, line: string, fate: Fate): Printed | undefined {
  if (line.startsWith('id -g')) return [0, '2999'];
  if (line.startsWith('scontrol update')) return [0, ''];
  if (line.includes(' sbatch ')) return fate === 'refused' ? [1, '', 'Invalid account'] : [0, '77'];
  if (line.endsWith('--jobs=77')) return [0, '77|PENDING|1|pact-test|N/A||launch failed requeued held|'];
  if (!line.startsWith('sinfo') || fate === 'busy') return undefined;
  return [0, node.recorded('busy', line)[1].replaceAll('allocated', 'idle')];
}

it.each([
  ['without an earlier result', 'busy', 'held', [], true],
  ['if the job failed before the change too', 'held', 'held', [], false],
  ['if the controller refuses the job', 'busy', 'refused', [], false],
  ['if the check is turned off', 'busy', 'held', ['n1'], false],
] as const)('a failed test job %s', async (_, before, after, spared, isDrained) => {
  const node = new ReplayedNode('24.11');
  const observe = async (phase: 'before' | 'after', fate: Fate): Promise<string | undefined> => {
    node.respond = (line) => responseTo(node, line, fate);
    const variables = { PACT_PHASE: phase, PACT_STATE: node.host.root };
    const order = orderFor(['n1'], { phase, spared });
    return (await callHook(node.host, 'observe', { order, variables }, ['n1']))?.stdout;
  };
  await observe('before', before);
  expect(await observe('after', after)).toMatch(/^broken job n1 /mu);
  expect(node.updates.filter((line) => line.startsWith('NodeName'))).toEqual(
    isDrained ? ['NodeName=n1 State=DRAIN Reason=pact-test: the test job failed'] : [],
  );
});
