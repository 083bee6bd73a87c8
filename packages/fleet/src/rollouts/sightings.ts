/** Collects from all members when they have seen each node, and what it says about its rollout. */
import { decodeCheck, decodeTurn } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import {
  hasRecorded,
  isOutdated,
  nextSighting,
  OUTPUT_LENGTH_MAX,
  type RolloutFacts,
  type Sighting,
} from '@pact-journal/journal-state/internal/rollouts';
import type { ChangeWaits } from '../contacts/change-waits.ts';
import type { Contacts } from '../contacts/contacts.ts';
import type { News } from '../contacts/news.ts';
import { otherMembers, type OtherMembersOptions } from '../requests/other-members.ts';
import { newestFindings, type Observations } from './observations.ts';

export interface SightingsOptions extends OtherMembersOptions {
  readonly journal: () => JournalState;
  readonly waits: Pick<ChangeWaits, 'contacts'>;
  readonly contacts: Pick<Contacts, 'subscribers'>;
  readonly news: Pick<News, 'revision'>;
  readonly observations: Pick<Observations, 'list'>;
  /** The time of the journal. */
  readonly clock: { now(): number };
}

const { listFollowers } = journal.RolloutServiceDefinition;

/** Returns a group that has only names. */
export const named = (nodeIds: string[]): journal.Followers => ({
  nodeIds,
  unseenSeconds: 0,
  ageSeconds: 0,
  check: '',
});

/** Returns the answer of this member to `ListFollowers`. */
export function ownFollowers(
  {
    waits,
    contacts,
    news,
    observations,
  }: Pick<SightingsOptions, 'waits' | 'contacts' | 'news' | 'observations'>,
  { withBoots, only, onlyRevision }: journal.ListFollowersRequest,
): journal.ListFollowersResponse {
  const { revision } = news;
  if (onlyRevision === true) return { groups: [], revision };
  const wanted = only?.nodeIds;
  const groups = new Map<string, journal.Followers>();
  for (const { nodeId, unseenMs, ageMs, check, boot, turn, level } of waits.contacts(wanted)) {
    const [unseenSeconds, ageSeconds] = [Math.floor(unseenMs / 1000), Math.floor(ageMs / 1000)];
    const key = `${String(unseenSeconds)} ${String(ageSeconds)} ${String(level)} ${turn ?? ''} ${check}`;
    const group = groups.get(key) ?? { nodeIds: [], unseenSeconds, ageSeconds, check, turn, level };
    group.nodeIds.push(nodeId);
    if (withBoots === true) group.boots = `${group.boots ?? ''}${boot},`;
    groups.set(key, group);
  }
  const subscribers = named(contacts.subscribers());
  return {
    groups: [...groups.values()],
    subscribers,
    observations: { texts: observations.list() },
    revision,
  };
}

/** Returns the `revision` of each other member, with an empty string for one that does not answer. */
export async function otherRevisions(options: OtherMembersOptions): Promise<readonly string[]> {
  const request = { onlyRevision: true };
  const answers = await Promise.all(otherMembers(options).map((ask) => ask(listFollowers, request)));
  return answers.map((answer) => answer?.revision ?? '');
}

interface Heard extends Required<Pick<RolloutFacts, 'nowMs' | 'observations' | 'subscribers'>> {
  readonly haveAllAnswered: boolean;
  /** A node has contacts with several members. Their order can change, and the end of one is no news. */
  readonly hasMovedNodes: boolean;
  /** As `otherRevisions` returns them. */
  readonly revisions: readonly string[];
}

/** What a group of nodes has sent, apart from their boots. */
interface GroupReport extends Omit<Sighting, 'boot'> {
  /** Equal for equal reports. Undefined unless the nodes have an open request. */
  readonly key: string | undefined;
}

interface SeenRequest {
  readonly report: GroupReport;
  readonly boot: string | undefined;
}

