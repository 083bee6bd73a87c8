/** The examples in the last release's docs that need servers or a compiler. tests/system/upgrade/last-docs.test.ts has the others. */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { capture, root, workspaceEnv } from '../../../scripts/lib/workspace.mjs';
import { launchDev } from '../../launcher/processes.ts';
import {
  differenceOf,
  EXAMPLES,
  examplesThatNeed,
  PRESENT,
  Project,
  RELEASED,
  type Outcome,
  type Version,
} from '../../system/upgrade/last-docs/examples.ts';
import {
  codeBlocks,
  expectOnlyIntended,
  PAGES,
  RELEASE,
  scratchFolder,
  type CodeBlock,
} from '../../system/upgrade/last-docs/pages.ts';

/** The tests of today's docs that start several processes, or that provide a backup. */
const RUNNERS = [
  'apps/examples/test/',
  'packages/journal-backup/test/readme.test.ts',
  'packages/journal/test/long/start-journal.test.ts',
  'tests/long/examples/',
  'tests/long/libraries/raft-core-readme.test.ts',
  'tests/long/libraries/raft-readme.test.ts',
];

/** Runs `work` in a project whose `PACT_ENDPOINT` is a new journal of the same version. */
async function withJournal<Result>(
  version: Version,
  work: (project: Project) => Promise<Result>,
): Promise<Result> {
  const project = new Project(version);
  const start = version === RELEASED ? { program: version.program, isBuilt: true } : {};
  const { dev, members } = await launchDev(join(scratchFolder(), 'data'), 1, [], start);
  project.env['PACT_ENDPOINT'] = members[0]?.grpc;
  return work(project).finally(() => dev.kill('SIGTERM'));
}

/** Returns a copy of this checkout with the pages and the example programs of the last release. */
function withReleasedDocs(): string {
  const copy = scratchFolder();
  for (const path of globSync(['{apps,docs,packages,proto,scripts,tests}', '*.{json,ts}'], { cwd: root }))
    cpSync(join(root, path), join(copy, path), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (file) => basename(file) !== 'dist',
    });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  rmSync(join(copy, 'apps/examples/src'), { recursive: true });
  for (const path of [...PAGES, 'apps/examples/src'])
    cpSync(join(RELEASE, path), join(copy, path), { recursive: true });
  return copy;
}

/** Returns a file name that shows where the example is from. */
const fileOf = ({ name }: CodeBlock): string => name.replaceAll(/\W/gu, '-');

test('the examples of the client, and the examples that are tests, behave as with their release', async () => {
  const tests = examplesThatNeed('nodeTest');
  const examples = [...examplesThatNeed('journal'), ...tests];
  const runAll = async (project: Project): Promise<ReadonlyMap<CodeBlock, Outcome>> => {
    cpSync(join(RELEASE, 'apps/examples/slurm-site'), join(project.folder, 'site'), { recursive: true });
    const outcomes = new Map<CodeBlock, Outcome>();
    for (const example of examples) {
      const outcome = await project.run(example);
      // A test that passes prints only its duration.
      outcomes.set(
        example,
        tests.includes(example) && outcome.status === 0 ? { ...outcome, stdout: '' } : outcome,
      );
    }
    return outcomes;
  };
  const released = await withJournal(RELEASED, runAll);
  const findings = new Map<string, string>();
  for (const [example, present] of await withJournal(PRESENT, runAll)) {
    const difference = differenceOf(example, released.get(example) ?? expect.unreachable(), present);
    if (difference !== undefined) findings.set(example.name, difference);
  }
  expectOnlyIntended('clients', findings);
  expect(examples.length).toBeGreaterThan(5);
});

// The words for people can change, so this compares only the exit status.
test('each command of a terminal session succeeds or fails as printed', async () => {
  const blocks = codeBlocks('console');
  const pages = new Set(blocks.map(({ page }) => page));
  const findings = new Map<string, string>();
  for (const page of pages)
    await withJournal(PRESENT, async (project) => {
      const session = blocks.filter((block) => block.page === page);
      for (const step of session.flatMap(({ code }) => code.split(/^\$ /mu).slice(1))) {
        const [command = '', ...printed] = step.split(/(?<!\\)\n/u);
        // The rest of the README's tour needs the node that runs beside `npm start`.
        if (command.includes(' dev-node ')) break;
        const { status, stderr } = await project.shell(command);
        const mustFail = printed.some((line) => line.startsWith('pact-journal: '));
        if ((status !== 0) !== mustFail)
          findings.set(`${page}: ${command}`, `ends with ${String(status)}: ${stderr}`);
      }
    });
  expectOnlyIntended('sessions', findings);
  expect(pages.size).toBeGreaterThan(5);
}, 1_200_000);

test('the examples in TypeScript still compile', () => {
  const { folder } = new Project(PRESENT);
  for (const name of ['@types', 'vitest'])
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
  const examples = EXAMPLES.filter(({ language }) => language === 'ts');
  for (const example of examples) writeFileSync(join(folder, `${fileOf(example)}.mts`), example.code);
  const compilerOptions = { types: ['node'], noUnusedLocals: false };
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ extends: join(root, 'tsconfig.base.json'), compilerOptions }),
  );
  const { code, stdout } = capture('tsc', ['--pretty', 'false'], { cwd: folder });
  const errors = [...stdout.matchAll(/^(\S+?)(?:\.mts)?\(\d+,\d+\): (.*)/gmu)];
  expect(errors.length > 0, stdout).toBe(code !== 0);
  const nameOf = (file: string): string => examples.find((example) => fileOf(example) === file)?.name ?? file;
  expectOnlyIntended('types', new Map(errors.map(([, file = '', error = '']) => [nameOf(file), error])));
});

interface VitestReport {
  readonly testResults: readonly {
    readonly name: string;
    /** Why the file could not run. */
    readonly message: string;
    readonly assertionResults: readonly {
      readonly title: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

test("the examples with several processes pass the tests of today's examples", () => {
  const copy = withReleasedDocs();
  const ownTests = examplesThatNeed('vitest').map((example) => {
    const file = `tests/test/${fileOf(example)}.test.ts`;
    writeFileSync(join(copy, file), example.code);
    return file;
  });
  const args = ['run', '--reporter=json', '--outputFile=report.json', ...RUNNERS, ...ownTests];
  spawnSync('vitest', args, { cwd: copy, env: workspaceEnv(), stdio: 'ignore' });
  const report = JSON.parse(readFileSync(join(copy, 'report.json'), 'utf8')) as VitestReport;
  const files = report.testResults.map(({ name }) => relative(copy, name));
  expect([...RUNNERS, ...ownTests].filter((path) => !files.some((file) => file.startsWith(path)))).toEqual(
    [],
  );
  const findings = new Map<string, string>();
  for (const { name, message, assertionResults } of report.testResults) {
    const file = relative(copy, name);
    if (message !== '') findings.set(file, message);
    for (const { title, status, failureMessages } of assertionResults)
      if (status !== 'passed') findings.set(`${file}: ${title}`, failureMessages.join('\n'));
  }
  expectOnlyIntended('groups', findings);
}, 1_800_000);
