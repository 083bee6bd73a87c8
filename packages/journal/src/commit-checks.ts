/** Everything that can refuse a command before it reaches the Raft log, in the order in which it runs. */
import type { OverlayCompressor } from '@pact-journal/overlay-builder';
import type { LevelWait } from './levels/level-wait.ts';
import type { JournalMember } from './member/member.ts';
import { checkAcknowledgement } from './writes/acknowledgements.ts';
import { checkSiteName } from './writes/site-names.ts';
import { checkContents } from './writes/content-check.ts';
import { checkEarlierJournal } from './writes/earlier-journal.ts';
import { checkMounts, checkNodes } from './writes/node-names.ts';
import { OverlayLimit } from './writes/overlay-limit.ts';
import { precheckOf } from './writes/precheck.ts';
import { checkWithdrawnTemplates } from './writes/withdrawn-templates.ts';
import type { CommitCheck } from './writes/writer.ts';
import { checkRequester, refuseNewApproval } from './writes/approvers.ts';

type Checked = Pick<
  JournalMember,
  | 'clock'
  | 'diskCheck'
  | 'journal'
  | 'leads'
  | 'machine'
  | 'memoryCheck'
  | 'secrecy'
  | 'security'
  | 'hasProvider'
> & { readonly levelWait: LevelWait };

/** A follower forwards the command, so it leaves the checks that need the newest state to the leader. */
export function commitChecks(member: Checked, compressor: OverlayCompressor): readonly CommitCheck[] {
  const { journal, leads, levelWait, machine, secrecy } = member;
  const overlayLimit = new OverlayLimit(journal, compressor);
  return [
    { ofCallers: (command) => (leads() ? checkEarlierJournal(command, journal) : undefined) },
    { ofCallers: (command) => checkNodes(command, (name) => journal().nodeState(name) !== undefined) },
    { ofCallers: checkMounts },
    member.security.enforced && !member.hasProvider
      ? { ofCallers: (command) => refuseNewApproval(command, journal) }
      : {},
    { ofCallers: (command) => (leads() ? checkRequester(command, journal) : undefined) },
    { ofCallers: (command) => (leads() ? checkWithdrawnTemplates(command, journal) : undefined) },
    { first: (command) => levelWait.before(command) },
    { first: (command) => (leads() ? checkSiteName(command, journal) : undefined) },
    { first: (command) => (leads() ? checkAcknowledgement(command, member) : undefined) },
    { first: (command) => (leads() ? overlayLimit.check(command) : undefined) },
    { inOrder: (command) => (leads() ? checkContents(journal, command) : undefined) },
    precheckOf(machine, leads),
    { last: (propose, envelope) => secrecy.check(propose, envelope) },
    member.memoryCheck ?? {},
    member.diskCheck ?? {},
  ];
}
