/** Formats members for tables. */
import type { MemberSummary } from '@pact-journal/journal-client';
import { formatCount, formatSpan } from './tables.ts';

export const MEMBER_COLUMNS = ['ID', 'ROLE', 'STATE', 'LAG', 'VERSION', 'GRPC', 'RAFT'] as const;

export function memberRow(member: MemberSummary): readonly string[] {
  return [
    String(member.id),
    member.role,
    memberState(member),
    memberLag(member),
    member.version === '' ? '-' : member.version,
    member.grpc,
    member.raft,
  ];
}

/** Returns `-` if only the leader has the answer. */
export function memberState({ active, promoting }: MemberSummary): string {
  const state = active === null ? '-' : active ? 'up' : 'silent';
  return promoting ? `${state}, to be promoted` : state;
}

/** Returns the number of missing entries and the delay, or `-` if only the leader has the answer. */
export function memberLag({ lag_entries: entries, lag_ms: ms }: MemberSummary): string {
  if (entries === null) return '-';
  return entries === 0 || ms === null ? formatCount(entries) : `${formatCount(entries)} (${formatSpan(ms)})`;
}
