/** Turns the permissions of a caller into what the description of an effect may contain. */
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { restoringTargets } from '@pact-journal/journal-auth/internal/roles';
import { isNodeList, scopeOfNodes, type EntryScope } from '@pact-journal/journal-state';
import type { JournalMember } from '../member/member.ts';
import type { Reader } from './describe.ts';
import type { Rights } from './side.ts';

const NODES_PER_STEP = 10_000;

/** Returns a reader without a time limit, which renders templates in steps on this thread. */
export function readerFor(caller: Caller, context: JournalMember): Reader {
  const { access } = context;
  const [state, rights] = [context.journal(), rightsOf(caller, context)];
  return {
    state,
    rights,
    readsGroup: groupsReadableBy(caller, context),
    *readsRestored(change) {
      for (const scope of rights.readsEverything ? [] : inSlices(change.scope)) {
        if (!access.canRead(caller, restoringTargets({ ...change, scope }, state))) return false;
        yield;
      }
      return true;
    },
    isLate: () => false,
  };
}

function* inSlices(scope: EntryScope): Generator<EntryScope, void, undefined> {
  if (!isNodeList(scope)) yield scope;
  else
    for (let at = 0; at < scope.Nodes.length; at += NODES_PER_STEP)
      yield scopeOfNodes(scope.Nodes.slice(at, at + NODES_PER_STEP));
}

/** A node needs a role for its present virtual cluster, and for the one in the version. */
function rightsOf(caller: Caller, { access, journal: state }: JournalMember): Rights {
  const readsEverything = access.canRead(caller, [{ kind: 'everything' }]);
  const known = new Map<string, boolean>();
  const readsVCluster = (id: string): boolean => {
    if (!known.has(id)) known.set(id, access.canRead(caller, [{ kind: 'vcluster', id }]));
    return known.get(id) === true;
  };
  return {
    readsEverything,
    readsScope: (scope) =>
      scope !== 'Global' && 'VCluster' in scope
        ? readsVCluster(scope.VCluster)
        : access.canRead(caller, [{ kind: 'global' }]),
    readsNode: (id, vcluster) => {
      if (readsEverything) return true;
      const present = state().assignment(id);
      if (caller.kind === 'node' && caller.nodeId !== id) return false;
      return (
        present !== undefined && readsVCluster(present) && (vcluster === undefined || readsVCluster(vcluster))
      );
    },
  };
}

/** Returns a function that tells if the caller can read the values of a group: it has nodes, and the caller can read all of them. */
export function groupsReadableBy(
  caller: Caller,
  { access, journal }: Pick<JournalMember, 'access' | 'journal'>,
): (group: string) => boolean {
  if (access.canRead(caller, [{ kind: 'everything' }])) return () => true;
  const known = new Map<string, boolean>();
  return (group) => {
    const nodes = journal().nodeGroups.nodesOf(group);
    const isReadable =
      known.get(group) ??
      (nodes.length > 0 &&
        access.canRead(
          caller,
          nodes.map((id) => ({ kind: 'node', id })),
        ));
    known.set(group, isReadable);
    return isReadable;
  };
}
