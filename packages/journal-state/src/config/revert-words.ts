/**
 * People read "revert" where released texts say "undo". These texts cannot change at their source: `apply` stores its messages and
 * refusals, so a replay must produce the same bytes, and members of all releases parse the reports of nodes.
 */

/** Each pattern includes enough context to leave an author's own message alone. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  // The messages of entries.
  [/^(rollout-\d+) undone: /gu, '$1 reverted: '],
  [/^(rollout-\d+): undone after a drain$/gu, '$1: reverted after a drain'],
  [/^(rollout-\d+): the review of its undo has ended/gu, '$1: the review of its revert has ended'],
  [/^undoes (\d+)(?=$| \[)/gu, 'reverts $1'],
  // Refusals.
  [/\bchange\.undoes: (?=entry \d+ (?:belongs to|is not a commit) )/gu, ''],
  [/\bundo(?=(?: it)? with "pact-journal rollout abort )/gu, 'revert'],
  [/(was committed as entry \d+): undo that one/gu, '$1: revert that one'],
  [/(which entry \d+) has undone already/gu, '$1 has already reverted'],
  [/change: no longer undoes entry /gu, 'change: no longer reverts entry '],
  [/(rollout-\d+) is not undone$/gu, '$1 is not reverted'],
  // The reports of nodes.
  [/ before the undone change, and now /gu, ' before the reverted change, and now '],
  [/, so an undo could not restore it/gu, ', so a revert could not restore it'],
];

/** Returns a text of the journal or a node as people should read it, such as `rollout-5 reverted: wave 1 failed`. */
export function inRevertWords(text: string): string {
  if (!text.includes('undo')) return text;
  return REWORDINGS.reduce((result, [stored, shown]) => result.replaceAll(stored, shown), text);
}
