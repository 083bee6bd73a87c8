/**
 * A node that reaches no member after a change goes back. If that helps, it holds the change back. Otherwise the journal has an
 * outage, and the node applies the change again. Both results are final.
 */
import type { RunOutcome } from '../apply/outcome.ts';
import { runOwnJobs } from '../apply/system-jobs.ts';
import { loadStored } from '../bundle/store.ts';
import { say } from '../messages.ts';
import { sleep } from '../system/clock.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';
import { runBundle } from './configuration.ts';
import type { JournalContact } from './contact.ts';
import { restoreNetwork } from './network-snapshot.ts';
import { keepChange, loadTrials, saveTrials, type Trials, type TriedChange } from './trial.ts';

/** A member that accepts connections is only busy. But a wrong MTU looks the same, and does not pass. */
const BUSY_SECONDS_MAX = 600;
/** If a member answers later than this after the way back, an outage can have ended by chance. */
const PROMPT_SECONDS = 10;
/** A busy member gets more time with each attempt. */
const [PROBE_SECONDS, PROBE_SECONDS_MAX] = [5, 40];

async function reaches(contact: JournalContact, { seconds, items }: TriedChange): Promise<boolean> {
  // A new node changes /etc/hosts on all others, and that must not cost the members a handshake for each.
  const isLight = items.every(({ name }) => name === '' || name.startsWith('files '));
  const began = process.uptime();
  for (let deadline = began + seconds, patience = PROBE_SECONDS; ;) {
    const isLast = process.uptime() >= deadline;
    const reach = await contact.probe(patience, isLight);
    patience = reach === 'busy' ? Math.min(2 * patience, PROBE_SECONDS_MAX) : PROBE_SECONDS;
    if (reach === 'reached') return true;
    if (reach === 'busy' && process.uptime() < began + BUSY_SECONDS_MAX)
      deadline = process.uptime() + seconds;
    else if (isLast) return false;
    await sleep(Math.min(deadline - process.uptime(), (0.5 + Math.random()) * (reach === 'busy' ? 10 : 2)));
  }
}

/** Does nothing if another process has meanwhile decided or replaced the trial. */
function update(host: Host, seen: TriedChange, next: (trials: Trials) => Trials): Promise<void> {
  return withLock(host, 'lock', () => {
    const trials = loadTrials(host);
    if (trials.open?.origin.since === seen.origin.since && trials.open.phase === seen.phase)
      saveTrials(host, next(trials));
  });
}

/** Brings the node to the side of the trial that is in force. Returns undefined in an emergency. */
function runStored(
  { host, askJournal }: JournalContact,
  change: TriedChange,
): Promise<RunOutcome | undefined> {
  return withLock(host, 'lock', () => {
    const bundle = loadStored(host)?.bundle;
    if (bundle === undefined || bundle.header.mode === 'emergency') return undefined;
    const undoes = change.phase === 'back' ? change.origin.since : undefined;
    // A question to the journal must not delay the way back.
    const ask = undoes === undefined ? askJournal : () => Promise.reject(new Error('no member answers'));
    return runBundle(host, bundle, { task: 'follow', undoes, isRescue: change.hasBooted, askJournal: ask });
  });
}

/** Returns true if the member was there before the node went back, which was at this uptime of the process. */
async function wasMemberUp(contact: JournalContact, wentBack: number): Promise<boolean> {
  const { journal } = await contact.open();
  return journal.fetchBundle(loadStored(contact.host)).then(
    () => (journal.memberUptimeSeconds ?? Infinity) > process.uptime() - wentBack + PROBE_SECONDS,
    () => false,
  );
}

/** A boot that finds no journal starts without a change that no member has confirmed. `watch` decides about it afterward. */
export async function goBackForBoot(host: Host): Promise<void> {
  const { open } = loadTrials(host);
  if (open?.phase === 'applied' && !open.hasBooted)
    await update(host, open, (trials) => ({ ...trials, open: { ...open, phase: 'back' } }));
}

/**
 * Decides the open trial, if there is one. `last`: the outcome of the last run, or undefined if that run might not have finished.
 * `staysOpen`: a unit can still cut the node off, so a contact is not final. Returns the outcome of the last run.
 */
export async function settleTrial(
  contact: JournalContact,
  last: RunOutcome | undefined,
  staysOpen = false,
): Promise<RunOutcome | undefined> {
  const { host } = contact;
  const { open } = loadTrials(host);
  if (open === undefined) return last;
  const began = process.uptime();
  const outcome = last ?? (await runStored(contact, open));
  if (outcome === undefined) return undefined;
  if (open.phase === 'kept') {
    await update(host, open, (trials) => keepChange(trials, outcome.differences));
    return outcome;
  }
  if (open.phase === 'back' && outcome.hasOwnJobs) await runOwnJobs(host);
  if (open.phase === 'back' && (await contact.probe(PROBE_SECONDS)) !== 'reached')
    await restoreNetwork(host, open.origin.since);
  const applied = process.uptime();
  const isReached = await reaches(contact, open);
  const turn = async (message: string, next: TriedChange): Promise<void> => {
    say(message);
    await update(host, open, (trials) => ({ ...trials, open: next }));
  };
  const entry = `entry ${String(open.origin.since)}`;

  if (open.phase !== 'back') {
    if (isReached) {
      await update(host, open, (trials) => ({
        ...keepChange(trials, outcome.differences),
        // After its own restart, the program must reach a member too.
        open: staysOpen || outcome.hasOwnJobs ? { ...open, phase: 'reached' } : undefined,
      }));
      return outcome;
    }
    await turn(`no member answers after ${entry}: going back to the last confirmed configuration`, {
      ...open,
      phase: 'back',
    });
    return settleTrial(contact, undefined);
  }
  if (!isReached) {
    say(`going back has not helped, so the journal has an outage: applying ${entry} again`);
    const kept: TriedChange = { ...open, phase: 'kept' };
    await update(host, open, (trials) => ({ ...trials, open: kept }));
    return settleTrial(contact, undefined);
  }
  if (
    open.isSecondTry === true ||
    (process.uptime() - applied < PROMPT_SECONDS && (await wasMemberUp(contact, began)))
  ) {
    say(`${entry} has cut this node off: it is held back until the journal changes one of its items`);
    await update(host, open, (trials) => ({
      ...trials,
      open: undefined,
      held: [open, ...(trials.held ?? [])],
    }));
    return outcome;
  }
  await turn(`the journal may have had an outage: trying ${entry} once more`, {
    ...open,
    phase: 'applied',
    isSecondTry: true,
  });
  return settleTrial(contact, undefined);
}
