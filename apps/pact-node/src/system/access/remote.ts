/**
 * Gives the calls on remote mounts a timeout, and remembers outages.
 *
 * A mount costs at most one timeout per run: after that, its calls fail at once. One outage often affects many mounts, so the
 * others then get less time for their first response.
 */
import { LOCAL_CALLS, type SystemCalls } from './calls.ts';
import { AccessError, hasCode } from './errors.ts';
import { FileHelper } from './helper.ts';
import type { MountEntry } from './mounts.ts';

const TIMEOUT_MS = 10_000;
const SHORT_TIMEOUT_MS = 2_000;
/** With one mount per home directory, even the short timeouts would add up to minutes. */
const OUTAGES_PER_SERVER_MAX = 3;
const IDLE_MS = 2_000;

interface Outage {
  readonly server: string;
  /** The process that was killed in the middle of its call. */
  readonly helper: FileHelper;
}

const outages = new Map<string, Outage>();
const responsive = new Set<string>();
let hadOutage = false;
let helper: FileHelper | undefined;
let sessionCount = 0;
let idleTimer: NodeJS.Timeout | undefined;

/** Lets a new run try all mounts again, unless the kernel still holds the previous attempt. So processes cannot pile up. */
export function retryMounts(): void {
  hadOutage = outages.size > 0;
  responsive.clear();
  for (const [key, outage] of outages) if (outage.helper.hasExited) outages.delete(key);
}

/** The remote calls of one resolver. They all go to one helper, because its descriptors mean nothing to the next one. */
export class RemoteSession {
  #helper: FileHelper | undefined;

  get isBroken(): boolean {
    return this.#helper?.isUsable === false;
  }

  callsOn(mount: MountEntry): SystemCalls {
    const names = Object.keys(LOCAL_CALLS) as (keyof SystemCalls)[];
    return Object.fromEntries(
      names.map((name) => [name, (...args: unknown[]) => this.#call(mount, name, args)]),
    ) as unknown as SystemCalls;
  }

  /** An idle node must not keep the helper's memory. */
  close(): void {
    if (this.#helper !== undefined && --sessionCount === 0)
      idleTimer = setTimeout(() => helper?.stop(), IDLE_MS).unref();
  }

  #call({ device, point, source }: MountEntry, name: keyof SystemCalls, args: readonly unknown[]): unknown {
    // The descriptors of a killed helper are closed already.
    if (name === 'close' && this.isBroken) return undefined;
    const [key, server] = [`${device} ${point}`, /^(.+):\//u.exec(source)?.[1] ?? device];
    const unanswered = (): AccessError =>
      new AccessError('ETIMEDOUT', `the file system at ${point} does not answer`);
    const isUntried = !responsive.has(key);
    const ofServer = isUntried ? [...outages.values()].filter((each) => each.server === server) : [];
    if (outages.has(key) || ofServer.length >= OUTAGES_PER_SERVER_MAX) throw unanswered();
    const own = (this.#helper ??= acquireHelper());
    responsive.add(key);
    try {
      return own.call(
        name,
        args,
        isUntried && (hadOutage || outages.size > 0) ? SHORT_TIMEOUT_MS : TIMEOUT_MS,
      );
    } catch (error) {
      if (!hasCode(error, 'ETIMEDOUT') || own.isUsable) throw error;
      outages.set(key, { server, helper: own });
      throw unanswered();
    }
  }
}

function acquireHelper(): FileHelper {
  clearTimeout(idleTimer);
  if (helper?.isUsable !== true) helper = new FileHelper();
  sessionCount += 1;
  return helper;
}
