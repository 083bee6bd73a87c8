import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { SeededRandom } from '@pact-journal/raft-core/core';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { needs } from '../../support/programs.ts';
import { freePorts } from '../../launcher/ports.ts';
import { end, isRunning, PATIENT, PostgresServer } from './postgres-server.ts';

const KILLS = Number(process.env['PACT_TEST_KILLS'] ?? 2);
const SEEDS = Number(process.env['PACT_TEST_SEEDS'] ?? 1);
const MAIN = join(import.meta.dirname, '../../../apps/examples/src/postgres/main.ts');

const nameOf = (row: string): string => row.slice(0, row.indexOf('|'));

beforeEach((context) => needs(context, 'pg_ctlcluster'));

async function startServer(): Promise<PostgresServer> {
  const server = new PostgresServer();
  onTestFinished(() => server.remove());
  await server.create();
  return server;
}

it(
  'each acknowledged command is once in each database, after kills of members and databases',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'bookings-'));
    const servers = await Promise.all([startServer(), startServer(), startServer()]);
    const port = await freePorts(3);
    const addresses = [0, 1, 2].map((at) => `127.0.0.1:${port + at}`);
    const members: (ChildProcess | undefined)[] = [];
    const acknowledged: string[][] = [[], [], []];
    const pending: (string | undefined)[] = [];
    let [sent, isWriting, errors] = [0, true, ''];
    onTestFinished(async ({ task }) => {
      await Promise.all(members.map((member) => end(member, 'SIGKILL')));
      rmSync(root, { recursive: true });
      if (task.result?.state === 'fail') console.error(errors.slice(-5_000));
    });

    /** Each member books one new account after the other. It gets far enough ahead of a stopped one that this needs a snapshot. */
    const write = (): void => {
      const limit = Math.min(...acknowledged.map(({ length }) => length)) + 40;
      for (const [at, { length }] of acknowledged.entries())
        if (isWriting && pending[at] === undefined && length < limit)
          members[at]?.stdin?.write(`${(pending[at] = `a${(sent += 1)}`)} 1\n`);
    };
    /** Starts the members that have ended. */
    const supervise = (): void => {
      for (const [at, { url }] of servers.entries()) {
        if (isRunning(members[at])) continue;
        const args = [
          '--conditions=@pact-journal/source',
          MAIN,
          `${at + 1}`,
          join(root, `${at}`),
          url,
          ...addresses,
        ];
        const member = spawn(process.execPath, args, { env: { ...process.env, SNAPSHOT_ENTRIES: '50' } });
        pending[at] = undefined;
        createInterface({ input: member.stdout }).on('line', (line) => {
          if (members[at] !== member) return;
          if (!line.startsWith('{"error"')) acknowledged[at]?.push(pending[at] ?? '');
          pending[at] = undefined;
          write();
        });
        member.stdin.on('error', () => undefined);
        member.stderr.on('data', (text) => (errors += String(text)));
        members[at] = member;
      }
      write();
    };
    const untilAllWrite = async (): Promise<void> => {
      const before = acknowledged.map(({ length }) => length);
      await vi.waitFor(() => {
        supervise();
        for (const [at, { length }] of acknowledged.entries())
          expect(length).toBeGreaterThan((before[at] ?? 0) + 45);
      }, PATIENT);
    };

    const random = new SeededRandom(Number(process.env['PACT_SEED'] ?? 1));
    await untilAllWrite();
    for (let kill = 0; kill < KILLS; kill += 1) {
      // In turn: a member, a database, both of one host, and all databases or all members.
      const at = random.nextInt(3);
      const databases = [[], [at], [at], [0, 1, 2], [], [at], [at], []][kill % 8] ?? [];
      const processes = [[at], [], [at], [], [at], [], [at], [0, 1, 2]][kill % 8] ?? [];
      await Promise.all([
        ...processes.map((each) => end(members[each], 'SIGKILL')),
        ...databases.map((each) => servers[each]?.kill().then(() => servers[each]?.start())),
      ]);
      await untilAllWrite();
    }

    isWriting = false;
    const rows = await vi.waitFor(async () => {
      supervise();
      const wanted = acknowledged.flat();
      const [first = [], ...others] = await Promise.all(
        servers.map((server) => server.query('SELECT name, entry, amount FROM bookings ORDER BY entry')),
      );
      expect(others).toEqual([first, first]);
      const names = new Set(first.map(nameOf));
      expect(wanted.filter((name) => !names.has(name))).toEqual([]);
      return first;
    }, PATIENT);
    expect(new Set(rows.map(nameOf)).size).toBe(rows.length);
    console.log(`${KILLS} kills, ${acknowledged.flat().length} acknowledged commands, ${rows.length} rows`);
  },
  300_000 + KILLS * 60_000,
);

it(
  'the bookings pass the simulator',
  async () => {
    const server = await startServer();
    const program = join(import.meta.dirname, 'postgres-simulation.ts');
    const args = [
      '--conditions=@pact-journal/source',
      program,
      server.url,
      `${SEEDS}`,
      SEEDS === 1 ? '30' : '100',
    ];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    expect(stdout).toMatch(/"commands":[1-9]/);
  },
  240_000 + SEEDS * 60_000,
);
