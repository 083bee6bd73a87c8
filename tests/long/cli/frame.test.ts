/** Tests the arguments, the help, the exit statuses and the errors of all commands. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Context, EXAMPLES, createProgram, COMMANDS } from '@pact-journal/journal-cli/internal/program';
import { SERVER_COMMANDS } from '../../../apps/journal-server/src/cli/registry.ts';
import { Output, printTable } from '@pact-journal/journal-cli/internal/commands';
import { failureLine, runCli, runHere } from '../../support/server/run-cli.ts';
import { freeAddress } from '../../launcher/ports.ts';

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'pact-cli-'));
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

function file(name: string, content: string): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

/** Returns the names of all commands without subcommands, and lets them do nothing. */
function disarm(command: Command, path: readonly string[] = []): string[] {
  command.action(() => undefined);
  const children = command.commands.filter((child) => child.name() !== 'help');
  if (children.length === 0) return [path.join(' ')];
  return children.flatMap((child) => disarm(child, [...path, child.name()]));
}

/** Splits a line like a shell, up to a redirection. */
function wordsOf(line: string): readonly string[] {
  const [command = ''] = line.split(' > ');
  return [...command.matchAll(/"([^"]*)"|(\S+)/gu)].map(([, quoted, plain]) => quoted ?? plain ?? '');
}

describe('help', () => {
  test('lists every command, the global options and the exit statuses on stdout', async () => {
    const result = await runCli(['--help']);
    expect(result.code).toBe(0);
    expect(result.stderr).toBe('');
    for (const { name } of COMMANDS) expect(result.stdout).toMatch(new RegExp(`^  ${name}\\s+`, 'mu'));
    for (const text of ['--endpoint', 'so prefer --token-file', '--json', '4 refused'])
      expect(result.stdout).toContain(text);
  });

  test.each(COMMANDS.map((command) => command.name))('%s describes itself', async (name) => {
    const result = await runHere([name, '--help']);
    expect(result).toMatchObject({ code: 0, stderr: '' });
    expect(result.stdout).toContain(`Usage: pact-journal ${name}`);
    expect(result.stdout).toContain('--endpoint');
  });

  test.each([
    [['node'], 'node'],
    [['--json'], ''],
    [['--json', 'overlay'], 'overlay'],
  ])('%j without a command prints the help on stderr and is a usage error', async (args, name) => {
    const result = await runHere(args);
    expect(result).toMatchObject({ code: 2, stdout: '' });
    expect(result.stderr).toContain(`Usage: pact-journal ${name}`);
    expect(result.stderr).not.toContain('pact-journal: ');
  });

  test('no arguments print the help on stderr and are a usage error', async () => {
    const result = await runCli([]);
    expect(result).toMatchObject({ code: 2, stdout: '' });
    expect(result.stderr).toContain('Usage: pact-journal');
  });
});

