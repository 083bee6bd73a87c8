/** A file's `drain` and `together` also apply if a change only gives its template another output. */
import { expect, test } from 'vitest';
import { aSite } from '../site.ts';

const RACK = '/etc/pact/variables/rack';

async function firstStepAfterVariable(text: string, spec: object) {
  const site = await aSite();
  const template = { value: await site.store(text), spec: { template: true, ...spec } } as const;
  await site.submit({ files: { '/etc/a': template, [RACK]: await site.store('1') } }, { now: true });
  const id = await site.submit({ files: { [RACK]: await site.store('2') } });
  await site.pass(10);
  return site.steps(id)[0];
}

test.each([
  [{}, 'wave n1'],
  [{ drain: true }, 'enlist n1 n2 n3'],
  [{ together: true }, 'prepare n1 n2 n3'],
])('a new value for a template with %j begins with %s', async (spec, step) => {
  expect(await firstStepAfterVariable('{{variables.rack}}', spec)).toBe(step);
});

test.each([{ drain: true }, { together: true }])('%j has no effect if the output stays', async (spec) => {
  expect(await firstStepAfterVariable('{{node.name}}', spec)).toBe('wave n1');
});
