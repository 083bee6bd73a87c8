/** Names of the first release. */
import type * as state from '@pact-journal/journal-state';
import type { ApprovalSummary, MemberSummary } from './types.ts';

/** @deprecated Use `EmergencyStatus` of `@pact-journal/journal-state`. */
export type EmergencyStatus = Omit<state.EmergencyStatus, 'reason' | 'sequence' | 'ttl_seconds'> & {
  readonly reason: string;
  readonly sequence: number;
};

/** @deprecated Use `HistoryFilter` of `@pact-journal/journal-state`. */
export interface HistoryFilter {
  readonly scope: state.Scope | undefined;
  readonly limit: number | undefined;
}

/** @deprecated Use `MemberSummary`. */
export type MemberStatus = MemberSummary;

/** @deprecated Use `ApprovalSummary`. */
export type PendingApproval = ApprovalSummary;
