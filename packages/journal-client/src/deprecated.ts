/** Names of the first release. */
import type * as state from '@pact-journal/journal-state';
import type { ApprovalSummary, MemberSummary } from './types.ts';

/** @deprecated Use `EmergencyStatus` of `@pact-journal/journal-state`. */
export type EmergencyStatus = Omit<state.EmergencyStatus, 'sequence'> & { readonly sequence: number };

/** @deprecated Use `HistoryFilter` of `@pact-journal/journal-state`. */
export type HistoryFilter = state.HistoryFilter;

/** @deprecated Use `MemberSummary`. */
export type MemberStatus = MemberSummary;

/** @deprecated Use `ApprovalSummary`. */
export type PendingApproval = ApprovalSummary;
