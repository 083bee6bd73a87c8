/** Keeps members in one process from sharing a state machine, which would apply each command several times. */
import type { NodeId } from '../core/types.ts';
import { RaftError } from './errors.ts';
import type { AsyncStateMachine } from './interfaces.ts';

const users = new WeakMap<object, { readonly id: NodeId }>();

/** Returns a function that ends the claim. Throws `invalidArgument` if a node with another id runs this machine. */
export function claimMachine(machine: AsyncStateMachine<unknown>, id: NodeId): () => void {
  const key = machine.wrappedMachine ?? machine;
  const other = users.get(key)?.id ?? id;
  if (other !== id)
    throw new RaftError(
      'invalidArgument',
      `option stateMachine: member ${other} already uses it; create one for each member`,
    );
  const claim = { id };
  users.set(key, claim);
  return () => void (users.get(key) === claim && users.delete(key));
}
