import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freeAddress } from '../../../../tests/launcher/ports.ts';

export interface KillsOptions {
  /** Ends after this many runs of jobs. */
  readonly runs: number;
  /** Processes that are killed meanwhile. */
  readonly kills: number;
  /** Jobs that are due each second. */
  readonly jobs: number;
  readonly onProgress?: (line: string) => void;
}

export interface KillsReport {
  readonly runs: number;
  readonly kills: number;
  /** Runs of a job that had run at the same scheduled time. */
  readonly repeatedRuns: number;
  /** How often another process got the lock. */
  readonly handovers: number;
  /** Uses of the lock by a process after the next one had it. */
  readonly doubleUses: number;
}

/** Runs jobs and a lock on three processes, and kills one after the other with SIGKILL. */
export async function runKills(options: KillsOptions): Promise<KillsReport> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-raft-kills-'));
  const members = Object.fromEntries(
    await Promise.all([1, 2, 3].map(async (id) => [id, await freeAddress()] as const)),
  );
  const start = (id: number): ChildProcess => {
    const args = [id, directory, JSON.stringify(members), options.jobs].map(String);
    const worker = join(import.meta.dirname, 'worker.ts');
    return spawn(process.execPath, ['--conditions=@pact-journal/source', worker, ...args], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
  };
  const processes = [1, 2, 3].map(start);
  const lines = (file: string): readonly string[] =>
    existsSync(join(directory, file))
      ? readFileSync(join(directory, file), 'utf8').split('\n').slice(0, -1)
      : [];
  const sizeOf = (file: string): number =>
    statSync(join(directory, file), { throwIfNoEntry: false })?.size ?? 0;
  /** Waits until a job runs and the lock is used, so that the group does not spend all its time on elections. */
  const progress = async (): Promise<void> => {
    for (const file of ['runs', 'uses']) {
      const before = sizeOf(file);
      while (sizeOf(file) === before) {
        const ended = processes.find(({ exitCode }) => exitCode !== null);
        if (ended !== undefined) throw new Error(`a process ended with code ${ended.exitCode}`);
        await sleep(20);
      }
    }
  };
  let kills = 0;
  try {
    while (lines('runs').length < options.runs || kills < options.kills) {
      await progress();
      if (kills >= options.kills) continue;
      const at = Math.floor(Math.random() * 3);
      await kill(processes[at]);
      processes[at] = start(at + 1);
      kills += 1;
      if (kills % 50 === 0) options.onProgress?.(`${kills} kills, ${lines('runs').length} runs`);
    }
    await progress();
    await Promise.all(processes.map(kill));
    return { kills, ...evaluate(lines('runs'), lines('uses')) };
  } finally {
    await Promise.all(processes.map(kill));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function kill(process: ChildProcess | undefined): Promise<void> {
  if (process === undefined || process.exitCode !== null || process.signalCode !== null) return;
  const ended = once(process, 'exit');
  process.kill('SIGKILL');
  await ended;
}

function evaluate(runs: readonly string[], lines: readonly string[]): Omit<KillsReport, 'kills'> {
  const uses = lines
    .map((line) => line.split(' '))
    .map(([time = '', token = '']) => ({ time: BigInt(time), token: Number(token) }))
    .sort((a, b) => (a.time < b.time ? -1 : 1));
  let newest = 0;
  let handovers = 0;
  let doubleUses = 0;
  for (const { token } of uses) {
    if (token < newest) doubleUses += 1;
    if (token > newest) handovers += 1;
    newest = Math.max(newest, token);
  }
  return { runs: runs.length, repeatedRuns: runs.length - new Set(runs).size, handovers, doubleUses };
}
