/** Runs a server in this process until a signal, the parent process or an error stops it. */
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { lowerPriority } from '@pact-journal/utilities/internal/system';
import type { ServerConfig } from '../config/index.ts';
import { limitHeapGrowth } from './alarms/heap-growth.ts';
import { changeLevelOnSignal, type Logger } from './lifecycle/log.ts';
import type { ReadyLine } from './lifecycle/ready-line.ts';
import { HistoryRepairs } from './history/history-guard.ts';
import { startServer, type RunningServer } from './server.ts';
import { retryStart } from './lifecycle/start-retry.ts';

/** The reason for the stop. `force` ends the server at once. */
export interface StopRequest {
  readonly reason: string;
}

export interface RunOptions {
  readonly config: ServerConfig;
  readonly log: Logger;
  /** Version of this program. */
  readonly version: string;
  /** Resolves when the server must stop. See {@link untilAskedToStop}. */
  readonly stopRequest: Promise<StopRequest>;
  /** Called when the server responds for the first time, but not after an internal restart. */
  readonly onReady: (line: ReadyLine) => void;
  /** Called with the reason while the server waits for its network or disk. */
  readonly onWaiting?: (reason: string) => void;
}

/**
 * Runs a server until it must stop. Resolves after a clean stop, even during the start. Waits for names, addresses and
 * disks that are not ready yet. Rejects with `ServerError` if the server cannot start or has failed.
 */
export async function runServer({
  config,
  log,
  version,
  stopRequest,
  onReady,
  onWaiting,
}: RunOptions): Promise<void> {
  lowerPriority(config.node.niceness);
  const endLevelChanges = changeLevelOnSignal(log);
  const endHeapWatch = limitHeapGrowth();
  const starting = new AbortController();
  let announced = false;
  const announce = (line: ReadyLine): void => {
    if (!announced) onReady(line);
    announced = true;
  };
  const asked = stopRequest.then(({ reason }) => {
    log.info({ reason }, 'stopping');
    starting.abort(new Error('the server is stopping'));
  });
  const { signal } = starting;
  const repairs = new HistoryRepairs();
  const start = (): Promise<RunningServer> => startServer(config, { log, version, signal, repairs });
  let server: RunningServer | undefined;
  const reload = (): void => {
    if (signal.aborted) return;
    log.info('reading the certificates again');
    void server?.reloadCertificates();
  };
  process.on('SIGHUP', reload);
  for (let again = true; again;) {
    server = await retryStart(config, start, { log, signal, onWaiting }).catch((error: unknown) => {
      if (signal.aborted) return undefined;
      throw error;
    });
    const between = server === undefined ? undefined : await untilDone(server, asked, announce);
    again = between !== undefined && !signal.aborted;
    if (!again) break;
    log.info('starting again');
    await between?.();
  }
  endLevelChanges();
  process.off('SIGHUP', reload);
  endHeapWatch();
  log.info('stopped');
}

/** Returns what to do before the server starts again, or undefined if it must not start again. */
async function untilDone(
  server: RunningServer,
  asked: Promise<void>,
  onReady: (line: ReadyLine) => void,
): Promise<(() => Promise<void>) | undefined> {
  const line = await Promise.race([server.ready(), asked, server.failed, server.restartWanted]);
  if (line !== undefined && 'role' in line) onReady(line);
  const outcome = await Promise.race([asked, server.failed, server.restartWanted]);
  await server.stop();
  if (outcome === undefined) return undefined;
  if ('error' in outcome) throw outcome.error;
  return outcome.between;
}

/**
 * Resolves at the first signal, or when the parent process has ended. A second signal ends this process at once. SIGHUP
 * counts only for a process that belongs to a terminal. A service reads its certificates again instead.
 */
export function untilAskedToStop(belongsToTerminal = [0, 1, 2].some(isatty)): Promise<StopRequest> {
  const signals = ['SIGINT', 'SIGTERM', ...(belongsToTerminal ? (['SIGHUP'] as const) : [])] as const;
  return new Promise((resolve) => {
    let asked = false;
    const ask = (reason: string, signal?: NodeJS.Signals): void => {
      if (!asked) resolve({ reason });
      else if (signal !== undefined) process.exit(128 + constants.signals[signal]);
      asked = true;
    };
    for (const signal of signals) {
      process.on(signal, () => {
        ask(signal, signal);
      });
    }
    // A launcher sends signals instead.
    if (process.channel !== undefined && process.env['PACT_JOURNAL_LAUNCHED'] !== '1') {
      process.channel.unref();
      process.once('disconnect', () => {
        ask('the parent process has ended');
      });
    }
  });
}
