/** Raises alarms if this member or another one cannot take part in the cluster yet. */
import type { CommandResult } from '@pact-journal/journal-state';
import type { Member, Participation, RaftNode } from '@pact-journal/raft-core';
import type { AlarmCode, Alarms } from '../alarms/alarms.ts';
import { section } from '../alarms/runbook.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { FoundingVeto } from './founding/founding-veto.ts';

const RECOVERY = section('Most members are lost');

interface Known {
  readonly self: Member;
  readonly voters: number;
  /** The first members of a new cluster, as configured. */
  readonly founders: readonly Member[];
  /** True if this member requests to join a cluster. */
  readonly joins: boolean;
  readonly founding?: FoundingVeto;
}

/** Returns the message of an alarm, or undefined if there is no problem. */
type Message = (participation: Participation, known: Known) => string | undefined;

const messages: Partial<Readonly<Record<AlarmCode, Message>>> = {
  notAMember: ({ waiting, unresponsive }, { self, joins }) =>
    waiting === 'joining' && unresponsive.length === 0 && !joins
      ? `this member is not in the running cluster: add it with "pact-journal member add-learner ${addressed(self)} --promote-when-caught-up"`
      : undefined,
  waitingForMembers: ({ waiting, unresponsive, vetoing = [] }, { self, founders, founding }) => {
    if (waiting !== 'bootstrapping') return undefined;
    if (founding?.obstacle !== undefined) {
      const silent = unresponsive.length === 0 ? '' : `waiting for ${list(unresponsive)}: `;
      return silent + founding.obstacle.message;
    }
    if (unresponsive.length === 0) {
      return vetoing.length === 0
        ? undefined
        : `a new cluster starts when no member finds an earlier one: waiting for ${list(vetoing)}. The alarms there give the reason`;
    }
    const [them, theyRun] = unresponsive.length === 1 ? ['it', 'it runs'] : ['them', 'they run'];
    const addresses = founders.filter(({ id }) => unresponsive.includes(id)).map(({ address }) => address);
    return `a new cluster starts when all of cluster.members respond: waiting for ${list(unresponsive)}. Start ${them}, or correct the list. If ${theyRun}, check the firewalls: this member must reach ${addresses.join(' and ')}, and the others must reach it at ${self.address}`;
  },
  memberListsDiffer: ({ bootstrapMismatch }) =>
    bootstrapMismatch.length > 0
      ? `${list(bootstrapMismatch)} and this member have different settings for the new cluster: use the same cluster.members on all of them, and restore all or none of them from the same backup, with the same options`
      : undefined,
  dataLost: ({ waiting, unresponsive, recovering }) => {
    if (waiting !== 'dataLost') return undefined;
    const others = recovering.length === 0 ? '' : `; ${list(recovering)} lost data too`;
    const wanted = unresponsive.length === 0 ? '' : `; waiting for a response of ${list(unresponsive)}`;
    const help =
      unresponsive.length === 0 || recovering.length > 0
        ? `. If no other member has the journal, see ${RECOVERY}`
        : '';
    return `this member has lost data that it had acknowledged: it does not vote until it has recovered the data from enough others${others}${wanted}${help}`;
  },
  membersLostData: ({ waiting, recovering, unresponsive }, { voters }) => {
    if (waiting !== undefined || recovering.length === 0) return undefined;
    const lost = `${list(recovering)} lost data`;
    if (2 * (voters - recovering.length - unresponsive.length) > voters)
      return `${lost} and ${recovering.length === 1 ? 'recovers' : 'recover'} it from the others`;
    return unresponsive.length > 0
      ? `${lost}, and the cluster waits for ${list(unresponsive)}: start ${unresponsive.length === 1 ? 'it' : 'them'}, or, if the data there is lost, see ${RECOVERY}`
      : `${lost}, and too few members still have the journal. This member has it: keep its data directory, and see ${RECOVERY}`;
  },
  historiesDiffer: ({ conflicting }) =>
    conflicting.length > 0
      ? `${list(conflicting)} and this member have different entries at the same log index, because a member ran with an old copy of its data. Keep both data directories, and see docs/operations/runbooks.md, "A member has another journal"`
      : undefined,
  otherJournal: ({ otherGroup, waiting }) => {
    if (otherGroup.length === 0) return undefined;
    const help = section('A member has another journal');
    const they = `${list(otherGroup)} ${otherGroup.length === 1 ? 'has' : 'have'}`;
    if (waiting === 'duplicate')
      return `${they} an older journal, and this member is in a second cluster that began with an empty data directory. It has stopped serving, and keeps its data: see ${help}`;
    return waiting === 'replaced'
      ? `${they} a restored copy of this journal, which replaces it. So this member does not vote or boot compute nodes: see ${help}`
      : `${they} another journal with the same cluster.id, and this member ignores ${otherGroup.length === 1 ? 'it' : 'them'}. Before you delete anything, see ${help}`;
  },
};

/** Raises and clears the alarms when the status of the member changes. */
export function watchParticipation(
  node: RaftNode<CommandResult>,
  alarms: Alarms,
  own: Omit<Known, 'voters'>,
): void {
  const raised = new Set<AlarmCode>();
  const report = (participation: Participation): void => {
    const known = { ...own, voters: node.status().confState.voters.length };
    for (const [code, describe] of Object.entries(messages) as [AlarmCode, Message][]) {
      const message = describe(participation, known);
      if (message !== undefined) {
        raised.add(code);
        alarms.raise(code, message);
      } else if (raised.delete(code)) alarms.clear(code);
    }
  };
  node.on('participationChange', report);
  own.founding?.afterEachCheck(() => report(node.status().participation));
  report(node.status().participation);
}

/** Logs that this member has lost data. It can recover so fast that its alarm ends before an operator sees it. */
export function logDataLoss(node: Pick<RaftNode<CommandResult>, 'on' | 'status'>, log: Logger): void {
  let wasLost = false;
  const report = ({ waiting }: Participation): void => {
    const isLost = waiting === 'dataLost';
    if (isLost && !wasLost) {
      log.warn(
        'the data directory is empty or an old copy: this member copies the missing data from the other members, and does not vote before that',
      );
    }
    wasLost = isLost;
  };
  node.on('participationChange', report);
  report(node.status().participation);
}

/** Logs once that the cluster has outgrown its configured founders, which could found a second cluster after a loss of data. */
export function logOutdatedFounders(
  node: Pick<RaftNode<CommandResult>, 'on' | 'status'>,
  founders: readonly Member[],
  log: Logger,
): void {
  let isLogged = false;
  const check = ({ members }: { readonly members: readonly Member[] }): void => {
    const missing = members.map(({ id }) => id).filter((id) => !founders.some((each) => each.id === id));
    const isDangerous = founders.length === 1 ? missing.length > 0 : 2 * missing.length > members.length;
    if (isLogged || !isDangerous) return;
    isLogged = true;
    log.warn(
      `the configuration lacks ${list(missing)}: with an empty data directory, this member could found a second cluster. List all members in cluster.members, or replace that setting with cluster.join`,
    );
  };
  node.on('membershipChange', check);
  check(node.status());
}

/** Returns the id and the addresses of a member as arguments of `member add-learner`. */
function addressed({ id, address, attributes: { grpc = '', metrics = '' } }: Member): string {
  return `${String(id)} --raft ${address} --grpc ${grpc}${metrics === '' ? '' : ` --metrics ${metrics}`}`;
}

function list(ids: readonly number[]): string {
  const names = ids.map(String);
  const last = names.pop() ?? '';
  return names.length === 0 ? `member ${last}` : `members ${names.join(', ')} and ${last}`;
}
