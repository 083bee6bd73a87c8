/** After each step: reads the new entries and what each node receives, and compares them with the model. */
import { gunzipSync } from 'node:zlib';
import { FILES, markersIn, NODES } from '../names.ts';
import type { Run } from '../steps/step.ts';
import { demand, type Ledger } from './ledger.ts';
import { leaversIn } from './logins.ts';
import { isConfiguration, UNKNOWN, type Entry } from './model.ts';
import { nodesOpenTo } from './protection.ts';
import { checkPublic } from './secrecy.ts';
import { changedKeys, viewOf, type View, type Views } from './views.ts';

const MODELED = [
  'kernel vm.swappiness',
  'kernel fs.file-max',
  'kernel vm.nr_hugepages',
  ...['a', 'b', 's'].map((name) => `files ${FILES}/${name}`),
];

export async function entriesOf({ site }: Run, member: number, from: number): Promise<readonly Entry[]> {
  const entries: unknown[] = [];
  for await (const entry of site
    .journal(member)
    .entries({ from_sequence: from as never }, { consistency: 'linearizable' }))
    entries.push(entry);
  return entries as Entry[];
}

async function viewsAt({ site }: Run, member: number): Promise<Views> {
  const boot = async (node: string): Promise<[string, View]> => {
    const { status, body } = await site.https.send(site.address(member), '/boot/self.tar', { node });
    demand(
      status === 200 || status === 404,
      `${node} cannot boot: ${status} ${body.toString('utf8', 0, 300)}`,
    );
    return [node, status === 200 ? viewOf(body) : new Map()];
  };
  return new Map(await Promise.all(NODES.map(boot)));
}

/** Reads who can log in. Only a bundle has the accounts. */
export async function observeLogins({ ledger, site }: Run, member: number): Promise<void> {
  const logins = new Map<string, readonly string[]>();
  await site.cluster.until('the bundles of all nodes', async () => {
    logins.clear();
    for (const node of NODES) {
      const { status, body } = await site.https.send(site.address(member), '/boot/self/bundle', { node });
      demand(status === 200 || status === 404, `${node} gets no bundle: ${status}`);
      for (const leaver of status === 200 ? leaversIn(gunzipSync(body).toString('latin1')) : [])
        logins.set(leaver, [...(logins.get(leaver) ?? []), node]);
    }
    return true;
  });
  ledger.departures.see(logins, ledger.model);
}

/** With `member`, it boots the nodes from there even if the log has not grown. */
export async function observe(run: Run, member?: number, exempt: readonly string[] = []): Promise<void> {
  const { ledger, site } = run;
  const before = ledger.views.get(ledger.length);
  let entries: readonly Entry[] = [];
  let views = ledger.present;
  await site.cluster.until('the boots of all nodes', async () => {
    const at = member ?? site.witness;
    entries = await entriesOf(run, at, ledger.length);
    if (entries.length === 0 && member === undefined) return true;
    views = await viewsAt(run, at);
    // A wave or the end of a TTL can come between two boots.
    return (
      (JSON.parse(await site.page(at, '/health')) as { entries: number }).entries ===
      ledger.length + entries.length
    );
  });
  if (entries.length === 0 && member === undefined) return;
  const text = entries.map((entry) => `  entry ${JSON.stringify(entry)}`).join('\n');
  site.note(text);
  checkPublic(ledger, 'an entry', text);
  const open = new Set(exempt);
  for (const entry of entries) {
    checkEntry(ledger, entry);
    checkReferences(run, entry);
    for (const node of nodesOpenTo(ledger, entry)) open.add(node);
    ledger.model.follow(entry);
  }
  ledger.views.set(ledger.length, views);
  if (ledger.departures.all.length > 0) await observeLogins(run, member ?? site.witness);
  for (const [node, view] of views) {
    checkValues(ledger, node, view);
    if (before === undefined || open.has(node)) continue;
    const changed = changedKeys(before.get(node), view);
    const cause = entries.length === 0 ? 'an entry' : 'its approval or its rollout';
    demand(
      changed.length === 0,
      `a node changes without ${cause}: ${node}: ${changed.map((key) => `${key} from ${JSON.stringify(before.get(node)?.get(key))} to ${JSON.stringify(view.get(key))}`).join(', ')}`,
    );
    ledger.count('nodes that must not change');
  }
}

