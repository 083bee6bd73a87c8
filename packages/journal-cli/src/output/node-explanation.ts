/** Shows what is special about one compute node. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { journal as wire } from '@pact-journal/journal-proto';
import type { CliContext } from '../context.ts';
import { ifUnimplemented } from '../connection/endpoint-errors.ts';
import type { Output } from './output.ts';
import { formatTime } from './render.ts';
import { formatSpan, printTable } from './tables.ts';
import { inSiteWords, siteKey } from '@pact-journal/journal-state/internal/effect';

type Explanation = wire.ExplainNodeResponse;

/** Returns undefined for a journal of the library, which does not track its nodes. */
export const explain = (journal: JournalClient, node: string): Promise<Explanation | undefined> =>
  journal.fleet.explain(node).catch(ifUnimplemented(undefined));

/** Returns the fields that `--json` adds to a node. It has no times that change with each call. */
export function explanationJson({
  condition,
  reason,
  groups,
  emergencies,
  keys,
  since,
}: Explanation): object {
  return {
    condition,
    condition_reason: reason,
    waiting_since: since,
    groups,
    emergencies: emergencies.map(({ startedAt, ...rest }) => ({ ...rest, started_at: startedAt })),
    special_keys: keys.map(({ kind, key, origin, setBy, expiresAt }) => ({
      ...{ kind, key, origin },
      set_by: setBy,
      expires_at: expiresAt ?? null,
    })),
  };
}

export const sinceWords = (since: string | undefined): string =>
  since === undefined ? '' : `, since ${formatTime(since)}`;

export function explanationFields(
  out: Output,
  explanation: Explanation,
): readonly (readonly [string, string])[] {
  const { condition, reason, heardAgoMs: agoMs, emergencies, since } = explanation;
  return [
    ['condition', reason === '' ? condition : `${condition}: ${inSiteWords(reason)}${sinceWords(since)}`],
    ...(agoMs === undefined
      ? []
      : [['last contact', agoMs === 0 ? 'connected' : `${formatSpan(agoMs)} ago`] as const]),
    ...emergencies.map(
      (each) =>
        [
          'emergency',
          `since ${formatTime(each.startedAt)} by ${out.names.of(each.author)}: ${each.reason}`,
        ] as const,
    ),
  ];
}

/** Prints the keys that the node's own values do not explain: keys from its groups, and keys with a TTL. */
export function printSpecialKeys(out: Output, { keys }: Explanation): void {
  const shown = keys.filter(({ origin, expiresAt }) => origin !== 'node' || expiresAt !== undefined);
  if (shown.length === 0) return;
  out.line('');
  printTable(
    out,
    ['KIND', 'KEY', 'SCOPE', 'ENTRY', 'UNTIL'],
    shown
      .map((each) => ({ ...each, ...siteKey(each) }))
      .map(({ kind, key, origin, setBy, expiresAt }) => [
        ...[kind, key, origin, String(setBy)],
        expiresAt === undefined ? '-' : formatTime(expiresAt),
      ]),
  );
}

export function warnAboutSilentMembers({ out }: CliContext, members: readonly number[]): void {
  if (members.length > 0)
    out.warn(`no answer from member ${members.join(', ')}: nodes that use it can seem silent`);
}
