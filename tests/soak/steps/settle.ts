/** The checks that read everything: during a run, and after its faults have ended. */
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { NODES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { entriesOf, observe } from '../promises/observe.ts';
import { bytesOf, checkFiles, checkPublic, filesIn } from '../promises/secrecy.ts';
import { checkAllPoints, createPoint, putBack } from './backups.ts';
import { command } from './command.ts';
import { checkLogins } from './departures.ts';
import { alarmsOf, checkVerify, heal, pass, stopAll } from './members.ts';
import { checkOutcomes } from './outcomes.ts';
import { checkReadings } from './readings.ts';
import { follow, withNodes } from './rollouts.ts';
import type { Run, Step } from './step.ts';

/** `search`: looks for secrets in the answers for people, and in all files of the members. */
export const search: Step = async (run) => {
  await checkAnswers(run);
  searchFiles(run);
  return 'checked';
};

async function checkAnswers(run: Run): Promise<void> {
  await checkReadings(run);
  await checkOutcomes(run);
}

function searchFiles({ ledger, site }: Run): void {
  const secrets = [...ledger.secrets];
  const encrypted = ledger.keys.size > 0 ? secrets : [];
  const logs = readdirSync(site.folder).flatMap((name) => (name.endsWith('.log') ? site.path(name) : []));
  checkFiles(ledger, 'a log or an export', [...logs, ...filesIn(site.path('exports'))], secrets);
  checkFiles(
    ledger,
    'a data directory',
    site.cluster.ids.flatMap((id) => filesIn(site.cluster.dataOf(id))),
    [...encrypted, ...ledger.erased.keys()],
  );
  if (site.store !== undefined)
    checkFiles(
      ledger,
      'the backup',
      filesIn(site.store),
      encrypted.filter((each) => !ledger.plainInBackup.has(each)),
    );
  const bug = logs
    .flatMap((path) => String(bytesOf(path)).split('\n'))
    .find((line) => /because of a bug|assertion failed/u.test(line));
  demand(bug === undefined, `a member meets a bug: ${bug ?? ''}`);
}

async function endRollouts(run: Run): Promise<void> {
  const { ledger, site } = run;
  for (let round = 0; ledger.model.rollouts.size > 0; round += 1) {
    demand(round < 20, `a rollout does not end: ${(await site.ask(['rollout', 'status'])).output}`);
    for (const id of ledger.model.rollouts.keys())
      await site.run(['rollout', 'resume', `rollout-${id}`], 'ann');
    if (round > 0) await pass(run, ['70']);
    await follow(run, ['scripted', 'healthy']);
  }
}

/** A node without a virtual cluster cannot confirm an undo, so the runbook removes it. */
async function removeUnassigned(run: Run): Promise<void> {
  const { model } = run.ledger;
  for (const node of NODES.filter((each) => model.scopesOf(each).includes('--vcluster='))) {
    const { size } = model.requests;
    await command(run, ['ann@0', 'node', 'remove', node]);
    if (model.requests.size > size) await command(run, ['bob@0', 'policy', 'approve', '$request']);
    run.line += 1;
  }
}

async function denyRequests(run: Run, alarms: readonly string[]): Promise<void> {
  const crowded = alarms.join().matchAll(/([^\s"]+) has \d+ of \d+ changes that wait for approval/gu);
  for (const person of new Set(Array.from(crowded, ([, name = '']) => name))) {
    await command(run, ['ann@0', 'policy', 'deny', `--by=${person}`]);
    run.line += 1;
  }
}

/** The runbooks: connect the nodes, deny requests, wait for an hour, create a restore point. */
async function endAlarms(run: Run): Promise<void> {
  const { ledger, site } = run;
  if ((await alarmsOf(site)).length === 0) return;
  ledger.count('ends of alarms');
  await withNodes(run, 'scripted', true, async () => {
    for (
      let round = 0, alarms = await alarmsOf(site);
      alarms.length > 0;
      round += 1, alarms = await alarmsOf(site)
    ) {
      demand(round < 90, `an alarm does not end: ${alarms.join()}`);
      if (/Damaged/u.test(alarms.join()) && round % 4 === 0) {
        if (site.store !== undefined) await createPoint(run);
        await pass(run, ['70']);
      }
      await denyRequests(run, alarms);
      if (round === 3 && alarms.join().includes('undoUnconfirmed')) await removeUnassigned(run);
      await sleep(1000);
    }
  });
}

async function checkRecords({ ledger, site }: Run): Promise<void> {
  const read = (args: readonly string[]) => site.must<{ audit_sequence: number; detail: string }>(args);
  const present = await read(['op', 'list', '--from=0', '--limit=100000']);
  const isArchived =
    site.store !== undefined &&
    filesIn(`${site.store}/archive`).length > 0 &&
    present[0]?.audit_sequence !== 0;
  const archived = isArchived ? await read(['backup', 'audit', site.store ?? '']) : [];
  if (isArchived) ledger.count('archives');
  const names = [
    ...new Map(
      [...archived, ...present].map((each) => [each.audit_sequence, each.detail.split(' ', 1)[0]]),
    ).values(),
  ];
  for (const name of ledger.records.keys()) {
    const count = names.filter((each) => each === name).length;
    demand(count === 1, `an acknowledged audit record is not there once: ${name} is there ${count} times`);
    ledger.count('audit records');
  }
}

async function checkMember(run: Run, id: number): Promise<void> {
  const { ledger, site } = run;
  await observe(run, id);
  let [hashes, metrics]: [readonly string[], string] = [[], ''];
  await site.cluster.until(`the log of member ${id}`, async () => {
    hashes = (await entriesOf(run, id, 0)).map(({ hash }) => hash);
    metrics = await site.page(id, '/metrics');
    return metrics.includes('pact_') && !/^pact_overview_complete\S* 0$/mu.test(metrics);
  });
  const lost = ledger.model.entries.find(({ hash, sequence }) => hashes[sequence] !== hash);
  demand(lost === undefined, `a member has lost an entry: member ${id}, entry ${String(lost?.sequence)}`);
  checkPublic(ledger, 'the metrics', metrics);
  demand(!/step-\d|"n[1-4]"/u.test(metrics), `the metrics name a change or a node: member ${id}`);
  for (const user of ledger.revoked.keys())
    demand((await site.run(['log', '-n', '1'], user, id)).code !== 0, `a revoked user has access: ${user}`);
}

/** `settle`: ends the faults, checks everything, and stops the members. */
export const settle: Step = async (run) => {
  const { ledger, site } = run;
  await heal(run);
  putBack(ledger);
  await observe(run);
  for (const scope of ledger.model.emergencies) await site.ask(['emergency', 'end', scope, '-m', 'repaired']);
  await endRollouts(run);
  await checkLogins(run);
  await endAlarms(run);
  for (const id of site.running) await checkMember(run, id);
  await checkRecords(run);
  await site.must(['verify']);
  if (site.store !== undefined) await createPoint(run);
  await checkAnswers(run);
  await stopAll(site);
  searchFiles(run);
  for (const id of site.cluster.ids) await checkVerify(run, site.cluster.dataOf(id), false);
  if (site.store !== undefined) await checkAllPoints(run, site.store);
  return 'checked';
};
