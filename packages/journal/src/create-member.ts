/** Builds the parts that all features share: the path of a call, and the path of a command to the Raft log. */
import { Access } from '@pact-journal/journal-auth/internal/access';
import { authorOf, type CommandEnvelope } from '@pact-journal/journal-state';
import { WorkerCompressor } from '@pact-journal/overlay-builder';
import { createOverlays } from './boots/overlays.ts';
import { commitChecks } from './commit-checks.ts';
import { LevelRaiser } from './levels/level-raiser.ts';
import { LevelWait } from './levels/level-wait.ts';
import { requireLevel } from './levels/require-level.ts';
import { encodeOwn } from './machine/own-commands.ts';
import type { MemberHost, MemberParts } from './member/member.ts';
import { LagGuard } from './rpc/lag-guard.ts';
import { LeaderClient } from './rpc/leader-client.ts';
import { LeaderHold } from './rpc/leader-hold.ts';
import { watchDuplicate } from './member/duplicate.ts';
import { ReadGate } from './rpc/read-gate.ts';
import { RpcHost } from './rpc/rpc.ts';
import { withoutPasswords } from './writes/mask.ts';
import { SecrecyGuard } from './writes/secrecy-guard.ts';
import { JournalWriter } from './writes/writer.ts';

/** The readable names in the credentials of callers, by principal. The next command of a caller stores a new name. */
type CallerNames = Map<string, string>;
type Basics = Pick<
  MemberParts,
  'catchUp' | 'facts' | 'featureLevel' | 'journal' | 'leads' | 'now' | 'whoLeads'
>;

export function createMember<Supplied extends MemberHost>(host: Supplied): Supplied & MemberParts {
  const { clock, group, machine, log } = host;
  const { level, node } = group;
  const base: Supplied & Basics = {
    ...host,
    journal: () => machine.state,
    now: () => clock.timestamp(),
    facts: () => group.facts(),
    leads: () => group.whoLeads() === undefined,
    whoLeads: () => group.whoLeads(),
    catchUp: () => node.linearizableRead(),
    featureLevel: () => level.levels.current,
  };
  const levelWait = new LevelWait({ current: base.featureLevel, members: () => level.members(), log });
  const noteLeader = ({ leaderId }: { readonly leaderId: number }): void => {
    if (leaderId !== 0) levelWait.foundLeader();
  };
  node.on('leaderChange', noteLeader);
  noteLeader(node.status());
  const names: CallerNames = new Map();
  const compressor = new WorkerCompressor();
  const secrecy = new SecrecyGuard({
    ...base,
    writer: { submit: (...command) => writer.submit(...command) },
  });
  const checks = commitChecks({ ...base, levelWait, secrecy }, compressor);
  // A copy of the bytes would lose the parsed command that they carry.
  const proposer = { propose: (data: Uint8Array) => node.propose(data, { isImmutable: true }) };
  const writer: JournalWriter = new JournalWriter(proposer, encoderOf(host, names), base.now, host, checks);
  const raiser = new LevelRaiser({
    levels: level.levels,
    members: () => level.members(),
    applied: () => machine.state.level.applied,
    writer,
    log,
  });
  // A change is planned and checked against the state before it is proposed, so old data must get today's rules first.
  const raiseOldData = (): Promise<void> | undefined =>
    machine.state.level.isOutdated && machine.state.entryCount > 0 ? raiser.raise() : undefined;
  const calls = createCalls(base, names, new LagGuard(node, raiseOldData));
  return {
    ...base,
    ...calls,
    raiser,
    secrecy,
    writer,
    overlays: createOverlays({ ...base, writer }, compressor),
    requireLeader: async () => {
      if (base.leads()) await base.catchUp();
      const elsewhere = group.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
    },
    checkLevel: async (command) => {
      await levelWait.before(command);
      requireLevel(command, base.featureLevel(), () => level.members());
    },
    close: () => {
      calls.leaderClient.close();
      return compressor.close();
    },
  };
}

function encoderOf(
  { group, machine }: MemberHost,
  names: CallerNames,
): (envelope: CommandEnvelope) => Uint8Array {
  return (envelope) => {
    const { command } = envelope;
    const rules = group.level.levels.current;
    requireLevel(command, rules, () => group.level.members());
    const principal = authorOf(command)?.principal ?? '';
    const name = names.get(principal);
    const isNew = name !== undefined && name !== machine.state.audit.names.get(principal);
    return encodeOwn({
      ...envelope,
      rules,
      command: withoutPasswords(command),
      ...(isNew && { author_name: name }),
    });
  };
}

function createCalls(
  base: MemberHost & Basics,
  names: CallerNames,
  lag: LagGuard,
): Pick<MemberParts, 'access' | 'lag' | 'leaderClient' | 'leaderHold' | 'rpc'> {
  const { group, journal, maxMessageBytes, security } = base;
  const { node } = group;
  const access = new Access({
    enforced: security.enforced,
    view: journal,
    isRevoked: (nodeId) => journal().registry.get(nodeId)?.state === 'Revoked',
    isRevokedUser: (principal) => journal().registry.isRevokedUser(principal),
    onRefusal: security.refused,
    onName: (principal, name) => names.set(principal, name),
  });
  const leaderClient = new LeaderClient({
    nodeId: node.id,
    maxMessageSize: maxMessageBytes,
    readdress: group.readdress,
    channel: (memberId) => security.memberChannel(memberId),
    shortage: () => group.shortage(),
  });
  const parts = { access, lag, leaderClient, leaderHold: new LeaderHold({ ...base, node }) };
  const duplicate = watchDuplicate(node);
  const readGate = new ReadGate({
    raft: () => node.status(),
    entryCount: () => journal().entryCount,
    lag,
    refusal: (call) => base.removal?.() ?? duplicate(call),
  });
  const rpc = new RpcHost({ ...base, ...parts, readGate, requestSizeBytesMax: maxMessageBytes });
  return { ...parts, rpc };
}
