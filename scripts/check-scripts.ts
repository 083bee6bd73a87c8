/** `check-scripts.ts [PATH...]`: checks that new scripts are TypeScript, and lints new shell, Go and Python files. */
import { spawnSync } from 'node:child_process';
import { lstatSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { escapesTypeCheck, EXEMPT, isPython, isShell, isWithin } from './lib/script-rules.ts';
import { command, root } from './lib/workspace.mjs';

/** Compiles each file without running it. With `-W error`, a warning of the compiler fails too. */
const COMPILE_PYTHON = `import pathlib, sys
for file in sys.argv[1:]: compile(pathlib.Path(file).read_bytes(), file, 'exec')`;

const scope = process.argv.length > 2 ? process.argv.slice(2) : ['.'];
const files = command('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'])
  .split('\0')
  .filter((file) => lstatSync(join(root, file), { throwIfNoEntry: false })?.isFile());

const findings = [...EXEMPT]
  .filter((file) => !files.includes(file))
  .map((file) => `${file}: no longer exists: remove it from scripts/lib/exempt-scripts.txt`);
const shellScripts: string[] = [];
const pythonScripts: string[] = [];
const goPackages = new Set<string>();
for (const file of files.filter((each) => !EXEMPT.has(each) && isWithin(scope, each))) {
  const text = readFileSync(join(root, file), 'utf8');
  if (escapesTypeCheck(file, text))
    findings.push(`${file}: the type check does not read it: write a .ts file`);
  if (isShell(file, text)) shellScripts.push(file);
  if (isPython(file, text)) pythonScripts.push(file);
  if (file.endsWith('.go')) goPackages.add(dirname(file));
}

if (shellScripts.length > 0) lint('shellcheck', ['--external-sources', '--', ...shellScripts]);
if (pythonScripts.length > 0) lint('python3', ['-W', 'error', '-c', COMPILE_PYTHON, ...pythonScripts]);
for (const directory of goPackages) lint('go', ['vet', '.'], directory);
for (const finding of findings) console.error(finding);
process.exitCode = findings.length === 0 ? 0 : 1;

/** Runs a linter that npm does not install. It is optional on a developer's machine, and required in CI. */
function lint(program: string, args: readonly string[], directory = '.'): void {
  const { error, status } = spawnSync(program, args, { cwd: join(root, directory), stdio: 'inherit' });
  const isMissing = error !== undefined && 'code' in error && error.code === 'ENOENT';
  if (isMissing && process.env['CI'] === undefined) console.log(`skipped: ${program} is not installed`);
  else if (isMissing) findings.push(`${program} is not installed, and CI must not skip its check`);
  else if (status !== 0) findings.push(`${program} failed in ${join(root, directory)}`);
}
