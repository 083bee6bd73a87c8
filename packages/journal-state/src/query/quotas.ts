/** Finds quotas that are nearly used up, for operators. */
import { countedIn, countsPresent, countedVClusters, type Counted } from '../apply/counted.ts';
import {
  FILE_CONTENTS_SIZE_BYTES_MAX,
  GROUPS_MAX,
  NODES_MAX,
  PENDING_APPROVALS_MAX,
  QUOTA_ALARM_SHARE,
  SCOPE_ITEMS_MAX,
  SCOPE_KEYS_MAX,
  USED_CONTENTS_SIZE_BYTES_MAX,
  VCLUSTERS_MAX,
} from '../limits.ts';
import { formatScope } from '../parse/scope.ts';
import { historyQuotaOf } from '../tables/history-usage.ts';
import { fileUses } from '../apply/content-use.ts';
import type { Tables } from '../tables/tables.ts';
import type { Timestamp } from '../types.ts';

/** How much of a quota is used. */
export interface QuotaUse {
  /** The owner of the quota: a scope, an author, or the journal. */
  readonly of: string;
  /** What the quota counts. */
  readonly what: string;
  /** How much of the limit is in use. */
  readonly used: number;
  /** The most that the quota allows. */
  readonly limit: number;
}

/** It is fast, unless a quota may be nearly used up. */
export function crowdedQuotas(tables: Tables, now: Timestamp): readonly QuotaUse[] {
  const { approvals, crowded, groups, history } = tables;
  const counted = countedIn(tables);
  const scopes = [...crowded].flatMap((layer) => {
    const of = formatScope(layer.scope);
    return [
      { of, what: 'declared items', used: layer.itemCount, limit: SCOPE_ITEMS_MAX },
      {
        of,
        what: `keys${counted.included}`,
        used: layer.allCells().filter(counted.hasKey).length,
        limit: SCOPE_KEYS_MAX,
      },
    ];
  });
  const requesters = Array.from(approvals.requesters(QUOTA_ALARM_SHARE * PENDING_APPROVALS_MAX), (each) => ({
    of: each.principal,
    what: 'changes that wait for approval',
    used: each.count,
    limit: PENDING_APPROVALS_MAX,
  }));
  const authors = history.crowded(now).map((principal) => ({
    of: principal,
    what: 'bytes of history this month',
    used: history.of(principal, now),
    limit: historyQuotaOf(principal),
  }));
  const names = [
    { of: 'the journal', what: 'nodes', used: counted.nodes(tables), limit: NODES_MAX },
    { of: 'the journal', what: 'groups', used: groups.size, limit: GROUPS_MAX },
    {
      of: 'the journal',
      what: 'virtual clusters',
      used: vclusterCount(tables, counted),
      limit: VCLUSTERS_MAX,
    },
    { of: 'the journal', ...contentQuota(tables) },
  ];
  return [...scopes, ...requesters, ...authors, ...names].filter(
    ({ used, limit }) => used >= QUOTA_ALARM_SHARE * limit,
  );
}

/**
 * Returns the exact number only if it is small. Otherwise it returns a sum that counts some virtual clusters twice,
 * because that is fast.
 */
function vclusterCount(tables: Tables, counted: Counted): number {
  const most = tables.scopes.vclusterCount + tables.nodes.vclusterCount;
  return most < QUOTA_ALARM_SHARE * VCLUSTERS_MAX ? most : countedVClusters(tables, counted).length;
}

function contentQuota(tables: Tables): Omit<QuotaUse, 'of'> {
  if (!countsPresent(tables))
    return {
      what: 'bytes of file contents',
      used: tables.contents.sizeBytes,
      limit: FILE_CONTENTS_SIZE_BYTES_MAX,
    };
  const limit = USED_CONTENTS_SIZE_BYTES_MAX;
  const used = tables.contentUsage.sizeBytes(tables.contents, fileUses(tables), QUOTA_ALARM_SHARE * limit);
  return { what: 'bytes of file contents in use', used, limit };
}
