/** Tests the launcher, which is the `bin` file of the npm package. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { COMMANDS } from '@pact-journal/journal-cli/internal/program';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));
const checkout = fileURLToPath(new URL('../../../..', import.meta.url));
let root: string;
let app: string;
let launcher: string;

/** Copies the launcher into a separate package. */
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'pact-launcher-'));
  app = join(root, 'apps', 'journal-server');
  mkdirSync(join(app, 'bin'), { recursive: true });
  writeFileSync(join(app, 'package.json'), '{"type":"module"}');
  launcher = join(app, 'bin', 'pact-journal.js');
  cpSync(join(packageFolder, 'bin', 'pact-journal.js'), launcher);
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

/** Turns the package into a checkout with the given program as its command line. */
function addSources(program: string): void {
  mkdirSync(join(app, 'src', 'cli'), { recursive: true });
  writeFileSync(join(app, 'src', 'cli', 'main.ts'), program);
  cpSync(join(checkout, 'scripts'), join(root, 'scripts'), { recursive: true });
}

function addPinnedNode(): void {
  const bin = join(root, 'node_modules', `node-${process.platform}-${process.arch}`, 'bin');
  mkdirSync(bin, { recursive: true });
  symlinkSync(process.execPath, join(bin, 'node'));
}

test('an installed package runs the built program with the given arguments', () => {
  mkdirSync(join(app, 'dist'));
  writeFileSync(join(app, 'dist', 'cli.js'), 'console.log(JSON.stringify(process.argv.slice(2)));');
  const output = execFileSync(process.execPath, [launcher, 'log', '--json'], { encoding: 'utf8' });
  expect(JSON.parse(output)).toEqual(['log', '--json']);
});

test('an installed package reports the required version of Node.js', () => {
  const old = `data:text/javascript,Object.defineProperty(process, 'versions', { value: { node: '22.14.0' } })`;
  const result = spawnSync(process.execPath, ['--import', old, launcher, 'status'], { encoding: 'utf8' });
  expect(result).toMatchObject({
    status: 2,
    stdout: '',
    stderr: 'pact-journal: needs Node 22.15 or newer, this is 22.14.0\n',
  });
});

test('a checkout without its dependencies reports in one line how to install them', () => {
  addSources('');
  const result = spawnSync(process.execPath, [launcher, 'status'], { encoding: 'utf8' });
  expect(result).toMatchObject({ status: 2, stdout: '' });
  expect(result.stderr).toMatch(/^[^\n]+run "npm start" in [^\n]+ first\n$/u);
  expect(result.stderr).toContain(root);
});

test('a checkout runs its sources and forwards signals', async () => {
  addSources(
    `const name: string = 'serving ' + process.argv.slice(2).join(' ');
     for (const signal of ['SIGUSR2', 'SIGHUP']) process.on(signal, () => console.log('heard ' + signal));
     process.on('SIGTERM', () => process.exit(7));
     console.log(name);
     setInterval(() => undefined, 1000);`,
  );
  addPinnedNode();
  const child = spawn(process.execPath, [launcher, 'serve', '--json']);
  let heard = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (heard += text));
  await expect.poll(() => heard).toBe('serving serve --json\n');
  child.kill('SIGUSR2');
  await expect.poll(() => heard).toContain('heard SIGUSR2');
  child.kill('SIGHUP');
  await expect.poll(() => heard).toContain('heard SIGHUP');
  const exited = once(child, 'exit');
  child.kill('SIGTERM');
  expect(await exited).toEqual([7, null]);
});

test('the reference contains every command', () => {
  const page = readFileSync(join(packageFolder, '../../docs/reference/commands.md'), 'utf8');
  const firstCells = Array.from(page.matchAll(/^\| (`[^|]*)\|/gmu), ([, cell]) => cell).join('');
  for (const { name } of COMMANDS) expect(firstCells).toMatch(new RegExp(`\`${name}[ \`]`, 'u'));
});
