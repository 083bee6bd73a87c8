/** Collects from all members when they have seen each node, and what it says about its rollout. */
import { decodeCheck, decodeTurn } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import { RULES_FOR_BUSY_CLUSTERS } from '@pact-journal/journal-state/internal/commands';
import {
  hasRecorded,
  nextSighting,
  OUTPUT_LENGTH_MAX,
  RULES_FOR_OBSERVERS,
  RULES_FOR_SLURM,
  withoutSlurm,
  type ObserverFinding,
  type RolloutFacts,
  type Sighting,
} from '@pact-journal/journal-state/internal/rollouts';
import type { ChangeWaits } from '../contacts/change-waits.ts';
import type { Contacts } from '../contacts/contacts.ts';
import { usesSlurm } from '../delivery/slurm-support.ts';
import { otherMembers, type OtherMembersOptions } from '../requests/other-members.ts';
import type { Observations } from './observations.ts';

export interface SightingsOptions extends OtherMembersOptions {
  readonly journal: () => JournalState;
  readonly waits: Pick<ChangeWaits, 'contacts'>;
  readonly contacts: Pick<Contacts, 'subscribers'>;
  readonly observations: Pick<Observations, 'list'>;
}

/** Returns the answer of this member to `ListFollowers`. */
export function ownFollowers(
  { waits, contacts, observations }: Pick<SightingsOptions, 'waits' | 'contacts' | 'observations'>,
  { withBoots, only }: journal.ListFollowersRequest,
): journal.ListFollowersResponse {
  const wanted = only?.nodeIds;
  const groups = new Map<string, journal.Followers>();
  for (const { nodeId, unseenMs, ageMs, check, boot, turn, level } of waits.contacts(wanted)) {
    const [unseenSeconds, ageSeconds] = [Math.floor(unseenMs / 1000), Math.floor(ageMs / 1000)];
    const key = [unseenSeconds, ageSeconds, check, turn, level].join();
    const group = groups.get(key) ?? { nodeIds: [], unseenSeconds, ageSeconds, check, turn, level };
    group.nodeIds.push(nodeId);
    if (withBoots === true) group.boots = `${group.boots ?? ''}${boot},`;
    groups.set(key, group);
  }
  const subscribers = { nodeIds: contacts.subscribers(), unseenSeconds: 0, ageSeconds: 0, check: '' };
  return { groups: [...groups.values()], subscribers, observations: { texts: observations.list() } };
}

interface Heard extends Required<Pick<RolloutFacts, 'observations' | 'subscribers'>> {
  readonly haveAllAnswered: boolean;
}

/** Adds the present contacts of all members to `known`, and returns their other facts. A member that does not answer adds none. */
export async function updateSightings(
  known: Map<string, Sighting>,
  options: SightingsOptions,
  nowMs: () => number,
  request: journal.ListFollowersRequest,
): Promise<Heard> {
  const { listFollowers } = journal.RolloutServiceDefinition;
  const answers = await Promise.all(otherMembers(options).map((ask) => ask(listFollowers, request)));
  answers.push(ownFollowers(options, request));
  const groups = answers.flatMap((answer) => answer?.groups ?? []);
  const [atMs, { rollouts }] = [nowMs(), options.journal()];
  // A node that has moved to another member is still known to the first one, so the newest request comes last.
  for (const { nodeIds, unseenSeconds, check: header, boots: text, turn: reported, level = 0 } of groups.sort(
    (a, b) => b.ageSeconds - a.ageSeconds,
  )) {
    const said = decodeCheck(header);
    const check = said && { ...said, output: said.output.slice(0, OUTPUT_LENGTH_MAX) };
    const boots = text?.split(',');
    const [seenMs, turn, isOlder] = [
      atMs - unseenSeconds * 1000,
      decodeTurn(reported),
      level < RULES_FOR_BUSY_CLUSTERS,
    ];
    const [canObserve, lacksSlurm] = [level >= RULES_FOR_OBSERVERS, level < RULES_FOR_SLURM];
    for (const [at, nodeId] of nodeIds.entries()) {
      const isRecorded = (rollout: number): boolean => hasRecorded(rollouts.dutyOf(nodeId), rollout);
      const report = { seenMs, check, boot: boots?.[at], turn, isOlder, canObserve, lacksSlurm };
      const isMisleading = lacksSlurm && usesSlurm(options.journal(), nodeId);
      known.set(
        nodeId,
        nextSighting(known.get(nodeId), isMisleading ? withoutSlurm(report) : report, isRecorded),
      );
    }
  }
  const subscribers = new Set(
    answers.flatMap((answer) => answer?.subscribers?.nodeIds ?? []).filter((id) => !known.has(id)),
  );
  const reports = answers.flatMap((answer) => answer?.observations?.texts ?? []);
  return {
    haveAllAnswered: !answers.includes(undefined),
    subscribers,
    observations: new Map(reports.map((json) => JSON.parse(json) as [number, ObserverFinding[]])),
  };
}
