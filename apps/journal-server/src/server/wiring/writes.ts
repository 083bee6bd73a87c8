/** Creates the path of a command: to the leader, and from there into the Raft log. */
import { journal } from '@pact-journal/journal-proto';
import {
  authorOf,
  encodeCommand,
  RULES_FOR_LONG_HISTORIES,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { DiskUsage } from '../alarms/disk-usage.ts';
import { addedBy, MemoryGuard } from '../alarms/memory-guard.ts';
import { oldObjectsBytes, watchMemory } from '../alarms/memory-use.ts';
import { FIRST_LEVEL } from '../levels/feature-levels.ts';
import { LevelWait } from '../levels/level-wait.ts';
import { checkContents } from '../raft/content-check.ts';
import { precheck } from '../raft/precheck.ts';
import { LeaderClient } from '../rpc/leader-client.ts';
import { LeaderHold } from '../rpc/leader-hold.ts';
import { readdress } from '../raft/members.ts';
import type { ServerMetrics } from '../metrics/metrics.ts';
import { SpaceGuard } from '../alarms/space-guard.ts';
import { clientAddress } from '../raft/raft-facts.ts';
import { JournalWriter } from '../raft/writer.ts';
import { withoutPasswords } from '../secrets/mask.ts';
import type { PartsOptions } from './options.ts';

/** Time limit for the disk status of another member, in milliseconds. */
const STATUS_TIMEOUT_MS = 1_000;

export interface Writes {
  /** The readable names in the credentials of callers, by principal. The next command of a caller stores a new name. */
  readonly callerNames: Map<string, string>;
  readonly leaderClient: LeaderClient;
  readonly leaderHold: LeaderHold;
  readonly levelWait: LevelWait;
  readonly usage: DiskUsage;
  readonly writer: JournalWriter;
}

export function createWrites(options: PartsOptions, metrics: ServerMetrics): Writes {
  const { config, group, machine, clock, security, log, tracing } = options;
  const { node } = group;
  const readdressed = readdress(config);
  const leaderClient = new LeaderClient({
    nodeId: config.node.id,
    maxMessageSize: config.limits.maxMessageSize,
    clientAddress: (member) => clientAddress(readdressed(member)),
    channel: (memberId) => security.memberChannel(memberId),
    shortage: () => group.shortage(),
  });
  const leaderHold = new LeaderHold({
    node,
    leads: () => group.whoLeads() === undefined,
    isStopping: options.stopping,
  });
  security.onRenewal(() => {
    leaderClient.renew();
  });
  const usage = new DiskUsage(config.node.dataDir, () => group.logStore.shortage === 'diskFull');
  const memory = new MemoryGuard(options.alarms, config.node.id, oldObjectsBytes);
  const space = guardSpace(options, usage, leaderClient, memory);
  const callerNames = new Map<string, string>();
  const newName = (command: JournalCommand): { readonly author_name?: string } => {
    const principal = authorOf(command)?.principal ?? '';
    const name = callerNames.get(principal);
    return name === undefined || name === machine.state.audit.names.get(principal)
      ? {}
      : { author_name: name };
  };
  const writer = new JournalWriter(
    {
      propose: (data) => {
        const outcome = space.hasRoomFor(data.length)
          ? node.propose(data)
          : space.admit(data.length).then(() => node.propose(data));
        outcome.catch((error: unknown) => {
          metrics.proposalFailed(error);
        });
        return outcome;
      },
    },
    (envelope) => {
      const writable = group.level.writable(envelope, group.whoLeads());
      const { command, rules = 0 } = writable;
      // An older leader would record a repeated request differently, and refuse it.
      if (rules < RULES_FOR_LONG_HISTORIES) return encodeCommand({ ...writable, rules });
      return encodeCommand({ ...writable, command: withoutPasswords(command), ...newName(command) });
    },
    () => clock.timestamp(),
    { log, tracing },
    (envelope, encoded) => precheck(machine, envelope, encoded, group.whoLeads() === undefined),
  );
  writer.checkInOrder = (command) =>
    group.whoLeads() === undefined ? checkContents(() => machine.state, command) : undefined;
  guardMemory(options, memory, writer);
  return { callerNames, leaderClient, leaderHold, levelWait: waitForLevels(options, writer), usage, writer };
}

function guardMemory(
  { group, machine, stopping }: PartsOptions,
  memory: MemoryGuard,
  writer: JournalWriter,
): void {
  const end = watchMemory((use) => (stopping() ? queueMicrotask(() => end()) : memory.measured(use)));
  const voters = (): readonly number[] => group.node.status().confState.voters;
  writer.guard = (envelope, propose) => {
    const addedBytes = addedBy(envelope.command, group.level.levels.current);
    const refusal = memory.refusal(addedBytes, voters);
    // A repeated request gets its first result.
    if (refusal !== undefined && group.whoLeads() === undefined && !machine.state.knowsRequest(envelope))
      return Promise.reject(refusal);
    return memory.reserve(addedBytes, propose());
  };
}

function waitForLevels({ group, log }: PartsOptions, writer: JournalWriter): LevelWait {
  const { level, node } = group;
  const wait = new LevelWait({ current: () => level.levels.current, members: () => level.members(), log });
  const noteLeader = ({ leaderId }: { readonly leaderId: number }): void => {
    if (leaderId !== 0) wait.foundLeader();
  };
  node.on('leaderChange', noteLeader);
  noteLeader(node.status());
  // At the first level, a follower leaves the decision to the leader.
  writer.awaitLevel = (command) =>
    level.levels.current === FIRST_LEVEL && group.whoLeads() !== undefined ? undefined : wait.before(command);
  return wait;
}

function guardSpace(
  { group, alarms, log }: PartsOptions,
  usage: DiskUsage,
  leaderClient: LeaderClient,
  memory: MemoryGuard,
): SpaceGuard {
  const { getStatus } = journal.ClusterServiceDefinition;
  const space = new SpaceGuard({
    facts: () => group.facts(),
    disk: async () => {
      const disk = await usage.facts();
      return disk && { ...disk, lacksDescriptors: group.logStore.shortage === 'tooManyFiles' };
    },
    ask: async (member) => {
      const answer = await leaderClient.ask(member, getStatus, {}, STATUS_TIMEOUT_MS).catch(() => undefined);
      memory.heard(member.id, answer?.alarms ?? []);
      const lacksDescriptors = answer?.alarms.some(({ code }) => code === 'tooManyFiles') === true;
      return answer?.disk && { ...answer.disk, lacksDescriptors };
    },
    transferLeadership: (to) => group.transferLeadership(to),
    abandon: (ageMs, why) => {
      group.node.abandonProposals(ageMs, why);
    },
    alarms,
    log,
  });
  group.node.on('roleChange', ({ role }) => {
    if (role === 'leader') space.begin();
    else space.end();
  });
  if (group.node.status().role === 'leader') space.begin();
  return space;
}
