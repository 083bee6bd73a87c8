/** Views a command, or a request that waits for approval, as the entry that would commit it. */
import {
  scopeOfNodes,
  type Change,
  type ConfigEntry,
  type JournalState,
  type StateDelta,
} from '@pact-journal/journal-state';
import { fieldsOfPolicy } from '@pact-journal/journal-state/internal/commands';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { policyChanges } from '@pact-journal/journal-state/internal/effect';
import type { Described } from '../effect/describe.ts';
import { checkTarget, completed, PLAIN_COMMIT } from '../effect/proposals.ts';
import { changesOf } from '../effect/running-rollouts.ts';
import type { ContentToStore } from '../effect/side.ts';
import type { ChangingCommand } from './commands.ts';

type Entry = Described & Partial<Pick<ConfigEntry, 'message' | 'policy_ref'>>;
type Contents = ReadonlyMap<string, ContentToStore>;

export interface PlanSubject {
  /** Its items are complete. */
  readonly entry: Entry;
  /** What the entry writes. */
  readonly change: Change;
  /** The items before they were completed. */
  readonly asked: StateDelta | null;
  readonly contents: Contents;
}

const NOTHING: Change = { groups: [], moves: [], values: [] };

/** Assigning a node to its own virtual cluster matters only if a rollout is about to move it. */
function movingAmong({ rollouts }: JournalState, nodes: readonly string[]): readonly string[] {
  const moving = new Set(rollouts.active.flatMap(({ change }) => change.moves).flatMap((move) => move.nodes));
  return nodes.filter((id) => moving.has(id));
}

function entryOf(state: JournalState, command: ChangingCommand): Entry {
  switch (command.type) {
    case 'AppendEntry':
      return completed(state, state.level.withStoredSpellings(command.entry), command.replace);
    case 'CommitChange': {
      const { change, policy_ref = null } = command;
      return { ...PLAIN_COMMIT, change, policy_ref, ...(change.intent && { intent: change.intent }) };
    }
    case 'SetGroup':
      return {
        ...PLAIN_COMMIT,
        change: { ...NOTHING, groups: [{ name: command.name, nodes: command.node_ids }] },
      };
    case 'SetPolicy':
      return {
        ...PLAIN_COMMIT,
        policy: command.policy,
        ...(command.fields && { intent: { fields: command.fields } }),
      };
    case 'AssignNode':
    case 'AssignNodes': {
      const nodes = command.type === 'AssignNode' ? [command.node_id] : command.node_ids;
      const [from, to] = [state.assignment(nodes[0] ?? '') ?? null, command.vcluster_id];
      const moved = from === to ? movingAmong(state, nodes) : nodes;
      return command.remove
        ? { ...PLAIN_COMMIT, scope: scopeOfNodes(nodes), assignment: { from, removed: true, to } }
        : {
            ...PLAIN_COMMIT,
            change: { ...NOTHING, moves: moved.length === 0 ? [] : [{ from, nodes: moved, to }] },
          };
    }
  }
}

function* changeBy(state: JournalState, entry: Entry): Steps<Change> {
  const { intent, policy } = entry;
  if (policy === undefined) return (yield* changesOf(state, [entry]))[0] ?? NOTHING;
  const { vcluster_id } = policy;
  const names = intent?.fields ?? policyChanges(state.policy(vcluster_id), policy).map(({ field }) => field);
  return { ...NOTHING, policies: [{ fields: fieldsOfPolicy(policy, names), vcluster_id }] };
}

export function* subjectOfCommand(
  state: JournalState,
  command: ChangingCommand,
  contents: Contents,
): Steps<PlanSubject> {
  const { message }: Pick<Entry, 'message'> = 'message' in command ? command : {};
  const entry = { ...entryOf(state, command), ...(message !== undefined && { message }) };
  checkTarget(state, entry);
  yield;
  const asked = command.type === 'AppendEntry' ? command.entry.state_delta : null;
  return { entry, change: yield* changeBy(state, entry), asked, contents };
}

/** Leaves out the plan from the time of the request. */
export function* subjectOfRequest(state: JournalState, request: ConfigEntry): Steps<PlanSubject> {
  const {
    entry: { rollout, ...approved },
    contents = [],
  } = state.review.asApproved(request);
  const typed = { ...approved, entry_type: (rollout ? undefined : request.proposal?.entry_type) ?? 'Commit' };
  const entry = { ...typed, state_delta: completed(state, typed).state_delta };
  return {
    entry,
    change: yield* changeBy(state, entry),
    asked: request.state_delta,
    contents: new Map(Array.from(contents, ([hash, content]) => [hash, { content, secret: false }])),
  };
}
