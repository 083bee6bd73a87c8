/** The commands apply, fetch and boot. */
import { readFileSync, rmSync } from 'node:fs';
import { FormatError } from '@pact-journal/boot-files/internal/protocol';
import { differenceLines, type RunOutcome } from '../apply/outcome.ts';
import { runOwnJobs } from '../apply/system-jobs.ts';
import { readBundle, type Download } from '../bundle/read.ts';
import { loadStored, noteFetched } from '../bundle/store.ts';
import { noteBootsWithChanges } from '../follow/boot-guard.ts';
import { applyDownload } from '../follow/configuration.ts';
import { JournalContact, noteFallback } from '../follow/contact.ts';
import { known } from '../follow/decide/model.ts';
import { Driver } from '../follow/driver.ts';
import { loadTrials } from '../follow/trial.ts';
import type { Invocation } from '../invocation.ts';
import { refusalIn } from '../journal/members.ts';
import { patiently } from '../journal/patience.ts';
import { ExitError, messageOf, print, say } from '../messages.ts';
import { readSettings } from '../settings.ts';
import { writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { makeOwnFolders } from '../system/lock.ts';

function readDownload(path: string): Download {
  try {
    const bytes = readFileSync(path);
    return { bytes, bundle: readBundle(bytes) };
  } catch (error) {
    throw new ExitError(
      3,
      error instanceof FormatError
        ? `${path} is not a configuration that this version of pact-node can read`
        : `cannot unpack ${path}: ${messageOf(error)}`,
    );
  }
}

/** An unconfirmed change can have broken the settings, and the node must still boot. */
const confirmSecondsOf = async (invocation: Invocation): Promise<number> =>
  loadTrials(invocation.host).open?.seconds ?? (await readSettings(invocation)).confirmSeconds;

/** Returns the exit status. */
async function finish(host: Host, { differences, hasOwnJobs }: RunOutcome): Promise<number> {
  if (differences.length > 0) print(differenceLines(differences).join('\n'));
  if (hasOwnJobs) await runOwnJobs(host);
  return differences.every(({ isOnlyCompared }) => isOnlyCompared) ? 0 : 1;
}

export async function commandApply(invocation: Invocation): Promise<number> {
  const { host, bundle } = invocation;
  if (bundle !== undefined) {
    const seconds = await confirmSecondsOf(invocation);
    // Only the initramfs is followed by a contact with the journal.
    return finish(
      host,
      await applyDownload(host, readDownload(bundle), {
        task: 'correct',
        confirmSeconds: host.isOffline ? seconds : 0,
      }),
    );
  }
  const { outcome } = await new Driver(invocation).run(host.isOffline ? 'offline' : 'apply');
  return finish(host, known(outcome));
}

/** Waits for the journal without end, unless a disk has a configuration. */
async function fetchForBoot(invocation: Invocation): Promise<Download> {
  const { host } = invocation;
  const stored = loadStored(host);
  try {
    const { journal, settings } = await new JournalContact(invocation).open();
    const download = await patiently(
      host.clock,
      stored === undefined ? Infinity : settings.fallbackSeconds,
      () => journal.fetchBundle(stored),
    );
    noteBootsWithChanges(host);
    // Without a stored bundle, the node has nothing that an outdated one could take back.
    if (stored === undefined) noteFetched(host);
    return download;
  } catch (error) {
    if (stored === undefined || (error instanceof ExitError && loadTrials(host).open === undefined))
      throw error;
    const why = refusalIn(error)?.code === 'OTHER_JOURNAL' ? 'is another one' : 'does not answer';
    say(`using the last good configuration, because the journal ${why}: ${messageOf(error)}`);
    makeOwnFolders(host);
    noteFallback(host);
    await new Driver(invocation).run('fallback');
    return stored;
  }
}

export async function commandFetch(invocation: Invocation): Promise<number> {
  const { bytes } = await fetchForBoot(invocation);
  writeDurably(`${invocation.host.run}/download`, bytes);
  return 0;
}

/** A later boot must not find the download of the initramfs, even if this one fails. */
function takeDownload({ run }: Host): Download | undefined {
  try {
    return readDownload(`${run}/download`);
  } catch {
    return undefined;
  } finally {
    rmSync(`${run}/download`, { force: true });
  }
}

/** Differences must not keep the services from starting. */
export async function commandBoot(invocation: Invocation): Promise<number> {
  let delays: readonly string[] | undefined;
  const host: Host = { ...invocation.host, noteDelay: (text) => (delays = [text]) };
  const confirmSeconds = await confirmSecondsOf(invocation);
  const download = takeDownload(host) ?? (await fetchForBoot(invocation));
  const contact = new JournalContact(invocation);
  const work = applyDownload(host, download, {
    task: 'correct',
    confirmSeconds,
    askJournal: contact.askJournal,
  });
  await finish(host, await contact.withSignsOfLife(download.bundle.header, work, () => delays));
  return 0;
}
