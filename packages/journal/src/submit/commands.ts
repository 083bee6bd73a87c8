/** Turns requests into commands. `SubmitChange` and the methods for nodes, groups and policies share this, so they check the same things. */
import { setTimeout } from 'node:timers/promises';
import { changeIn } from '@pact-journal/journal-auth/internal/roles';
import {
  fromJson,
  identityFromWire,
  policyFromWire,
  policyToWire,
  type journal,
  type policy,
} from '@pact-journal/journal-proto';
import {
  appendChecked,
  parseNewEntry,
  type Identity,
  type JournalCommand,
  type VClusterPolicy,
} from '@pact-journal/journal-state';
import type { JournalMember } from '../member/member.ts';
import { authored, invalid, requiredId } from '../rpc/errors.ts';
import { noApprovers } from '../writes/approvers.ts';

export type CommandOfType<Type> = Extract<JournalCommand, { readonly type: Type }>;
export type ChangingCommand = CommandOfType<
  'AppendEntry' | 'AssignNode' | 'AssignNodes' | 'CommitChange' | 'SetGroup' | 'SetPolicy'
>;

const LARGE_BYTES = 256 * 1024;
const HEARTBEAT_PAUSE_MS = 20;
/** `parseNewEntry` drops the fields that the journal adds. Without one of these, the entry would mean something else. */
const NOT_IN_NEW_ENTRIES = ['assignment', 'change', 'group', 'policy', 'rollout'];
/** The author of a request that has none, without authentication. */
export const UNNAMED: Identity = { principal: 'unknown', principal_type: 'Human', role: 'unknown' };

/** Returns the command that would commit the change at once. `author`: from the credentials. */
export async function submittedCommand(
  member: JournalMember,
  { dryRun, replace, subject }: journal.SubmitChangeRequest,
  author: Identity | undefined,
): Promise<ChangingCommand> {
  switch (subject?.$case) {
    case 'entry': {
      const given = { ...fromJson<Readonly<Record<string, unknown>>>(subject.value, 'entry') };
      const dropped = NOT_IN_NEW_ENTRIES.find((name) => (given[name] ?? undefined) !== undefined);
      if (dropped !== undefined)
        throw invalid(
          `entry.${dropped}: only the journal sets this: send a change, a move, a group or a policy, and ask for a rollout in options`,
        );
      const entry = parseNewEntry({ ...given, ...authored(author) }, 'entry');
      // The other types need other roles.
      if (!['Commit', 'Rollback', 'BootConfig'].includes(entry.entry_type))
        throw invalid('entry.entry_type: must be Commit, Rollback or BootConfig');
      return { ...appendChecked(entry), ...(replace && { replace }) };
    }
    case 'change':
      return changeCommand(subject.value, author);
    case 'move': {
      const [node_ids, move] = [[...new Set(subject.value.nodeIds)].sort(), moveOf(subject.value, author)];
      return node_ids.length > 1
        ? { type: 'AssignNodes', node_ids, ...move }
        : { type: 'AssignNode', node_id: requiredId(node_ids[0] ?? '', 'node_id'), ...move };
    }
    case 'group':
      return groupCommand(subject.value, author);
    case 'policy':
      return policyCommand(member, subject.value, author, dryRun);
    case undefined:
      throw invalid('missing change: set entry, change, move, group or policy');
  }
}

async function changeCommand(
  { change, message, policyRef, ...request }: journal.CommitChangeRequest,
  author: Identity | undefined,
): Promise<CommandOfType<'CommitChange'>> {
  const parsed = changeIn({ change });
  // Parsing and checking a large change both take long, so the heartbeats must leave in between.
  if (change.length > LARGE_BYTES) await setTimeout(HEARTBEAT_PAUSE_MS);
  return {
    // Fields in canonical order are encoded several times as fast.
    author: author ?? identityFromWire(request.author),
    change: parsed,
    ...(message === undefined ? {} : { message }),
    ...(policyRef === undefined ? {} : { policy_ref: policyRef }),
    type: 'CommitChange',
  };
}

/** Returns the part that the commands for one node and for several have in common. */
export function moveOf(
  request: Pick<journal.AssignNodeRequest, 'vclusterId' | 'author' | 'message' | 'remove'>,
  author: Identity | undefined,
): Omit<CommandOfType<'AssignNodes'>, 'node_ids' | 'type'> {
  return {
    vcluster_id: request.vclusterId === undefined ? null : requiredId(request.vclusterId, 'vcluster_id'),
    ...wordsOf(request, author),
    ...(request.remove === true ? { remove: true as const } : {}),
  };
}

/** Returns the author and the message of a command. */
function wordsOf(
  request: Pick<journal.AssignNodeRequest, 'author' | 'message'>,
  author: Identity | undefined,
): { readonly author: Identity; readonly message?: string } {
  return {
    author: author ?? (request.author === undefined ? UNNAMED : identityFromWire(request.author)),
    ...(request.message === undefined ? {} : { message: request.message }),
  };
}

export function groupCommand(
  request: journal.SetGroupRequest,
  author: Identity | undefined,
): CommandOfType<'SetGroup'> {
  const nodes = [...new Set(request.nodeIds)].sort();
  return {
    type: 'SetGroup',
    name: requiredId(request.name, 'name'),
    node_ids: nodes.length === 0 ? null : nodes,
    ...wordsOf(request, author),
  };
}

export function policyCommand(
  { hasProvider, journal: state }: JournalMember,
  request: policy.UpdatePolicyRequest,
  author: Identity | undefined,
  isDryRun = false,
): CommandOfType<'SetPolicy'> {
  const present = state().policy(request.vclusterId);
  const fields = request.fields?.texts;
  const command = { ...setPolicyOf(request, author, present), ...(fields && { fields }) };
  const turnsOn = command.policy.two_person_approval && !present.two_person_approval;
  if (turnsOn && author !== undefined && !hasProvider && !isDryRun) throw noApprovers();
  return command;
}

function setPolicyOf(
  request: policy.UpdatePolicyRequest,
  author: Identity | undefined,
  present: VClusterPolicy,
) {
  const vcluster_id = requiredId(request.vclusterId, 'vcluster_id');
  const named = request.policy?.vclusterId ?? '';
  if (named !== '' && named !== vcluster_id) {
    throw invalid(
      `policy.vcluster_id: is ${named}, but the request is for ${vcluster_id}: use the same name`,
    );
  }
  // The Rust programs do not know these fields, and must not turn them off by accident.
  const given = request.policy && {
    ...request.policy,
    requiredRollout: request.policy.requiredRollout ?? present.required_rollout,
    managePackages: request.policy.managePackages ?? present.manage_packages,
    recordSessions: request.policy.recordSessions ?? { texts: [...(present.record_sessions ?? [])] },
    rollout: request.policy.rollout ?? policyToWire(present).rollout,
    observers: request.policy.observers ?? { texts: [...(present.observers ?? [])] },
    requiredChecks: request.policy.requiredChecks ?? { texts: [...(present.required_checks ?? [])] },
    ignoredSigns: request.policy.ignoredSigns ?? { texts: [...(present.ignored_signs ?? [])] },
    vclusterId: vcluster_id,
  };
  return {
    type: 'SetPolicy' as const,
    vcluster_id,
    policy: policyFromWire(given),
    author: author ?? identityFromWire(request.author),
    ...(request.message === '' ? {} : { message: request.message }),
  };
}
