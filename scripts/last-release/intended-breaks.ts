/** What the next release breaks on purpose. An item fails its check if it breaks nothing, so a new `NEWEST_RELEASE` needs empty lists. */

/** Findings of `buf breaking`, as scripts/check-wire.ts prints them. A program that follows the docs must not notice any of them. */
export const WIRE_BREAKS: readonly string[] = [
  'Previously present file "pact/journal_admin.proto" was deleted.',
  'Previously present message "CommitChangeResponse" was deleted from file.',
  'Previously present RPC "CommitChange" on service "ChangeService" was deleted.',
  'Previously present field "2" with name "author" on message "PreviewChangeRequest" was deleted.',
  'Previously present field "1" with name "refusal" on message "PreviewChangeResponse" was deleted.',
  'Previously present field "2" with name "wants_approval" on message "PreviewChangeResponse" was deleted.',
  'Previously present field "10" with name "rollout_options" on message "DescribeEffectRequest" was deleted.',
  'Previously present field "11" with name "only_delivery" on message "DescribeEffectRequest" was deleted.',
  'Previously present field "9" with name "reboot" on message "DescribeEffectRequest" was deleted.',
  'Previously present field "2" with name "await_level" on message "GetStatusRequest" was deleted.',
  'Previously present message "PreviewRolloutRequest" was deleted from file.',
  'Previously present message "PreviewRolloutResponse" was deleted from file.',
  'Previously present message "StartRolloutRequest" was deleted from file.',
  'Previously present message "StartRolloutResponse" was deleted from file.',
  'Previously present RPC "PreviewRollout" on service "RolloutService" was deleted.',
  'Previously present RPC "StartRollout" on service "RolloutService" was deleted.',
];

/** The tests of the last release's docs, in tests/system/upgrade and tests/long/upgrade. */
export type DocsCheck =
  | 'help'
  | 'commands'
  | 'names'
  | 'sites'
  | 'examples'
  | 'clients'
  | 'sessions'
  | 'types'
  | 'groups';

export interface DocsBreak {
  readonly check: DocsCheck;
  /** What no longer works, as the failed test names it. */
  readonly what: string;
  /** Words of the upgrade note that tells users what to do. It must be in a section after the last release. */
  readonly step: string;
}

export const DOCS_BREAKS: readonly DocsBreak[] = [];

/** Returns a line for each finding that is not intended, and for each intended break without a finding. */
export function unintended(findings: ReadonlyMap<string, string>, intended: readonly string[]): string[] {
  const broken = [...findings].filter(([what]) => !intended.includes(what));
  const outdated = intended.filter((what) => !findings.has(what));
  return [
    ...broken.map(([what, details]) => `${what}\n  ${details}`),
    ...outdated.map(
      (what) => `${what}\n  breaks nothing: delete it from scripts/last-release/intended-breaks.ts`,
    ),
  ];
}
