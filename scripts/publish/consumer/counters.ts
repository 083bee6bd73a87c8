/** Runs the counter in the README of the installed package raft, in three processes. The arguments can name another runtime. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

const MACHINE_LINES_MAX = 5;

const readme = readFileSync('node_modules/@pact-journal/raft/README.md', 'utf8');
let [, program = ''] = /`counter\.mjs`:\n\n```js\n(.*?)```/su.exec(readme) ?? [];
const [, machine] = /^import .*?\n\n(.*?)\n\nconst id/su.exec(program) ?? [];
if (machine === undefined || machine.split('\n').length > MACHINE_LINES_MAX)
  throw new Error(`the counter needs a state machine of at most ${MACHINE_LINES_MAX} lines`);

// server.mjs uses the first ten ports.
const basePort = Number(process.env['PACT_TEST_FIRST_PORT']) + 10;
for (const id of [1, 2, 3]) program = program.replace(`'localhost:700${id}'`, `'localhost:${basePort + id}'`);
writeFileSync('counter.mjs', program);

const [runtime = process.execPath, ...flags] = process.argv.slice(2);
const cwd = mkdtempSync('counters-');
const members = ['1', '2', '3'].map((id) =>
  spawn(runtime, [...flags, '../counter.mjs', id], {
    cwd,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 200_000,
  }),
);
try {
  const totals = await Promise.all(
    members.map(async ({ stdout }) => {
      for await (const line of createInterface({ input: stdout })) {
        stdout.resume();
        return Number(/^member \d counted (\d+)$/u.exec(line)?.[1]);
      }
      return NaN;
    }),
  );
  if (totals.some(Number.isNaN) || new Set(totals).size < 3)
    throw new Error(`the members counted ${totals.join()}`);
} finally {
  for (const member of members) member.kill('SIGKILL');
}