describe('usage errors have exit status 2 and one line with a correction', () => {
  test.each([
    ['an unknown command', ['comit'], /unknown command 'comit'.*commit/u],
    ['an unknown option', ['capture', '--inclde', 'files'], /unknown option '--inclde'.*--include/u],
    [
      'an unknown kind',
      ['capture', '--include', 'fils'],
      /--include: "fils" is not one of mounts, files, .*did you mean files/u,
    ],
    ['a negative size', ['capture', '--etc-max-bytes', '-1'], /--etc-max-bytes: "-1" is not a whole number/u],
    [
      'a bad endpoint',
      ['status', '--endpoint', 'localhost'],
      /--endpoint: "localhost" is not host:port, for example/u,
    ],
    [
      'an invalid port',
      ['status', '--endpoint', 'localhost:70000'],
      /--endpoint: "localhost:70000" is not host:port/u,
    ],
    ['an invalid sequence', ['show', 'first'], /"first" is not a whole number/u],
    [
      'an invalid duration',
      ['commit', '--global', '-f', '-', '--ttl', '2 hours'],
      /--ttl: "2 hours" is not a duration/u,
    ],
    [
      'a ttl below 15 minutes',
      ['commit', '--global', '-f', '-', '--ttl', '5m'],
      /--ttl: .*15 minutes.*10 days/u,
    ],
    ['no scope', ['commit', '-f', '-'], /--vcluster NAME, --node NAME or --global/u],
    [
      'two scopes',
      ['commit', '--global', '--node', 'n1', '-f', '-'],
      /cannot be used with option '--global'/u,
    ],
    ['a missing argument', ['boot'], /missing required argument 'node'/u],
    ['an unknown shell', ['completion', 'csh'], /'csh' is invalid.*bash, zsh, fish/u],
  ])('%s', async (_what, args, expected) => {
    const result = await runHere(args);
    expect(failureLine(result)).toMatch(expected);
    expect(result).toMatchObject({ code: 2, stdout: '' });
  });

  test('a file without a token is reported, without its contents', async () => {
    const path = file('words', 'two words\n');
    for (const [args, env] of [
      [['--token-file', path], {}],
      [[], { PACT_TOKEN_FILE: path }],
    ] as const) {
      const result = await runHere(['status', ...args], { env });
      expect(failureLine(result)).toBe(
        `${args[0] ?? 'PACT_TOKEN_FILE'}: ${path} must contain one token and nothing else`,
      );
      expect(result.code).toBe(2);
    }
    expect((await runHere(['status', '--token-file', join(folder, 'none')])).code).toBe(2);
    expect((await runHere(['status', '--token-file', path, '--token', 'x'])).code).toBe(2);
  });

  test('an invalid PACT_ENDPOINT is reported with this name', async () => {
    const result = await runHere(['status'], { env: { PACT_ENDPOINT: '127.0.0.1:1,nonsense' } });
    expect(failureLine(result)).toContain('PACT_ENDPOINT: "nonsense" is not host:port');
    expect(result.code).toBe(2);
  });
});

