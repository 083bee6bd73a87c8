/** The check of a new file, with a model of the programs. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { checkJob } from '../src/jobs/commands.ts';
import { checkCandidate } from '../src/kinds/commands/declared.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

const MISSING = 'Missing privilege separation directory: /run/sshd\r\n';
const ITEM = {
  key: '/etc/ssh/sshd_config',
  jobs: [checkJob([60, 'sshd', '-t', '-f', '%s'])],
  isSecret: false,
};

/** Returns the outcome of the check, and how often it ran. `complaint` returns what sshd prints. */
async function check(complaint: (hasFolder: boolean) => string) {
  const root = folderWith({ '/bin/sh': '', '/run/other': '' });
  let runs = 0;
  const run: Host['programs']['run'] = () => {
    runs += 1;
    const output = complaint(existsSync(`${root}/run/sshd`));
    return Promise.resolve({ status: output === '' ? 0 : 255, stdout: '', output });
  };
  const host = hostAt(root);
  const model = { ...host, isRoot: true, programs: { ...host.programs, run } };
  const outcome = await checkCandidate(
    { host: model },
    ITEM as unknown as Parameters<typeof checkCandidate>[1],
    `${root}/new`,
  ).then(() => 'accepted', String);
  return [outcome, runs];
}

it('creates the folder that a stopped sshd lacks, and checks the file once more', async () => {
  expect(await check((hasFolder) => (hasFolder ? '' : MISSING))).toEqual(['accepted', 2]);
  expect(await check((hasFolder) => (hasFolder ? 'Bad option' : MISSING))).toEqual([
    expect.stringMatching(/status 255: Bad option$/u),
    2,
  ]);
});

it('does not repeat a check that fails for another reason', async () => {
  expect(await check(() => 'Bad option')).toEqual([expect.stringMatching(/status 255: Bad option$/u), 1]);
});

it('says so if a check fails without a message', async () => {
  expect(await check(() => '\n')).toEqual([expect.stringMatching(/status 255: it has printed nothing$/u), 1]);
});
