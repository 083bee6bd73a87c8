/** An observer keeps users' jobs away from a node whose test job fails. */
import { expect, it } from 'vitest';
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
  ['without an earlier result', 'busy', 'held', '', true],
  ['if the job failed before the change too', 'held', 'held', '', false],
  ['if the controller refuses the job', 'busy', 'refused', '', false],
  ['if the check is turned off', 'busy', 'held', 'n1', false],
] as const)('a failed test job %s', async (_, before, after, PACT_SPARED, isDrained) => {
  const node = new ReplayedNode('24.11');
  const observe = (PACT_PHASE: string, fate: Fate): Promise<string> => {
    node.respond = (line) => responseTo(node, line, fate);
    return node.hook('observe', { PACT_PHASE, PACT_SPARED, PACT_STATE: node.host.root }, 'n1');
  };
  await observe('before', before);
  expect(await observe('after', after)).toMatch(/^broken job n1 /mu);
  expect(node.updates.filter((line) => line.startsWith('NodeName'))).toEqual(
    isDrained ? ['NodeName=n1 State=DRAIN Reason=pact-test: the test job failed'] : [],
  );
});
