/** The journal itself: the methods that commit, read and fetch files, and the duties of the leader. */
import { journal, policy } from '@pact-journal/journal-proto';
import { overlayService } from './boots/overlay-service.ts';
import { rebuildJob } from './boots/overlays.ts';
import { ClockKeeper } from './cluster/clock-keeper.ts';
import type { NodeContacts } from './effect/notes.ts';
import { AppendService } from './entries/append-service.ts';
import { changeService } from './entries/change-service.ts';
import { configService } from './entries/config-service.ts';
import type { JournalFeature } from './member/feature.ts';
import type { JournalMember } from './member/member.ts';
import { fileService } from './queries/file-service.ts';
import { queryService } from './queries/query-service.ts';
import { byPath } from './rpc/rpc.ts';
import { auditService } from './services/audit-service.ts';
import { identityService } from './services/identity-service.ts';
import { nodeService, type ReportCheck } from './services/node-service.ts';
import { policyService } from './services/policy-service.ts';
import { Expirer } from './writes/expirer.ts';
import type { Forecaster } from './submit/forecast.ts';
import { Planner } from './submit/planner.ts';

/** `contacts`: the programs that the nodes run, for the notes of a plan. Without `forecast`, the member starts no rollouts. */
export function journalFeature(
  member: JournalMember,
  contacts: () => Promise<NodeContacts>,
  checkReports?: ReportCheck,
  forecast?: Forecaster,
): Required<Omit<JournalFeature, 'stop'>> {
  const planner = new Planner(member, contacts, forecast);
  const appends = new AppendService(member);
  return {
    jobs: [member.raiser, new ClockKeeper(member), rebuildJob(member), new Expirer(member)],
    drain: () => appends.drain(),
    methods: {
      ...byPath(journal.JournalAppendServiceDefinition, appends),
      ...byPath(journal.ConfigServiceDefinition, configService(member)),
      ...byPath(journal.ChangeServiceDefinition, changeService(member, planner)),
      ...byPath(journal.NodeServiceDefinition, nodeService(member, checkReports)),
      ...byPath(policy.PolicyServiceDefinition, policyService(member, planner)),
      ...byPath(journal.AuditServiceDefinition, auditService(member)),
      ...byPath(journal.FileServiceDefinition, fileService(member)),
      ...byPath(journal.JournalQueryServiceDefinition, queryService(member)),
      ...byPath(journal.OverlayServiceDefinition, overlayService(member)),
      ...byPath(journal.IdentityServiceDefinition, identityService(member)),
    },
  };
}
