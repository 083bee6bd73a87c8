/** Converts the messages of pact/journal_admin.proto. All functions throw a `WireError` for a malformed value. */
import type {
  ApprovalOutcome,
  ConfigEntry,
  Decision,
  EmergencyStatus,
  EntrySeq,
  Proposal,
} from '@pact-journal/journal-state';
import type * as admin from '../gen/pact/journal_admin.ts';
import { deltaKindFromWire } from '../map/delta.ts';
import { entryFromWire, entryToWire } from '../map/entry.ts';
import { entryTypeFromWire, entryTypeToWire } from '../map/enums.ts';
import { malformed, nonEmpty, present, required } from '../map/errors.ts';
import type { BlamedItem } from '../map/json.ts';
import { policyFromWire, policyToWire } from '../map/policy.ts';
import { identityFromWire, identityToWire, scopeFromWire, scopeToWire } from '../map/scope.ts';
import { timestampFromWire, timestampToWire } from '../map/time.ts';

const OUTCOMES: readonly ApprovalOutcome[] = ['approved', 'rejected', 'expired'];

export function entryToMessage(entry: ConfigEntry): admin.JournalEntry {
  const { hash, message, expires, policy, proposal, decision } = entry;
  return {
    entry: { ...entryToWire(entry), policyRef: entry.policy_ref ?? '' },
    hash,
    message,
    expires,
    policy: policy && policyToWire(policy),
    proposal: proposal && {
      entryType: entryTypeToWire(proposal.entry_type),
      expiresAt: timestampToWire(proposal.expires_at, 'entry.proposal.expires_at'),
    },
    decision: decision && {
      ...decision,
      by: identityToWire(decision.by),
      reason: decision.reason ?? undefined,
    },
  };
}

export function entryFromMessage(wire: admin.JournalEntry | undefined, at = 'entry'): ConfigEntry {
  const { entry, hash, message, expires, policy, proposal, decision } = required(wire, at);
  return {
    ...entryFromWire(entry, `${at}.entry`),
    hash,
    ...present('message', message),
    ...present('expires', expires as EntrySeq | undefined),
    ...present('policy', policy && policyFromWire(policy, `${at}.policy`)),
    ...present('proposal', proposal && proposalFromMessage(proposal, `${at}.proposal`)),
    ...present('decision', decision && decisionFromMessage(decision, `${at}.decision`)),
  };
}

function proposalFromMessage(wire: admin.ApprovalProposal, at: string): Proposal {
  return {
    entry_type: entryTypeFromWire(wire.entryType, `${at}.entry_type`),
    expires_at: timestampFromWire(wire.expiresAt, `${at}.expires_at`),
  };
}

function decisionFromMessage(wire: admin.ApprovalDecision, at: string): Decision {
  const outcome = OUTCOMES.find((known) => known === wire.outcome);
  if (outcome === undefined) throw malformed(`${at}.outcome`, 'approved, rejected or expired', wire.outcome);
  const by = identityFromWire(wire.by, `${at}.by`);
  return { by, outcome, pending: wire.pending as EntrySeq, reason: wire.reason ?? null };
}

export function itemToMessage(item: BlamedItem): admin.EffectiveItem {
  const { kind, key, spec } = item;
  const mount = spec !== undefined && 'source' in spec ? spec : undefined;
  return {
    kind,
    key,
    value: item.value ?? undefined,
    mount: mount && {
      fsType: mount.fs_type,
      source: mount.source,
      options: mount.options,
      readOnly: mount.read_only,
    },
    file: spec === undefined || 'source' in spec ? undefined : { mode: spec.mode, owner: spec.owner },
    setBy: item.set_by,
    setAt: timestampToWire(item.set_at, 'set_at'),
    setAuthor: identityToWire(item.set_author),
  };
}

export function itemFromMessage(wire: admin.EffectiveItem, at = 'item'): BlamedItem {
  const { mount, file } = wire;
  const spec = mount
    ? { fs_type: mount.fsType, source: mount.source, options: mount.options, read_only: mount.readOnly }
    : file && { ...present('mode', file.mode), ...present('owner', file.owner) };
  return {
    kind: deltaKindFromWire(wire.kind, `${at}.kind`),
    key: nonEmpty(wire.key, `${at}.key`),
    value: wire.value ?? null,
    ...present('spec', spec),
    set_by: wire.setBy as EntrySeq,
    set_at: timestampFromWire(wire.setAt, `${at}.set_at`),
    set_author: identityFromWire(wire.setAuthor, `${at}.set_author`),
  };
}

export function emergencyToMessage(emergency: EmergencyStatus): admin.Emergency {
  return {
    sequence: emergency.sequence,
    scope: scopeToWire(emergency.scope),
    author: identityToWire(emergency.author),
    reason: emergency.reason ?? '',
    startedAt: timestampToWire(emergency.started_at, 'started_at'),
    windowEndsAt: timestampToWire(emergency.window_ends_at, 'window_ends_at'),
    stale: emergency.stale,
  };
}

export function emergencyFromMessage(wire: admin.Emergency): EmergencyStatus {
  return {
    sequence: wire.sequence as EntrySeq,
    scope: scopeFromWire(wire.scope),
    author: identityFromWire(wire.author),
    reason: wire.reason,
    started_at: timestampFromWire(wire.startedAt, 'started_at'),
    window_ends_at: timestampFromWire(wire.windowEndsAt, 'window_ends_at'),
    stale: wire.stale,
    ttl_seconds: null,
  };
}