describe('input is checked before anything is sent', () => {
  const empty = '"mounts":[],"files":[],"network":[],"services":[],"packages":[],"gpu":[]';
  test.each([
    ['a missing file', () => join(folder, 'none.json'), /none\.json: no such file: .* JSON file, or - /u],
    ['a directory', () => folder, /is a directory/u],
    ['an empty file', () => file('empty.json', ''), /empty\.json: is empty, expected a state delta/u],
    ['text', () => file('text.json', 'hello'), /text\.json: invalid JSON \(.*\), expected a state delta/u],
    ['another JSON document', () => file('list.json', '[1]'), /list\.json: expected one table per kind/u],
    ['an unknown kind', () => file('kind.json', '{"kernels":[]}'), /kind\.json: .*kernels/u],
    [
      'a wrong action',
      () => file('action.json', `{${empty},"kernel":[{"action":"Put","key":"a","value":"1"}]}`),
      /action\.json: kernel\[0\]\.action: must be Add, Remove or Modify/u,
    ],
    [
      'a value that is neither a string nor a whole number',
      () => file('value.json', `{${empty},"kernel":[{"action":"Add","key":"a","value":1.10}]}`),
      /value\.json: kernel\[0\]\.value/u,
    ],
  ])('%s', async (_what, path, expected) => {
    const endpoint = await freeAddress();
    const result = await runHere(['commit', '--vcluster', 'v', '-f', path(), '--endpoint', endpoint]);
    expect(failureLine(result)).toMatch(expected);
    expect(result).toMatchObject({ code: 2, stdout: '' });
  });

  test('a too large delta is refused with its size and the limit', async () => {
    const item = (n: number) => `{"action":"Add","key":"k${String(n)}","value":"${'v'.repeat(1_000_000)}"}`;
    const path = file('large.json', `{"kernel":[${[1, 2, 3, 4].map(item).join(',')}]}`);
    const result = await runHere(['commit', '--vcluster', 'v', '-f', path]);
    expect(failureLine(result)).toMatch(
      /large\.json: the delta has 40\d{5} bytes, but an entry can contain only 3\d{6}/u,
    );
    expect(result.code).toBe(2);
  });

  test.each([
    ['commit', ['commit', '--vcluster', 'v', '-f', '-', '-m']],
    ['a dry run of commit', ['commit', '--global', '-f', '-', '--dry-run', '-m']],
    ['rollback', ['rollback', '--to', '1', '-m']],
    ['emergency start', ['emergency', 'start', '--global', '-m']],
    ['emergency end', ['emergency', 'end', '--global', '-m']],
  ])('a too long message is refused with its size and the limit: %s', async (_what, args) => {
    const endpoint = await freeAddress();
    const result = await runHere([...args, 'ä'.repeat(32_769), '--endpoint', endpoint], {
      stdin: '{"kernel":[]}',
    });
    expect(failureLine(result)).toMatch(/^--message: .*65536 bytes.* 65538 bytes/u);
    expect(result).toMatchObject({ code: 2, stdout: '' });
  });

  test.each(['', ' \t\n'])('an emergency needs a reason: %j', async (reason) => {
    const endpoint = await freeAddress();
    const start = ['emergency', 'start', '--global', '--endpoint', endpoint, '-m', reason];
    const result = await runHere(start);
    expect(failureLine(result)).toContain(
      '--message: the reason is empty: describe why you start the emergency',
    );
    expect(result).toMatchObject({ code: 2, stdout: '' });
  });

  test('an error shows only part of a long argument', async () => {
    const result = await runHere(['node', 'list', '--limit', '9'.repeat(10_000)]);
    const cut = `--limit: "${'9'.repeat(199)}…${'9'.repeat(39)}" is not a whole number from 1 to `;
    expect(failureLine(result)).toContain(cut);
    expect(result).toMatchObject({ code: 2, stdout: '' });
  });

  test('an invalid name is reported with its option', async () => {
    for (const option of ['--author', '--role', '--vcluster']) {
      const scope = option === '--vcluster' ? [] : ['--global'];
      const result = await runHere(['emergency', 'end', ...scope, option, 'n'.repeat(5000)]);
      expect(failureLine(result)).toMatch(new RegExp(`^${option}: .* 5000 bytes`, 'u'));
      expect(result.code).toBe(2);
    }
  });

  test('errors in standard input name it', async () => {
    const result = await runHere(['commit', '--vcluster', 'v', '-f', '-'], { stdin: '{' });
    expect(failureLine(result)).toContain('standard input: invalid JSON');
    expect(result.code).toBe(2);
  });
});

test('an endpoint without a server is reported with exit status 3', async () => {
  const endpoint = await freeAddress();
  for (const args of [
    ['status'],
    ['log'],
    ['commit', '--global', '-f', '-'],
    ['boot', 'n1', '--vcluster', 'v'],
  ]) {
    const result = await runHere([...args, '--endpoint', endpoint], { stdin: '{"kernel":[]}' });
    expect(failureLine(result), args[0]).toContain(endpoint);
    expect(result, args[0]).toMatchObject({ code: 3, stdout: '' });
  }
});

describe('completion', () => {
  test('bash completes commands, subcommands and options', async () => {
    const script = await runHere(['completion', 'bash']);
    expect(script).toMatchObject({ code: 0, stderr: '' });
    const complete = (...words: string[]) =>
      execFileSync(
        'bash',
        [
          '-c',
          `${script.stdout}\nCOMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _pact_journal; printf '%s\\n' "\${COMPREPLY[@]}"`,
          'bash',
          'pact-journal',
          ...words,
        ],
        { encoding: 'utf8' },
      )
        .trimEnd()
        .split('\n');
    expect(complete('com')).toEqual(['commit', 'completion']);
    expect(complete('node', 'a')).toEqual(['adopt', 'assign']);
    expect(complete('--json', 'commit', '--vc')).toEqual(['--vcluster']);
    expect(complete('overlay', 'show', '--endp')).toEqual(['--endpoint']);
  });

  test.each(['zsh', 'fish'])('%s gets a script with every command', async (shell) => {
    const script = await runHere(['completion', shell]);
    expect(script).toMatchObject({ code: 0, stderr: '' });
    for (const { name } of COMMANDS) expect(script.stdout).toContain(name);
  });
});

