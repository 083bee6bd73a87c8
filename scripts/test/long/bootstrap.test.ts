import { execFile, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');
const scratches: string[] = [];

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'pact-journal-scripts-'));
  scratches.push(directory);
  return directory;
}

afterEach(() => {
  for (const directory of scratches.splice(0)) rmSync(directory, { recursive: true, force: true });
});

/** Creates a checkout without installed dependencies, with the files that `npm start` reads before the installation. */
function freshCheckout(): string {
  const directory = scratch();
  for (const name of ['scripts', 'package.json', 'pnpm-lock.yaml', 'pnpm-workspace.yaml']) {
    cpSync(join(root, name), join(directory, name), { recursive: true });
  }
  mkdirSync(join(directory, 'packages'));
  mkdirSync(join(directory, 'apps'));
  return directory;
}

/** Runs a root command with only an `npx` on the PATH, which runs the given shell script. */
function runWithNpx(npx: string | undefined, directory = freshCheckout()) {
  const bin = join(scratch(), 'bin');
  mkdirSync(bin);
  if (npx !== undefined) writeFileSync(join(bin, 'npx'), `#!/bin/sh\n${npx}\n`, { mode: 0o755 });
  const env = { PATH: bin, HOME: directory };
  return spawnSync(process.execPath, [join(directory, 'scripts', 'start.mjs')], { encoding: 'utf8', env });
}

describe('the first start', () => {
  it.each(['12.22.12', '18.20.4', '20.18.3'])(
    'reports that Node %s is too old, and the required version',
    (version) => {
      const fake = join(scratch(), 'version.cjs');
      writeFileSync(fake, `Object.defineProperty(process, 'versions', { value: { node: '${version}' } });`);
      const args = [
        '-r',
        fake,
        '-r',
        join(root, 'scripts', 'require-node.cjs'),
        '-e',
        'console.log("started")',
      ];
      expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
        status: 2,
        stdout: '',
        stderr: `error: Node ${version} is too old: install Node 20.19 or newer, then run this again.\n`,
      });
    },
  );

  it.each([
    ['npm is missing', undefined, 'npx was not found: install npm'],
    ['the disk is full', 'echo ENOSPC: no space left on device, write; exit 1', 'no space left on the disk'],
    ['there is no network', 'echo getaddrinfo EAI_AGAIN host; exit 1', 'the npm registry cannot be reached'],
    ['a proxy has its own authority', 'echo SELF_SIGNED_CERT_IN_CHAIN; exit 1', 'npm config set cafile FILE'],
    [
      'the cache of npm belongs to root',
      'printf "npm error code EACCES\\nnpm error syscall mkdir\\nnpm error path /home/a/.npm\\n"; exit 1',
      'npm cannot write to /home/a/.npm: check who owns it',
    ],
    [
      'the home folder is missing',
      `echo "EACCES: permission denied, mkdir '/nonexistent/.local'"; exit 1`,
      'npm cannot write to /nonexistent/.local: check who owns it',
    ],
  ])('reports in one line what to do if %s', (_case, npx, advice) => {
    const result = runWithNpx(npx);
    expect(result).toMatchObject({ status: 1, stdout: '' });
    const lines = result.stderr.split('\n').filter((line) => line !== '' && !line.startsWith('installing'));
    expect(lines).toHaveLength(1);
    expect(lines[0]).toContain(advice);
  });

  it('prints the output of the package manager if the reason is unknown', () => {
    const result = runWithNpx('echo "WARN ECONNRESET, will retry"; echo something new; exit 1');
    expect(result.status).toBe(1);
    expect(result.stderr).toContain('something new');
    expect(result.stderr).toContain('the dependencies could not be installed; the reason is above.');
  });
});

describe('the import directions', () => {
  /** Checks the import directions in a workspace with the given files. */
  async function cruise(files: Record<string, string>): Promise<{ code: number; output: string }> {
    const directory = scratch();
    cpSync(join(root, '.dependency-cruiser.mjs'), join(directory, '.dependency-cruiser.mjs'));
    cpSync(join(root, 'tsconfig.base.json'), join(directory, 'tsconfig.base.json'));
    writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ extends: './tsconfig.base.json' }));
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(join(directory, name, '..'), { recursive: true });
      writeFileSync(join(directory, name), text);
    }
    const binary = join(root, 'node_modules', '.bin', 'depcruise');
    const args = ['--config', '.dependency-cruiser.mjs', '--output-type', 'err', 'packages'];
    return new Promise((resolve) => {
      execFile(binary, args, { cwd: directory }, (error, stdout) => {
        resolve({ code: error === null ? 0 : Number(error.code), output: stdout });
      });
    });
  }

  it('allow the designed directions', async () => {
    const { code, output } = await cruise({
      'packages/journal-state/src/index.ts': 'export const a = 1;\n',
      'packages/journal-proto/src/index.ts': "export { a } from '../../journal-state/src/index.ts';\n",
    });
    expect(output).toContain('no dependency violations found');
    expect(code).toBe(0);
  });

  it('refuse an upward import', async () => {
    const { code, output } = await cruise({
      'packages/journal-state/src/index.ts': "export { b } from '../../journal-proto/src/index.ts';\n",
      'packages/journal-proto/src/index.ts': 'export const b = 1;\n',
    });
    expect(output).toContain('journal-state-imports-only-what-is-below-it');
    expect(code).not.toBe(0);
  });

  it('refuse a cycle', async () => {
    const { code, output } = await cruise({
      'packages/raft-grpc/src/index.ts': "import './other.ts';\nexport const a = 1;\n",
      'packages/raft-grpc/src/other.ts': "import './index.ts';\nexport const b = 1;\n",
    });
    expect(output).toContain('no-cycles');
    expect(code).not.toBe(0);
  });

  it('refuse an external import in the consensus core', async () => {
    const { code, output } = await cruise({
      'packages/raft-core/src/core/index.ts':
        "import { join } from 'node:path';\nexport const a = join('a', 'b');\n",
    });
    expect(output).toContain('raft-core-is-self-contained');
    expect(code).not.toBe(0);
  });
});
