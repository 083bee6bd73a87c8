/** Writes a log of plain commits, with one page of rollbacks at each end. It needs no server. */
import {
  deltaOf,
  encodeCommand,
  entrySeq,
  JournalState,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { anEntry, anIdentity } from '@pact-journal/journal-state/testing';
import { saveDataset } from '../backup/dataset.ts';
import { nodeName } from '../years/site.ts';

export const PAGE_ENTRIES = 1_000;
/** The first page with rollbacks. All keys have a value before it. */
export const FIRST_ROLLBACKS = 2 * PAGE_ENTRIES;

const NODES = Array.from({ length: 100 }, (_, at) => nodeName(at));
/** There are few keys, so that each one gets a long history. */
const KEYS = 23;
const MS_PER_ENTRY = 180_000;
/** The previous release can open the same data. */
const RULES = OLDEST_RELEASE.level;

export async function writeHistory(entries: number, dataDir: string): Promise<void> {
  const state = new JournalState({ sha256: nativeSha256 });
  const author = anIdentity({ role: 'pact-platform-admin' });
  const firstMs = Date.now() - (entries + 100) * MS_PER_ENTRY;
  const submit = (command: JournalCommand): void => {
    const time = new Date(firstMs + state.entryCount * MS_PER_ENTRY).toISOString();
    const { result } = state.applyBytes(encodeCommand({ command, rules: RULES, time }));
    if (result.type === 'ValidationError') throw new Error(`${command.type} is refused: ${result.reason}`);
  };
  submit({ type: 'RaiseFeatureLevel' });
  submit({ type: 'AssignNodes', author, node_ids: NODES, vcluster_id: 'compute' });
  while (state.entryCount < entries) {
    const at = state.entryCount;
    const scopes = [
      'Global',
      { VCluster: 'compute' },
      { VCluster: 'compute' },
      { Node: nodeName(at % 97) },
    ] as const;
    const scope = scopes[at % scopes.length] ?? 'Global';
    const isInFirstPage = at >= FIRST_ROLLBACKS && at < FIRST_ROLLBACKS + PAGE_ENTRIES;
    const isRollback = (isInFirstPage || at >= entries - PAGE_ENTRIES) && at % 5 === 0;
    const content = isRollback
      ? ({ entry_type: 'Rollback', parent: entrySeq(at - 10), state_delta: null } as const)
      : { state_delta: deltaOf({ kernel: { [`vm.key${at % KEYS}`]: String(at) } }) };
    submit({ type: 'AppendEntry', entry: anEntry({ author, scope, ...content }) });
  }
  await saveDataset(state, dataDir);
}
