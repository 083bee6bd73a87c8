/** Runs the examples of docs/CONFIGURATION.md in order, and compares what they print. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../../../packages/journal-cli/test/journal-process.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));

let journal: RunningJournal;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pact-page-'));
  journal = await startJournal();
});

afterAll(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

/** Returns what a shell prints, as a person sees it. */
function shell(command: string): Promise<string> {
  const env = { ...process.env, ...journal.env, PATH: [ROOT, process.env['PATH']].join(delimiter) };
  return new Promise((resolve) => {
    execFile('sh', ['-c', `{ ${command}\n} 2>&1`], { cwd: folder, env }, (_status, output) =>
      resolve(output),
    );
  });
}

test('every example prints what the page says', async () => {
  const page = readFileSync(join(ROOT, 'docs/CONFIGURATION.md'), 'utf8');
  const examples = [...page.matchAll(/```console\n(.*?)```/gs)].flatMap(([, block = '']) =>
    block.split(/^\$ /m).filter((example) => example !== ''),
  );
  expect(examples.length).toBeGreaterThan(20);
  for (const example of examples) {
    const [command = '', ...lines] = example.split('\n');
    expect({ command, output: await shell(command) }).toEqual({ command, output: lines.join('\n') });
  }
}, 240_000);
