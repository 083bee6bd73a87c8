/**
 * Waits for DNS names, addresses and disks that are not ready yet. After a power cut, the DNS server can be a machine
 * that boots from this journal.
 */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { RepeatLog } from '@pact-journal/journal-auth/internal/helpers';
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import type { ServerConfig } from '../../config/index.ts';
import { isServerError } from './errors.ts';
import type { Logger } from './log.ts';

const RETRY_MS = 1_000;

/** System errors that can end without a change of the configuration. */
const TEMPORARY: ReadonlySet<string> = new Set([
  // Names and addresses.
  'ENOTFOUND',
  'EAI_AGAIN',
  'EADDRNOTAVAIL',
  // File systems that are not writable yet, or disks and file servers that do not respond yet.
  'EROFS',
  'ENODEV',
  'ENXIO',
  'ENOTCONN',
  'EHOSTDOWN',
  'ESTALE',
  'ETIMEDOUT',
]);

export interface WaitOptions {
  readonly log: Logger;
  /** Ends the wait, and {@link retryStart} then rejects. */
  readonly signal: AbortSignal;
  /** Called with the reason when the wait begins, and whenever the reason changes. */
  readonly onWaiting?: ((reason: string) => void) | undefined;
}

/** Calls `start` until all names, addresses and disks are ready. Rejects with every other error. */
export async function retryStart<Result>(
  config: ServerConfig,
  start: () => Promise<Result>,
  { log, signal, onWaiting }: WaitOptions,
): Promise<Result> {
  const lines = new RepeatLog(log);
  let told = '';
  try {
    for (;;) {
      const reason = await missingFileSystem(config);
      if (reason === undefined) {
        try {
          return await start();
        } catch (error) {
          if (!isTemporary(error)) throw error;
          wait(reasonOf(error));
        }
      } else wait(reason);
      await sleep(RETRY_MS, undefined, { signal });
    }
  } finally {
    lines.close();
  }

  function wait(reason: string): void {
    lines.warn(reason, { reason }, 'waiting: this server cannot start yet');
    if (reason !== told) onWaiting?.(reason);
    told = reason;
  }
}

function isTemporary(error: unknown): boolean {
  if (isServerError(error) && error.code === 'notReady') return true;
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (TEMPORARY.has(systemCode(cause) ?? '')) return true;
  }
  return false;
}

/**
 * Finds file systems that are not mounted. Without this check, a server would find an empty directory instead of its
 * data.
 */
function missingFileSystem({ node, tls, peer }: ServerConfig): Promise<string | undefined> {
  return missingMount([
    node.dataDir,
    tls.cert,
    tls.key,
    tls.clientCa,
    tls.userCa,
    peer.cert,
    peer.key,
    peer.ca,
  ]);
}

/** Describes the first path whose file system is in /etc/fstab but not mounted. Returns undefined if there is none. */
export async function missingMount(paths: readonly string[]): Promise<string | undefined> {
  const [expected, mounted] = await Promise.all(
    ['/etc/fstab', '/proc/self/mountinfo'].map((path) => readFile(path, 'utf8').catch(() => '')),
  );
  if (expected === undefined || mounted === undefined || mounted === '') return undefined;
  for (const path of paths.filter((each) => each !== '')) {
    const missing = unmountedParent(resolve(path), expected, mounted);
    if (missing !== undefined) return `${missing} is in /etc/fstab but not mounted yet, and ${path} is on it`;
  }
  return undefined;
}

/**
 * Returns the mount point above `path` that is in fstab(5), but not in mountinfo of proc(5). Ignores entries with the
 * option `noauto`, and the root.
 */
export function unmountedParent(path: string, fstab: string, mountinfo: string): string | undefined {
  const mounted = new Set(mountinfo.split('\n').map((line) => unescaped(line.split(' ')[4] ?? '')));
  return fstab
    .split('\n')
    .map((line) => line.trim().split(/\s+/u))
    .filter(
      ([device = '', , , options = '']) =>
        device !== '' && !device.startsWith('#') && !options.split(',').includes('noauto'),
    )
    .map(([, point = '']) => unescaped(point).replace(/(?<=.)\/+$/u, ''))
    .find((point) => point !== '/' && `${path}/`.startsWith(`${point}/`) && !mounted.has(point));
}

/** Both files write spaces as octal numbers. */
function unescaped(text: string): string {
  return text.replace(/\\([0-7]{3})/gu, (_all, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
