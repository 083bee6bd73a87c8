/** Registers each check as a test. The groups run side by side, and the checks of one group run in order. */
import { execFileSync } from 'node:child_process';
import { afterAll, describe, expect, it } from 'vitest';
import { literalGuideImage } from './debian.ts';
import { titlesOf } from './groups.ts';
import { guideSystem } from './guide.ts';
import { readOptions, selectGroups } from './options.ts';
import { RunningGroup } from './running-group.ts';

const [directory, ...args] = JSON.parse(process.env['PACT_TEST_CLUSTER'] ?? '[]') as readonly string[];
if (directory === undefined) throw new Error('these tests need an image: run pnpm test:long cluster');
const options = readOptions(args);
const groups = selectGroups(options);

if (!options.essential && groups.some(({ name }) => name === 'guide'))
  it("the guide's own mmdebstrap command builds the image", () => {
    const query = [literalGuideImage(), 'dpkg-query', '--show', '--showformat=${Package}\n'];
    const installed = execFileSync('chroot', query, { encoding: 'utf8' }).split('\n');
    expect(installed).toEqual(expect.arrayContaining([...guideSystem().packages]));
  });

for (const group of groups)
  describe(group.name, { concurrent: true }, () => {
    const running = new RunningGroup(group, directory, args);
    afterAll(() => running.stop());
    for (const title of titlesOf(group)) it(title, { concurrent: false }, () => running.check(title));
  });
