/** Keeps members in one process from sharing a state machine, which would apply each command several times. */
import type { NodeId } from '../core/types.ts';
import { RaftError } from './errors.ts';
import type { AsyncStateMachine } from './interfaces.ts';

const users = new WeakMap<object, { readonly id: NodeId }>();

/** A program that needs only elections or the log can give all members one machine that stores nothing. */
async function hasState(machine: AsyncStateMachine<unknown>): Promise<boolean> {
  try {
    const content = await machine.snapshot();
    const count = content.sections.length;
    await content.release();
    return count > 0;
  } catch {
    return true;
  }
}

const unwrapped = (machine: AsyncStateMachine<unknown>): AsyncStateMachine<unknown> =>
  machine.wrappedMachine ?? machine;

export const userOf = (machine: AsyncStateMachine<unknown>): NodeId | undefined =>
  users.get(unwrapped(machine))?.id;

/** Rejects with `invalidArgument` if a node cannot run this machine next to `user`. */
export async function checkSharing(machine: AsyncStateMachine<unknown>, user: NodeId): Promise<void> {
  if (await hasState(unwrapped(machine)))
    throw new RaftError(
      'invalidArgument',
      `option stateMachine: member ${user} already uses it; create one for each member`,
    );
}

/** Returns a function that ends the claim. */
export function claimMachine(machine: AsyncStateMachine<unknown>, id: NodeId): () => void {
  const key = unwrapped(machine);
  const claim = { id };
  users.set(key, claim);
  return () => void (users.get(key) === claim && users.delete(key));
}
