/** A simulated rolling upgrade from the previous release of a machine. */
import type { AsyncStateMachine } from '../../runtime/interfaces.ts';
import { usingSnapshot } from '../../runtime/storage/machine-snapshot.ts';
import { bootstrapMeta } from '../../runtime/storage/recovery.ts';
import { MemorySnapshotStore } from '../memory-snapshot-store.ts';

export interface Upgrade {
  /** The reference for the members that are not upgraded yet. */
  readonly previous: AsyncStateMachine<unknown>;
  /** The machines of those members. */
  readonly oldMachines: WeakSet<object>;
  /** True when all members are upgraded. The version rises with the next command. */
  isComplete: boolean;
}

/** Gives `machine` the first snapshot of `previous`, because an existing group never uses a new initial state. */
export async function beginUpgrade(
  previous: AsyncStateMachine<unknown>,
  machine: AsyncStateMachine<unknown>,
): Promise<Upgrade> {
  const version = previous.machineVersion ?? 0;
  if (version > (machine.machineVersion ?? 0))
    throw new Error('the machineVersion of previous must not be above the machineVersion of create');
  const store = new MemorySnapshotStore();
  const meta = bootstrapMeta({ members: [] }, 'reference');
  const stored = await usingSnapshot(previous.snapshot(), (content) => store.save(meta, content));
  await machine.restore(store.load(stored), stored);
  machine.smallMachineHooks?.setVersion(version, false);
  return { previous, oldMachines: new WeakSet(), isComplete: false };
}
