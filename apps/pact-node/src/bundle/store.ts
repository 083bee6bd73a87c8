/** Keeps the newest bundle as the last good configuration. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { ifReadable } from '@pact-journal/host-capture/internal/readers';
import { say } from '../messages.ts';
import { writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { readBundle, type Download } from './read.ts';

const CURRENT_SECONDS = 60;

/** The bundle is in memory if the disk was full or read-only. */
export const storedBundlePath = ({ run, state }: Host): string =>
  existsSync(`${run}/bundle`) ? `${run}/bundle` : `${state}/bundle`;

/** Returns undefined if the bundle is missing or damaged. */
export function loadStored(host: Host): Download | undefined {
  try {
    const bytes = readFileSync(storedBundlePath(host));
    return { bytes, bundle: readBundle(bytes) };
  } catch {
    return undefined;
  }
}

/** The caller holds the lock. A failure is only printed, because the node can still apply the bundle. */
export function storeBundle({ run, state }: Host, bytes: Buffer): void {
  for (const folder of [state, run]) {
    const path = `${folder}/bundle`;
    try {
      if (ifReadable(() => readFileSync(path))?.equals(bytes) !== true) writeDurably(path, bytes);
      if (folder === state && existsSync(`${run}/bundle`)) rmSync(`${run}/bundle`);
      return;
    } catch {
      say(`cannot store the configuration in ${folder}`);
    }
  }
}

/** Call this when a boot has fetched its bundle. */
export function noteFetched({ run, clock }: Host): void {
  writeFileSync(`${run}/fetched`, String(clock.uptime()));
}

/** Returns true once, if the boot has just fetched the bundle. The first wait then tells whether there is a newer one. */
export function takeFetched({ run, clock }: Host): boolean {
  const age = clock.uptime() - Number(ifReadable(() => readFileSync(`${run}/fetched`, 'utf8')));
  rmSync(`${run}/fetched`, { force: true });
  return age >= 0 && age < CURRENT_SECONDS;
}
