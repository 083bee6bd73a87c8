/** Merges an entry into the present state, when it is committed, requested or approved. See `intent/merge.ts`. */
import { encodeBase64 } from '../base64.ts';
import { canonicalJson } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { isPartial, Merge } from '../intent/merge.ts';
import { checkPolicyBase, differingFields, policyAt, withFields } from '../intent/policies.ts';
import type { EntryExtras } from '../log/entry-log.ts';
import { fieldsOfPolicy } from '../parse/intent.ts';
import { RULES_FOR_INTENTS } from '../parse/rules.ts';
import { checkOverlap } from '../rollouts/guards.ts';
import type { Tables } from '../tables/tables.ts';
import type { EntrySeq, NewConfigEntry, VClusterPolicy } from '../types.ts';
import { withEmergencyTtl } from './emergency-ttl.ts';
import { addContent } from './content.ts';
import { rearranges } from '../policy/reach.ts';

export interface Merged {
  readonly entry: NewConfigEntry;
  readonly extras: EntryExtras;
  /** The contents that the merge has produced, by their hashes. */
  readonly contents?: ReadonlyMap<string, Uint8Array>;
}

const isOfSite = ({ policy_ref }: NewConfigEntry): boolean => policy_ref?.startsWith('site:') === true;

/** `asked`: the request, if it is being approved. Changes nothing. @throws JournalStateError for a conflict */
export function merged(
  tables: Tables,
  entry: NewConfigEntry,
  extras: EntryExtras = {},
  asked?: EntrySeq,
): Merged {
  if (tables.rules < RULES_FOR_INTENTS) return { entry, extras };
  const { intent, scope, state_delta } = entry;
  const { assignment, change, policy, proposal } = extras;
  if (policy !== undefined)
    return { entry, extras: { ...extras, policy: mergedPolicy(tables, policy, intent?.fields, asked) } };
  const base = asked ?? intent?.base;
  if ((base ?? intent?.fields) === undefined && !canCarryFields(tables, entry)) return { entry, extras };
  const merge = new Merge(tables, {
    ...intent,
    ...(base !== undefined && { base }),
    // An emergency gives each commit a TTL, which must not hold up the next repair.
    ttlSeconds: withEmergencyTtl(tables, entry).ttl_seconds === entry.ttl_seconds ? entry.ttl_seconds : 0,
    followsRequests: asked !== undefined && change === undefined && !isOfSite(entry),
  });
  const { contents } = merge;
  if (change !== undefined) return { entry, extras: { ...extras, change: merge.change(change) }, contents };
  const type = proposal?.entry_type ?? entry.entry_type;
  if (state_delta === null || assignment !== undefined || (type !== 'Commit' && type !== 'BootConfig'))
    return { entry, extras };
  return { entry: { ...entry, state_delta: merge.delta(scope, state_delta) }, extras, contents };
}

/**
 * Returns true if completing a `Modify` could copy fields that a TTL or a rollout is about to change.
 * A plain append has no intent, and keeps that copy.
 */
const canCarryFields = (
  { expirations, rollouts }: Tables,
  { intent, state_delta }: NewConfigEntry,
): boolean =>
  intent !== undefined &&
  (rollouts.active.size > 0 || expirations.nextDueMs !== undefined) &&
  (['files', 'mounts'] as const).some((kind) => state_delta?.[kind].some((item) => isPartial(kind, item)));

/** A whole policy names the fields in which it differed from the policy at its time. */
export function mergedPolicy(
  tables: Tables,
  given: VClusterPolicy,
  named: readonly string[] | undefined,
  asked?: EntrySeq,
): VClusterPolicy {
  const { vcluster_id } = given;
  const present = tables.policies.get(vcluster_id);
  const names =
    named ?? differingFields(asked === undefined ? present : policyAt(tables, vcluster_id, asked), given);
  const changed = { fields: fieldsOfPolicy(given, names), vcluster_id };
  if (asked !== undefined) checkPolicyBase(tables, changed, asked);
  checkOverlap(tables, { groups: [], moves: [], policies: [changed], values: [] });
  return (named ?? asked) === undefined ? given : withFields(present, changed.fields);
}

/** Appends a merged entry, and then stores its contents, so that a refusal changes nothing. */
export function withContents<Result>(
  tables: Tables,
  { contents, entry }: Merged,
  append: () => Result,
): Result {
  const result = append();
  for (const [hash, bytes] of contents ?? []) {
    const record = {
      author: entry.author.principal,
      data: encodeBase64(bytes),
      hash,
      timestamp: tables.clock,
    };
    addContent(tables, record);
  }
  return result;
}

/** Returns the request with which the author has already asked for this change of a site, if it can still be approved. */
export function sameRequest(
  tables: Tables,
  entry: NewConfigEntry,
  extras: EntryExtras,
): EntrySeq | undefined {
  if (tables.rules < RULES_FOR_INTENTS || !isOfSite(entry)) return undefined;
  const textOf = (each: NewConfigEntry & EntryExtras): string =>
    canonicalJson(
      [
        each.author,
        each.change,
        each.intent?.git_commit,
        each.message,
        each.policy_ref,
        each.rollout,
        each.scope,
        each.state_delta,
        each.ttl_seconds,
      ].map((part) => part ?? null),
    );
  const newest = [...tables.approvals.all()].findLast(
    ({ requester }) => requester.principal === entry.author.principal,
  );
  if (newest === undefined || newest.expires_at <= tables.clock) return undefined;
  // Moves and groups have further conditions at the approval, so any later entry can have outdated them.
  if (extras.change && rearranges(extras.change) && newest.sequence < tables.entries.length - 1)
    return undefined;
  const asked = tables.entries.get(newest.sequence);
  if (canonicalJson(asked.proposal?.options ?? null) !== canonicalJson(tables.deliveryOptions ?? null))
    return undefined;
  if (textOf(asked) !== textOf({ ...entry, ...extras })) return undefined;
  try {
    merged(tables, entry, extras, newest.sequence);
    return newest.sequence;
  } catch (error) {
    if (error instanceof JournalStateError) return undefined;
    throw error;
  }
}
