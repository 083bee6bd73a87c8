/** Translates between the fields of the simulation and the items of the journal: files, accounts, mounts and kernel settings. */
import { hash } from 'node:crypto';
import {
  DELTA_KINDS,
  deltaSize,
  type DeltaItem,
  type JournalState,
  type NewConfigEntry,
  type Scope,
} from '@pact-journal/journal-state';
import { accountText } from '@pact-journal/journal-state/internal/commands';
import {
  RolloutTrials,
  type ActiveRollout,
  type NodeKind,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, anIdentity, vcluster } from '@pact-journal/journal-state/testing';
import type { Cluster } from '../cluster.ts';
import type { AffectedNodes } from '../leader.ts';
import { rollingPlan } from '../trial.ts';
import { BOOT_FIELDS, DRAIN_FIELDS, MOUNT_FIELDS, type FieldValues, type MachineValues } from '../values.ts';

const COMPUTE = vcluster('compute');
const [SERVER, SHELLS] = ['nas:/', '/bin/'];
const decoder = new TextDecoder();

interface Account {
  readonly shell?: string;
  readonly locked?: boolean;
}

const pathOf = (field: string): string =>
  field.includes('.') ? `/etc/pact/users/${field.slice(0, field.indexOf('.'))}` : `/etc/site/${field}`;

function textAt(view: JournalState, scope: Scope, path: string): string {
  const content = view.effectiveItem(scope, 'files', path)?.value;
  return content ? decoder.decode(view.fileContent(content)) : '';
}

const accountIn = (text: string): Account => JSON.parse(text || '{}') as Account;

function valueOf(view: JournalState, scope: Scope, field: string): string | null | undefined {
  if (MOUNT_FIELDS.includes(field))
    return view.effectiveItem(scope, 'mounts', `/${field}`)?.value?.slice(SERVER.length);
  if (DRAIN_FIELDS.includes(field)) return view.effectiveItem(scope, 'kernel', `vm.${field}`)?.value;
  const text = textAt(view, scope, pathOf(field));
  if (field.endsWith('.locked')) return String(accountIn(text).locked === true);
  return field.endsWith('.shell') ? accountIn(text).shell?.slice(SHELLS.length) : text;
}

export const readFields = (view: JournalState, Node: string, fields: readonly string[]): MachineValues =>
  Object.fromEntries(fields.map((field) => [field, valueOf(view, { Node }, field) ?? ''])) as MachineValues;

/** Stores the contents, and returns the entry of a client that has just read the committed configuration. */
export function entryFor(
  cluster: Cluster,
  values: FieldValues,
  over: Partial<NewConfigEntry> = {},
): NewConfigEntry {
  const items: Record<'files' | 'kernel' | 'mounts', Record<string, string | Partial<DeltaItem>>> = {
    files: {},
    kernel: {},
    mounts: {},
  };
  const fields: string[] = [];
  const store = (text: string): string => {
    cluster.apply({ type: 'StoreContent', author: over.author ?? anIdentity(), data: btoa(text) });
    return `sha256:${hash('sha256', text)}`;
  };
  for (const [field, value] of Object.entries(values)) {
    const path = pathOf(field);
    if (MOUNT_FIELDS.includes(field))
      items.mounts[`/${field}`] = {
        value: SERVER + value,
        spec: { fs_type: 'nfs', options: '', read_only: false, source: SERVER + value },
      };
    else if (DRAIN_FIELDS.includes(field)) items.kernel[`vm.${field}`] = value;
    else if (field.includes('.')) {
      const edit = field.endsWith('.shell') ? { shell: SHELLS + value } : { locked: value === 'true' };
      fields.push(...Object.keys(edit));
      items.files[path] = store(
        accountText({ ...accountIn(textAt(cluster.journal, COMPUTE, path)), ...edit }),
      );
    } else items.files[path] = store(value);
  }
  const intent = { base: cluster.journal.entryCount - 1, ...(fields.length > 0 && { fields }) };
  return aCommit(COMPUTE, items, { intent, ...over });
}

/** The administrator passes `--reboot` or `--drain` for kernel settings. The leader must find the drain for a mount itself. */
export function planFor(values: FieldValues, nodeCount: number, maxDown: number): RolloutPlan {
  const { reboot, rolling, ...plan } = rollingPlan(nodeCount, maxDown);
  return {
    ...plan,
    ...(rolling && { rolling: { ...rolling, ...('fabric' in values && { drain: true }) } }),
    ...(reboot && BOOT_FIELDS.some((field) => field in values) && { reboot }),
  };
}

/** Finds the affected nodes and their kinds like the server, for a site without templates and services. */
export function affectedBy(
  { agents, journal: { rollouts } }: Cluster,
  rollout: ActiveRollout,
): AffectedNodes {
  if (rollout.isResting === true) return { affected: [] };
  const [kinds, byName] = [new Map<string, NodeKind>(), new Map<string, NodeKind>()];
  const trials = new RolloutTrials(rollout.change);
  for (const { name, type } of agents) {
    const effect = rollouts.changeFor(rollout, name);
    if (deltaSize(effect) === 0 && !rollouts.replacesOn(rollout, name)) continue;
    const drains = rollouts.disturbs(rollout, name, effect, false);
    const kindName = JSON.stringify([
      type,
      drains,
      DELTA_KINDS.map((kind) => effect[kind].map(({ key }) => key)),
    ]);
    const kind = byName.get(kindName) ?? { drains, isServer: false };
    byName.set(kindName, kind);
    kinds.set(name, kind);
    trials.add(name, 'compute', effect);
  }
  return { affected: [...kinds.keys()], kinds, trials };
}