function reportOf(
  { check: header, level, turn, unseenSeconds }: journal.Followers,
  nowMs: number,
): GroupReport {
  const check = decodeCheck(header);
  return {
    key: unseenSeconds === 0 ? [header, turn, level].join('\n') : undefined,
    seenMs: nowMs - unseenSeconds * 1000,
    check: check && { ...check, output: check.output.slice(0, OUTPUT_LENGTH_MAX) },
    turn: decodeTurn(turn),
    isOutdated: isOutdated({ level }),
  };
}

/** What one leadership has seen of the nodes. */
export class Sightings {
  readonly known = new Map<string, Sighting>();
  readonly #options: SightingsOptions;
  /** The requests that were open at the last update. */
  readonly #open = new Map<string, SeenRequest>();

  constructor(options: SightingsOptions) {
    this.#options = options;
  }

  /** Forgets all other nodes. */
  keepOnly(nodeIds: ReadonlySet<string>): void {
    for (const nodeId of this.known.keys()) {
      if (nodeIds.has(nodeId)) continue;
      this.known.delete(nodeId);
      this.#open.delete(nodeId);
    }
  }

  /**
   * Adds the present contacts of all members, and returns their other facts. A member that does not answer adds none.
   *
   * `quietMs`: no member had news until this time, so the connected nodes were seen until then. Otherwise, the nodes of a member
   * that has just failed would seem silent for as long as the leader has slept.
   */
  async update(request: journal.ListFollowersRequest, quietMs: number): Promise<Heard> {
    const options = this.#options;
    const others = await Promise.all(otherMembers(options).map((ask) => ask(listFollowers, request)));
    const answers = [...others, ownFollowers(options, request)];
    const nowMs = options.clock.now();
    // A node that has moved to another member is still known to the first one, so the newest request comes last.
    const groups = answers
      .flatMap((answer) => answer?.groups ?? [])
      .sort((a, b) => b.ageSeconds - a.ageSeconds);
    for (const group of groups) {
      const report = reportOf(group, nowMs);
      const boots = group.boots?.split(',');
      for (const [at, nodeId] of group.nodeIds.entries())
        this.#replace(nodeId, { report, boot: boots?.[at] }, quietMs);
    }
    for (const [nodeId, { report }] of this.#open) if (report.seenMs < nowMs) this.#close(nodeId, quietMs);
    const nodeIds = groups.flatMap((group) => group.nodeIds);
    const subscribers = answers.flatMap((answer) => answer?.subscribers?.nodeIds ?? []);
    const reports = answers.flatMap((answer) => answer?.observations?.texts ?? []);
    return {
      nowMs,
      haveAllAnswered: !others.includes(undefined),
      hasMovedNodes: new Set(nodeIds).size < nodeIds.length,
      revisions: others.map((answer) => answer?.revision ?? ''),
      subscribers: new Set(subscribers.filter((nodeId) => !this.known.has(nodeId))),
      observations: newestFindings(reports),
    };
  }

  #replace(nodeId: string, request: SeenRequest, quietMs: number): void {
    const earlier = this.#open.get(nodeId);
    const { boot, report } = request;
    if (earlier !== undefined && (earlier.report.key !== report.key || earlier.boot !== boot))
      this.#close(nodeId, quietMs);
    this.#add(nodeId, request, report.seenMs);
    if (report.key !== undefined) this.#open.set(nodeId, request);
  }

  /** Records that the node's earlier request has stayed open while the leader slept. */
  #close(nodeId: string, quietMs: number): void {
    const request = this.#open.get(nodeId);
    this.#open.delete(nodeId);
    if (request !== undefined && request.report.seenMs < quietMs) this.#add(nodeId, request, quietMs);
  }

  #add(nodeId: string, { boot, report }: SeenRequest, seenMs: number): void {
    const state = this.#options.journal();
    const seen = { seenMs, boot, check: report.check, turn: report.turn, isOutdated: report.isOutdated };
    const isRecorded = (rollout: number): boolean => hasRecorded(state.rollouts.dutyOf(nodeId), rollout);
    this.known.set(nodeId, nextSighting(this.known.get(nodeId), seen, isRecorded));
  }
}
