/** Writes the log of a site with many rollouts. It needs no server, because a leader takes seconds for each rollout. */
import {
  deltaOf,
  encodeCommand,
  JournalState,
  RULES_NEWEST,
  SYSTEM_IDENTITY,
  type Change,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { anEntry, anIdentity } from '@pact-journal/journal-state/testing';
import { saveDataset } from '../backup/dataset.ts';
import { nodeName } from './site.ts';

type Step = Extract<JournalCommand, { type: 'StepRollout' }>['rollout']['step'];

const NODES = Array.from({ length: 100 }, (_, at) => nodeName(at));
const WAVES = [NODES.slice(0, 1), NODES.slice(1, 10), NODES.slice(10)];
const PLAN = {
  healthy_seconds: 60,
  rolling: { max_down: 10, max_failed: 2 },
  silent_seconds: 120,
  timeout_seconds: 3_600,
  waves: '1,10%,100%',
};
const KEYS = 20;
/** `apply` offers a record each time, but the journal needs one only after thousands of entries. */
const TURNS_PER_OFFER = 100;
/** A million entries span almost six years. */
const MS_PER_ENTRY = 180_000;

const changeOf = (kernel: Readonly<Record<string, string>>): Change => ({
  groups: [],
  moves: [],
  values: [{ scope: { VCluster: 'compute' }, state_delta: deltaOf({ kernel }) }],
});

export async function writeRolloutHistory(entries: number, dataDir: string): Promise<void> {
  const state = new JournalState({ sha256: nativeSha256 });
  const [author, firstMs] = [
    anIdentity({ role: 'pact-platform-admin' }),
    Date.now() - (entries + 100) * MS_PER_ENTRY,
  ];
  const submit = (command: JournalCommand): number => {
    const time = new Date(firstMs + state.entryCount * MS_PER_ENTRY).toISOString();
    const { result } = state.applyBytes(encodeCommand({ command, rules: RULES_NEWEST, time }));
    if (result.type === 'ValidationError') throw new Error(`${command.type} is refused: ${result.reason}`);
    return state.entryCount - 1;
  };
  const step = (id: number, name: Step, nodes?: readonly string[]): number =>
    submit({
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout: { id, step: name },
      ...(nodes && { nodes }),
    });
  const site = Object.fromEntries(NODES.map((_, at) => [`vm.base${at}`, '1']));
  const wholeSite = (): Change => ({
    ...changeOf(site),
    moves: [{ from: null, nodes: NODES, to: 'compute' }],
  });
  const offerRecord = (id: number): void => {
    const whole = JSON.stringify(wholeSite());
    const wanted = toEnd(state.review.changes.recordOf(id, author.role, whole, () => undefined));
    if (wanted !== undefined)
      submit({ type: 'StepRollout', author, rollout: { id, step: 'acknowledge', wanted } });
  };
  const start = (turn: number): number => {
    const [kernel, isOfSite] = [{ [`vm.key${turn % KEYS}`]: String(turn) }, turn % 2 === 0];
    const id = submit({
      type: 'CommitChange',
      author,
      change: changeOf(kernel),
      message: `change ${turn}`,
      rollout: PLAN,
      ...(isOfSite && { policy_ref: 'site:hpc' }),
    });
    if (isOfSite) Object.assign(site, kernel);
    if (turn % TURNS_PER_OFFER === 0) offerRecord(id);
    return id;
  };
  const finish = (id: number, end: Step): void => {
    for (const nodes of WAVES) for (const name of ['wave', 'pass'] as const) step(id, name, nodes);
    step(id, end);
  };
  submit({ type: 'RaiseFeatureLevel' });
  submit({ type: 'CommitChange', author, change: wholeSite(), policy_ref: 'site:hpc' });
  // `status` finds this only if it compares the oldest items of the site.
  const override = { scope: { Node: nodeName(1) }, state_delta: deltaOf({ kernel: { 'vm.base0': '2' } }) };
  submit({ type: 'AppendEntry', entry: anEntry({ author, ...override }) });
  for (let turn = 1; state.entryCount < entries; turn += 1) {
    // An odd distance hits both revisions of the site and single commands.
    if (turn % 19 === 0) finish(start(turn), 'undo');
    finish(start(turn), 'complete');
    for (let at = 0; at < 6; at += 1) {
      const scope = { Node: nodeName((6 * turn + at) % NODES.length) };
      const state_delta = deltaOf({ kernel: { 'kernel.panic': String(turn) } });
      for (const entry_type of ['DriftDetected', 'Commit'] as const)
        submit({ type: 'AppendEntry', entry: anEntry({ author, entry_type, scope, state_delta }) });
    }
  }
  step(start(0), 'pause');
  await saveDataset(state, dataDir);
}
