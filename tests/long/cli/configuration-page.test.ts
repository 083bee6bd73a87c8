/** Runs the examples of each guide in order on a new journal, and compares what they print. */
import { execFile } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeEach, expect, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { MAIN } from '../../support/server/run-cli.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const GUIDES = globSync('docs/guides/*.md', { cwd: ROOT }).filter((guide) =>
  readFileSync(join(ROOT, guide), 'utf8').includes('```console\n'),
);

// The launcher of a checkout would start Node twice for each command.
const bin = mkdtempSync(join(tmpdir(), 'pact-bin-'));
const program = `#!/bin/sh\nexec "${process.execPath}" --conditions=@pact-journal/source "${MAIN}" "$@"\n`;
writeFileSync(join(bin, 'pact-journal'), program, { mode: 0o755 });
afterAll(() => rmSync(bin, { recursive: true }));

let journal: RunningJournal;
let folder: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pact-page-'));
  journal = await startJournal();
});

afterEach(async () => {
  await journal.stop();
  rmSync(folder, { recursive: true });
});

/** Returns what a shell prints, as a person sees it. */
function shell(command: string): Promise<string> {
  const env = { ...process.env, ...journal.env, PATH: [bin, process.env['PATH']].join(delimiter) };
  return new Promise((resolve) => {
    execFile('sh', ['-c', `{ ${command}\n} 2>&1`], { cwd: folder, env }, (_status, output) =>
      resolve(output),
    );
  });
}

/** Hides times, and the hashes of entries, which depend on them. */
const timeless = (text: string): string =>
  text.replaceAll(/\d{4}-\d\d-\d\d[ T][\d:.]+|(?<=^hash +)sha256:\w+/gmu, '');

test.each(GUIDES)(
  'every example prints what %s says',
  async (guide) => {
    const page = readFileSync(join(ROOT, guide), 'utf8');
    const examples = [...page.matchAll(/```console\n(.*?)```/gs)].flatMap(([, block = '']) =>
      block.split(/^\$ /m).filter((example) => example !== ''),
    );
    expect(examples.length).toBeGreaterThan(0);
    for (const example of examples) {
      const [command = '', ...lines] = example.split('\n');
      const output = timeless(await shell(command));
      expect({ command, output }).toEqual({ command, output: timeless(lines.join('\n')) });
    }
  },
  240_000,
);
