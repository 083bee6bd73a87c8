/** A removal of access stays open until it is in effect, or until a person acknowledges it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { NODES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { rolloutOf, type Departure } from '../promises/logins.ts';
import { observe, observeLogins, tagOf } from '../promises/observe.ts';
import { command } from './command.ts';
import type { Run, Step } from './step.ts';

/** The note of a restore follows the election of a leader. */
const ATTEMPTS = 20;
const PAUSE_MS = 500;

const FOLDERS = ['/etc/pact/users', '/etc/ssh/authorized_keys', '/etc/sudoers.d'];

interface Trouble {
  readonly id: number;
  readonly restores_access?: readonly string[];
}

/** `leave LEAVER SCOPE PERSON@MEMBER COMMAND…`: runs a command that removes the access of this leaver. */
export const leave: Step = async (run, [leaver = '', scope = '', ...words]) => {
  const { departures, length } = run.ledger;
  await observeLogins(run, run.site.witness);
  // If the grant was refused, the scope has nothing to remove, even if a node has its own copy.
  const isGranted = FOLDERS.some(
    (folder) => typeof run.ledger.model.valueIn([scope], `files ${folder}/${leaver}`) === 'string',
  );
  const hadAccess = isGranted && departures.canLogIn({ leaver, scope }, run.ledger.model);
  const outcome = await command(run, words);
  const { model } = run.ledger;
  const first = model.entries.slice(length).find((entry) => tagOf(entry) === `step-${run.line}`);
  // An emergency gives a commit a TTL, and the access is then meant to return.
  if (hadAccess && first?.ttl_seconds === null) {
    departures.all.push({
      leaver,
      scope,
      change: first.sequence,
      lockedOutAt: undefined,
      acknowledgedAt: undefined,
    });
    await observeLogins(run, run.site.witness);
  }
  return outcome;
};

async function troublesOf({ site }: Run): Promise<readonly Trouble[]> {
  const { stdout } = await site.ask(['status']);
  return (JSON.parse(stdout) as { overview?: { changes: Trouble[] } }).overview?.changes ?? [];
}

const names = ({ restores_access = [] }: Trouble, { leaver }: Departure): boolean =>
  restores_access.some((words) => words.includes(leaver));

/** Returns the first problem, or undefined. */
async function problemOf(run: Run): Promise<string | undefined> {
  const { ledger, site } = run;
  await observe(run);
  await observeLogins(run, site.witness);
  const troubles = await troublesOf(run);
  const { departures, model } = ledger;
  for (const each of departures.unattended(model)) {
    if (!troubles.some((trouble) => names(trouble, each)))
      return `a leaver can log in without an alert: ${JSON.stringify(each)}`;
    ledger.count('open removals');
    const id = rolloutOf(each, model);
    if (!model.entries.some(({ rollout }) => rollout?.step === 'complete' && rollout.id === id)) continue;
    if ((await site.run(['rollout', 'status', String(id), '--wait'], 'ann')).code === 0)
      return `--wait succeeds while a leaver can log in: ${JSON.stringify(each)}`;
    ledger.count('failed waits');
  }
  // A rollback or a move can hide the access from all nodes, although its scope still declares it.
  const canHide = (from = 0): boolean =>
    model.entries
      .slice(from)
      .some((entry) =>
        /ollback (?!of)|"moves":\[\{|"assignment"|"undoes"|"keeps_/u.test(JSON.stringify(entry)),
      );
  // A node without a virtual cluster gets no bundle, but its own copy of a file still counts.
  if (NODES.some((node) => model.scopesOf(node).includes('--vcluster='))) return undefined;
  for (const each of departures.all) {
    const isOver = each.lockedOutAt !== undefined && !canHide(each.change) && model.rollouts.size === 0;
    if (!isOver) continue;
    if (troubles.some(({ id, restores_access }) => id === each.change && restores_access !== undefined))
      return `a removal that is in effect has an alert: ${JSON.stringify(each)}`;
    ledger.count('closed removals');
  }
  return undefined;
}

export async function checkLogins(run: Run): Promise<void> {
  let problem = await problemOf(run);
  for (let attempt = 1; problem !== undefined && attempt < ATTEMPTS; attempt += 1) {
    await sleep(PAUSE_MS);
    problem = await problemOf(run);
  }
  demand(problem === undefined, problem ?? '');
}

/** `logins [acknowledge]`: compares the alerts with who can log in, and can then acknowledge the newest one. */
export const logins: Step = async (run, [action]) => {
  const { ledger, site } = run;
  if (ledger.departures.all.length === 0 || site.running.length * 2 <= site.cluster.ids.length)
    return 'skipped';
  await checkLogins(run);
  const newest = (await troublesOf(run)).findLast(({ restores_access }) => restores_access !== undefined);
  if (action === undefined || newest === undefined) return 'checked';
  const outcome = await command(run, ['ann@0', 'rollout', 'acknowledge', String(newest.id)]);
  const isListed = (await troublesOf(run)).some(
    ({ id, restores_access }) => id === newest.id && restores_access,
  );
  demand(outcome !== 'done' || !isListed, `an acknowledged removal has an alert: change ${newest.id}`);
  return outcome;
};
