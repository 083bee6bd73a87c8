import { exec } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const page = readFileSync(`${root}/CONTRIBUTING.md`, 'utf8');
const [, commands = ''] = /^## Run a single test\n.*?^```sh\n(.*?)^```/ms.exec(page) ?? [];

describe('the commands in CONTRIBUTING.md', () => {
  it.each(commands.trim().split('\n'))('%s', async (command) => {
    const env = { ...process.env, PATH: `${root}/node_modules/.bin:${process.env['PATH']}` };
    const { stdout } = await promisify(exec)(command, { cwd: root, env });
    // Vitest succeeds even if no test has the name.
    expect(stdout).not.toMatch(/Tests +\d+ skipped/);
  });
});