/** Registering and decommissioning write no entry, but templates list the node. Only decommissioning is exempt from approvals. */
export async function observeRegistry(run: Run, isDecommission: boolean): Promise<void> {
  const { ledger, site } = run;
  ledger.ambiguous.add(ledger.length);
  await observe(
    run,
    site.witness,
    NODES.filter((node) => isDecommission || ledger.model.policyOf(node).two_person_approval !== true),
  );
}

/** Returns the message of the step that has written this entry itself. */
export const tagOf = ({ decision, expires, message, policy_ref, rollout }: Entry): string | undefined =>
  (decision ?? expires ?? rollout?.id) === undefined
    ? /step-[\d.]+$/u.exec(message ?? policy_ref ?? '')?.[0]
    : undefined;

function checkEntry(ledger: Ledger, entry: Entry): void {
  const { sequence, decision, scope } = entry;
  const tag = tagOf(entry);
  demand(sequence === ledger.length, `the log has a gap: before entry ${sequence}`);

  demand(
    decision === undefined || ledger.model.requests.has(decision.pending),
    `a request is decided twice: entry ${sequence}`,
  );
  if (tag === undefined) return;
  demand(!ledger.refused.has(tag), `a refused change is in the log: entry ${sequence}`);
  const isTwin = (other: Entry): boolean =>
    other.message === entry.message &&
    tagOf(other) === tag &&
    JSON.stringify([other.scope, other.state_delta, other.change]) ===
      JSON.stringify([scope, entry.state_delta, entry.change]);
  demand(!ledger.model.entries.some(isTwin), `a change is in the log twice: entry ${sequence}`);
}

function checkReferences({ ledger }: Run, entry: Entry): void {
  const { entry_type, parent, rollout, sequence } = entry;
  const { entries, failed } = ledger.model;
  if (rollout?.step === 'acknowledge' && (rollout.revision ?? rollout.wanted) === undefined) {
    const isAboutAccess = /leaver\d|"Rollback"/u.test(JSON.stringify(entries[rollout.id ?? -1]));
    demand(
      isAboutAccess || failed.includes(rollout.id ?? -1),
      `an acknowledged change has not failed: entry ${sequence}`,
    );
    ledger.count('acknowledgements');
  }
  // A rollback has its target as its parent.
  if (!isConfiguration(entry) || entry_type === 'Rollback') return;
  demand(
    parent === (entries.findLast(isConfiguration)?.sequence ?? null),
    `a parent is not the previous configuration entry: entry ${sequence} has ${String(parent)}`,
  );
  ledger.count('parents');
}

function checkValues(ledger: Ledger, node: string, view: View): void {
  const { contents, model, secrets } = ledger;
  for (const [key, { mode, text }] of view)
    demand(
      (mode & 0o077) === 0 || !markersIn(text).some((each) => secrets.has(each)),
      `every user of a node can read a secret: ${node}: ${key}`,
    );
  // A node without a virtual cluster cannot boot.
  if (model.scopesOf(node).includes('--vcluster=') || model.isStaged(node)) return;
  for (const key of MODELED) {
    const value = model.valueIn(model.scopesOf(node), key);
    if (value === UNKNOWN) continue;
    const expected = key.startsWith('files') ? contents.get(value?.slice(0, 71) ?? '') : (value ?? undefined);
    const found = view.get(key)?.text;
    demand(
      found === expected,
      `a node lacks an acknowledged value: ${node}: ${key} is ${String(found?.slice(0, 80))}, not ${String(expected?.slice(0, 80))}`,
    );
    ledger.count('values');
  }
}