describe('capture', () => {
  test('prints a state delta on stdout and a summary on stderr', async () => {
    const result = await runCli(['capture', '--include', 'kernel,network', '--json']);
    expect(result.code).toBe(0);
    const delta = JSON.parse(result.stdout) as Record<string, unknown[]>;
    expect(Object.keys(delta)).toEqual([
      'mounts',
      'files',
      'network',
      'services',
      'kernel',
      'packages',
      'gpu',
    ]);
    expect(delta['kernel']?.length).toBeGreaterThan(100);
    expect(delta['files']).toEqual([]);
    expect(result.stderr).toMatch(/^captured \d+ items: \d+ network, \d+ kernel$/mu);
  });

  test('of an invalid root directory is refused', async () => {
    for (const root of [join(folder, 'none'), file('root', '')]) {
      const result = await runHere(['capture', '--root', root]);
      expect(failureLine(result)).toContain(`--root: ${root}`);
      expect(result).toMatchObject({ code: 2, stdout: '' });
    }
  });

  test('has the same output for the same host', async () => {
    const [first, second] = [await runCli(['capture']), await runCli(['capture'])];
    expect(first.code).toBe(0);
    expect(second.stdout).toBe(first.stdout);
  });

  test('fails with the path if the file cannot be written', async () => {
    const path = join(folder, 'none', 'out.json');
    const result = await runHere(['capture', '--include', 'gpu', '-o', path]);
    expect(failureLine(result)).toContain(path);
    expect(result.code).toBe(1);
  });
});

describe('examples and tables', () => {
  test('every command has examples, and their options and arguments are valid', async () => {
    const context: Context = new Context(process, { XDG_CONFIG_HOME: '/nonexistent' }, () =>
      createProgram(context, 'all', SERVER_COMMANDS),
    );
    const program = await context.wholeProgram();
    const names = disarm(program);
    expect(Object.keys(EXAMPLES).sort()).toEqual(names.sort());
    for (const line of Object.values(EXAMPLES).flat())
      await expect(program.parseAsync([...wordsOf(line)], { from: 'user' }), line).resolves.toBeDefined();
  });

  test('the help of a command shows its examples, and the help of a group one for each command', async () => {
    expect((await runHere(['log', '--help'])).stdout).toContain('\n  pact-journal log --follow\n');
    const group = (await runHere(['emergency', '--help'])).stdout;
    for (const name of ['start', 'end', 'list'])
      expect(group).toContain(`\n  pact-journal emergency ${name} --`);
  });

  test.each([
    ['help', 'comit'],
    ['comit', '--help'],
  ])('%s %s suggests the right name', async (...args) => {
    const result = await runHere(args);
    expect(result).toMatchObject({ code: 2, stdout: '' });
    expect(result.stderr).toContain("unknown command 'comit' (Did you mean commit?)");
  });

  test('a table fits into the terminal and keeps every word', () => {
    const head = ['NAME', 'ADDRESS', 'MESSAGE'];
    const row = ['mgmt1', 'mgmt1.example.org:9443', 'the disk of this member is almost full'];
    const printed = (columns: number, isTTY = true): readonly string[] => {
      let text = '';
      const stream = { isTTY, columns, write: (part: string) => (text += part) !== '' };
      printTable(new Output(stream, stream, { NO_COLOR: '1' }), head, [row]);
      return text.trimEnd().split('\n');
    };
    expect(printed(80)).toHaveLength(2);
    expect(printed(40, false)).toEqual(printed(80));
    for (const columns of [60, 45, 38]) {
      const lines = printed(columns);
      expect(Math.max(...lines.map((line) => line.length)), lines.join('\n')).toBeLessThanOrEqual(columns);
      for (const word of row.flatMap((cell) => cell.split(' '))) expect(lines.join('\n')).toContain(word);
    }
    // Even the longest words do not fit next to each other, so they are below each other.
    expect(printed(30)[1]).toBe('ADDRESS  mgmt1.example.org:9443');
  });
});
