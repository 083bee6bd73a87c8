/** Collects from all members when they have seen each node, and what it says about its rollout. */
import { decodeCheck, uncheckedLinesIn } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import { OUTPUT_LENGTH_MAX, type Sighting } from '@pact-journal/journal-state/internal/rollouts';
import type { ChangeWaits } from '../boots/change-waits.ts';
import { otherMembers, type OtherMembersOptions } from '../rpc/other-members.ts';
import type { Contacts } from '../boots/contacts.ts';

export interface SightingsOptions extends OtherMembersOptions {
  readonly waits: Pick<ChangeWaits, 'contacts'>;
  readonly contacts: Pick<Contacts, 'subscribers'>;
}

/** Returns the answer of this member to `ListFollowers`. */
export function ownFollowers(
  { waits, contacts }: Pick<SightingsOptions, 'waits' | 'contacts'>,
  { withBoots }: journal.ListFollowersRequest,
): journal.ListFollowersResponse {
  const groups = new Map<string, journal.Followers>();
  for (const { nodeId, unseenMs, ageMs, check, boot } of waits.contacts()) {
    const [unseenSeconds, ageSeconds] = [Math.floor(unseenMs / 1000), Math.floor(ageMs / 1000)];
    const key = [unseenSeconds, ageSeconds, check].join();
    const group = groups.get(key) ?? { nodeIds: [], unseenSeconds, ageSeconds, check };
    group.nodeIds.push(nodeId);
    if (withBoots === true) group.boots = `${group.boots ?? ''}${boot},`;
    groups.set(key, group);
  }
  const subscribers = { nodeIds: contacts.subscribers(), unseenSeconds: 0, ageSeconds: 0, check: '' };
  return { groups: [...groups.values()], subscribers };
}

/** Carries the unchecked vital signs of a rollout forward, because a diskless node forgets them when it reboots. */
function withEarlierWarnings(check: Sighting['check'], earlier: Sighting['check']): Sighting['check'] {
  const warnings = uncheckedLinesIn(earlier?.output ?? '');
  if (earlier === undefined || warnings.length === 0) return check;
  const now = check ?? { rollout: earlier.rollout, state: 'checking', output: 'applies the change' };
  if (now.rollout !== earlier.rollout || now.state === 'failed' || uncheckedLinesIn(now.output).length > 0)
    return now;
  return { ...now, output: [now.output, ...warnings].join('\n').trim().slice(0, OUTPUT_LENGTH_MAX) };
}

/** Adds the present contacts of all members to `known`, and returns the nodes that only subscribe. A member that does not answer adds none. */
export async function updateSightings(
  known: Map<string, Sighting>,
  options: SightingsOptions,
  nowMs: () => number,
  request: journal.ListFollowersRequest,
): Promise<ReadonlySet<string>> {
  const { listFollowers } = journal.RolloutServiceDefinition;
  const answers = await Promise.all(otherMembers(options).map((ask) => ask(listFollowers, request)));
  answers.push(ownFollowers(options, request));
  const groups = answers.flatMap((answer) => answer?.groups ?? []);
  const atMs = nowMs();
  // A node that has moved to another member is still known to the first one, so the newest request comes last.
  for (const { nodeIds, unseenSeconds, check: header, boots: text } of groups.sort(
    (a, b) => b.ageSeconds - a.ageSeconds,
  )) {
    const said = decodeCheck(header);
    const check = said && { ...said, output: said.output.slice(0, OUTPUT_LENGTH_MAX) };
    const boots = text?.split(',');
    for (const [at, nodeId] of nodeIds.entries()) {
      const earlier = known.get(nodeId);
      const hasFailed = earlier?.check?.state === 'failed' && earlier.check.rollout >= (check?.rollout ?? -1);
      const seenMs = Math.max(atMs - unseenSeconds * 1000, earlier?.seenMs ?? -Infinity);
      known.set(nodeId, {
        seenMs,
        check: hasFailed ? earlier.check : withEarlierWarnings(check, earlier?.check),
        boot: boots?.[at] ?? earlier?.boot,
      });
    }
  }
  return new Set(
    answers.flatMap((answer) => answer?.subscribers?.nodeIds ?? []).filter((id) => !known.has(id)),
  );
}
