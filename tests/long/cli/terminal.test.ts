/** Tests that texts of other users cannot start a line, or change the color or the direction of text in a terminal. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere, type CliResult } from '../../../packages/journal-cli/test/run-cli.ts';

/** Contains a line break, invisible text, a cursor movement, and a mark that reverses the direction. */
const HOSTILE = 'x\nforged \u001B[8m\u009B2A\u202E\u2066\r\ty';
const VISIBLE = String.raw`x\nforged \u001b[8m\u009b2A\u202e\u2066\r\ty`;
/** A valid name with dangerous characters. Names cannot contain ASCII control characters. */
const NAME = 'n\u009B8m\u202Eforged\u2028forged';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal();
  const client = new JournalClient({ endpoints: journal.endpoints });
  const author = { principal: HOSTILE, principal_type: 'Human', role: HOSTILE } as const;
  try {
    for (const scope of [{ VCluster: NAME }, { Node: NAME }] as const) {
      await client.append({
        entry_type: 'Commit',
        scope,
        author,
        parent: null,
        state_delta: {
          ...{ files: [], network: [], services: [], packages: [], gpu: [] },
          mounts: [
            {
              ...{ action: 'Add', key: `/${HOSTILE}`, value: HOSTILE, previous: HOSTILE },
              spec: { fs_type: HOSTILE, source: HOSTILE, options: HOSTILE, read_only: false },
            },
          ],
          kernel: [{ action: 'Modify', key: HOSTILE, value: HOSTILE, previous: null }],
        },
        policy_ref: HOSTILE,
        ttl_seconds: null,
        emergency_reason: null,
        message: HOSTILE,
      });
    }
    await client.assignNode(NAME, NAME);
    await client.append({
      entry_type: 'EmergencyStart',
      scope: { Node: NAME },
      author,
      parent: null,
      state_delta: null,
      policy_ref: null,
      ttl_seconds: null,
      emergency_reason: HOSTILE,
    });
    await client.recordOperation({
      operation_id: HOSTILE,
      operation_type: 'ShellStart',
      author,
      scope: { Node: NAME },
      detail: HOSTILE,
      exit_code: null,
      occurred_at: '2026-11-24T08:00:00.000Z',
    });
  } finally {
    client.close();
  }
});

afterAll(() => journal.stop());

const onTerminal = (args: readonly string[]): Promise<CliResult> =>
  runHere(args, { env: journal.env, terminal: true });

/** Returns the lines without the colors of the program. */
function linesOf(text: string): readonly string[] {
  const colors = new RegExp(String.raw`${String.fromCharCode(27)}\[(?:1|2|22|31|32|33|39)m`, 'gu');
  return text.replaceAll(colors, '').split('\n');
}

test.each([
  ['log', ['log']],
  ['show', ['show', '0']],
  ['blame', ['blame', '--node', NAME]],
  ['history', ['history', 'kernel', HOSTILE]],
  ['export', ['export', '--node', NAME]],
  ['export as YAML', ['export', '--format', 'yaml']],
  ['diff', ['diff', '0', '--node', NAME]],
  ['node list', ['node', 'list']],
  ['node show', ['node', 'show', NAME]],
  ['boot', ['boot', NAME]],
  ['overlay list', ['overlay', 'list']],
  ['overlay show', ['overlay', 'show', NAME]],
  ['policy get', ['policy', 'get', NAME]],
  ['emergency list', ['emergency', 'list']],
  ['op list', ['op', 'list']],
  ['an error with a name of the journal', ['boot', 'other', '--vcluster', 'other']],
  ['an error with a name of the command line', ['node', 'show', `${NAME}-2`]],
])('%s escapes control characters and direction marks', async (_what, args) => {
  const { stdout, stderr } = await onTerminal(args);
  const lines = linesOf(stdout + stderr);
  expect(lines.filter((line) => /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(line))).toEqual([]);
  expect(lines.filter((line) => /^\s*forged/u.test(line))).toEqual([]);
  expect(lines.join('\n')).toMatch(/\\u202e/u);
});

test('texts are shown completely, and the program still uses colors', async () => {
  const { stdout } = await onTerminal(['show', '0']);
  expect(linesOf(stdout)).toContain(`message   ${VISIBLE}`);
  expect(linesOf(stdout)).toContain(`  + ${VISIBLE} = ${VISIBLE}`);
  expect(stdout).toContain('\u001B[32m+ x');
});

test('JSON contains the exact texts, with escaped control characters', async () => {
  const { stdout } = await onTerminal(['show', '0', '--json']);
  expect(stdout).toMatch(/^[^\p{Cc}\p{Cf}]*\n$/u);
  expect(JSON.parse(stdout)).toMatchObject({ message: HOSTILE, scope: { VCluster: NAME } });
});

test('the content of a file cannot cover its own lines on a terminal', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-terminal-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const content = 'good\rforged \u001B[8m\ttext\n';
  writeFileSync(join(folder, 'motd'), content);
  await onTerminal(['set', 'files', '/etc/motd', '--from', join(folder, 'motd'), '--node', 'n1', '--create']);
  const get = ['file', 'get', '/etc/motd', '--node', 'n1'];
  expect((await onTerminal(get)).stdout).toBe('good\\rforged \\u001b[8m\ttext\n');
  expect((await runHere(get, { env: journal.env })).stdout).toBe(content);
});

test.each([
  ['spaces', ' '.repeat(100)],
  ['wide and invisible spaces', '\u3000\u2800\u00A0\u200D\u3164'.repeat(20)],
])('a long run of %s is marked, so that the text after it cannot look like a line', async (what, spaces) => {
  const text = `x${spaces}forged`;
  const vcluster = what.replaceAll(' ', '-');
  const client = new JournalClient({ endpoints: journal.endpoints });
  const { sequence } = await client.append({
    entry_type: 'Commit',
    scope: { VCluster: vcluster },
    author: { principal: text, principal_type: 'Human', role: text },
    parent: null,
    state_delta: {
      ...{ mounts: [], files: [], network: [], services: [], packages: [], gpu: [] },
      kernel: [{ action: 'Add', key: text, value: text, previous: null }],
    },
    policy_ref: null,
    ttl_seconds: null,
    emergency_reason: null,
    message: text,
  });
  client.close();
  for (const args of [
    ['log', '--vcluster', vcluster],
    ['show', String(sequence)],
    ['blame', '--vcluster', vcluster],
    ['history', 'kernel', text],
  ]) {
    const { stdout } = await onTerminal(args);
    expect(stdout, args[0]).toContain('x [100 spaces] forged');
    expect(stdout, args[0]).not.toMatch(/[\p{Zs}\p{Default_Ignorable_Code_Point}\u2800]{31}/u);
  }
  expect(JSON.parse((await onTerminal(['show', String(sequence), '--json'])).stdout)).toMatchObject({
    message: text,
  });
});
