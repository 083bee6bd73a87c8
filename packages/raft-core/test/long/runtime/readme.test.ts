import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const packageRoot = join(import.meta.dirname, '../../..');

const examplesIn = (page: string) =>
  [...readFileSync(join(packageRoot, page), 'utf8').matchAll(/```ts\n(import[\s\S]*?)\n```/g)].map(
    ([, example]) => example,
  );
const [small = '', coreLoop = ''] = examplesIn('README.md');
const [stateMachine = '', simulation = ''] = examplesIn('../../docs/guides/state-machines.md');

async function outputOf(program: string): Promise<string> {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--conditions=@pact-journal/source', '--input-type=module-typescript', '--eval', program],
    { cwd: packageRoot },
  );
  return stdout;
}

it("the README's small machine counts", async () => {
  const use = `console.log(visits.apply(['a', 'b', 'a'].map((page) => ({ data: Buffer.from(page) }))).join());`;
  expect(await outputOf(small + use)).toBe('1,1,2\n');
});

it("the guide's state machine refuses invalid commands, and passes the conformance suite", async () => {
  const use = `
    import { testStateMachine } from '@pact-journal/raft-core/testing';
    const commands = ['a 2', 'a 3', 'no JSON'].map((text) => new TextEncoder().encode(text));
    for (const { run } of testStateMachine(() => new Counters(), { commands })) await run();
    const answers = new Counters().apply(commands.map((data) => ({ data }) as Entry));
    console.log(JSON.stringify(answers));
  `;
  expect(JSON.parse(await outputOf(stateMachine + use))).toEqual([
    { total: 2 },
    { total: 5 },
    { refused: 'expected "NAME AMOUNT", not "no JSON"' },
  ]);
});

it("the guide's simulation is short, and passes", async () => {
  expect(simulation.split('\n').length).toBeLessThanOrEqual(20);
  expect(await outputOf(simulation)).toContain('pass 1');
});

it("the README's loop around the core replicates an entry", async () => {
  const lines = (await outputOf(coreLoop)).trimEnd().split('\n');
  expect(lines.toSorted()).toEqual([1, 2, 3].map((id) => `member ${id} applies hello`));
});
