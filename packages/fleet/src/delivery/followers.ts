/** What the compute nodes must have, and which of them wait for a change. */
import { nodesIn, type ConfigEntry, type JournalState } from '@pact-journal/journal-state';
import { ChangeWaits } from '../contacts/change-waits.ts';
import { Contacts } from '../contacts/contacts.ts';
import type { FleetFeature, FleetHost } from '../host.ts';
import { EarlyRendering } from './early-rendering.ts';
import { NodeView } from './node-view.ts';
import type { SlurmNames } from './slurm-names.ts';
import { WaveFiles } from './wave-files.ts';
import { News } from '../contacts/news.ts';

export interface Followers {
  readonly files: WaveFiles;
  readonly view: NodeView;
  readonly waits: ChangeWaits;
  readonly contacts: Contacts;
  readonly news: News;
  readonly slurmNames: SlurmNames;
}

export function followers(host: FleetHost, slurmNames: SlurmNames): FleetFeature & Followers {
  const { catchUp, group, journal, log, machine, refusal, settings, timers } = host;
  const files = new WaveFiles(host);
  const view = new NodeView({
    files,
    journal,
    catchUp,
    slurmNames,
    timers,
    groupId: () => group.node.status().groupId,
  });
  const news = new News(timers);
  machine.onChanges(news.announce);
  machine.onReplaced(news.announce);
  group.node.on('membershipChange', news.announce);
  const waits = new ChangeWaits({
    onNews: news.announce,
    view,
    refusal,
    timers,
    waitsMax: settings.maxWaits,
    waitMs: settings.waitMs,
  });
  tellChanges(machine, waits);
  for (const event of ['participationChange', 'leaderChange'] as const)
    group.node.on(event, () => waits.endRefused());
  const early = new EarlyRendering({
    journal,
    files: files.committed,
    timers,
    onError: (err) => log.warn({ err }, 'cannot render the templates ahead of time'),
  });
  machine.onChanges(() => early.changed());
  machine.onReplaced(() => early.changed());
  const stop = (): void => {
    waits.close();
    early.close();
  };
  return { files, news, slurmNames, view, waits, contacts: new Contacts(journal, waits, timers), stop };
}

/** More nodes are compared in short turns, and get their responses at a steady pace. */
const FEW_NODES = 64;

const isStepOfFewNodes = ({ rollout, scope }: ConfigEntry): boolean =>
  rollout !== undefined &&
  rollout.step !== 'undo' &&
  scope !== 'Global' &&
  nodesIn(scope).length <= FEW_NODES;

/** The result of a canary ends its reservation. */
function concernedBy({ rollouts }: JournalState, { rollout, scope }: ConfigEntry): readonly string[] {
  if (rollout?.step !== 'pass' && rollout?.step !== 'aside') return nodesIn(scope);
  const observer = rollouts.facts.open.find(({ id }) => id === rollout.id)?.survey?.observer;
  return observer === undefined ? nodesIn(scope) : [...nodesIn(scope), observer];
}

/** Reports, audit records and certificates change no configuration, so they cost the waiting nodes nothing. */
function tellChanges(machine: FleetHost['machine'], waits: ChangeWaits): void {
  let known = { revision: '', sharedRevision: '', hasRollouts: true };
  machine.onChanges((changes) => {
    const { revision, sharedRevision } = machine.state.inventory;
    const entries = changes.flatMap(({ entry }) =>
      entry && entry.entry_type !== 'DriftDetected' ? entry : [],
    );
    const hasRollouts = machine.state.rollouts.active.length > 0;
    // Most values of a single node cannot reach the others, unless they end a rollout.
    const nodes = entries.flatMap(({ change, entry_type, scope }) =>
      entry_type === 'Commit' &&
      change === undefined &&
      scope !== 'Global' &&
      'Node' in scope &&
      !hasRollouts &&
      !known.hasRollouts
        ? scope.Node
        : [],
    );
    // A step of a rollout changes only what its own nodes and its observer get. A rolling plan has a few steps for each node.
    if (entries.length > 0 && entries.every(isStepOfFewNodes) && sharedRevision === known.sharedRevision)
      for (const nodeId of entries.flatMap((entry) => concernedBy(machine.state, entry)))
        waits.changedOnly(nodeId);
    else if (nodes.length > 0 && nodes.length === entries.length && sharedRevision === known.sharedRevision)
      for (const nodeId of nodes) waits.changedOnly(nodeId);
    else if (revision !== known.revision || entries.length > 0) waits.changed();
    known = { revision, sharedRevision, hasRollouts };
  });
  machine.onReplaced(() => {
    waits.changed();
  });
}
