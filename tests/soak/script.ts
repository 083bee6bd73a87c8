/** A script has one step per line. Single quotes keep spaces in a word. */

export const wordsOf = (line: string): readonly string[] =>
  (line.match(/(?:[^\s']|'[^']*')+/gu) ?? []).map((word) => word.replaceAll("'", ''));

/** Returns what a line does, such as `node assign` or `crash`. */
export function kindOf(line: string): string {
  const [first = '', noun = '', verb = ''] = wordsOf(line).filter((word) => word !== 'planned');
  return first.includes('@') ? `${noun} ${/^[a-z][a-z-]+$/u.test(verb) ? verb : ''}`.trim() : first;
}

/** Returns the lines up to the same failure, or undefined if the script does not have it. */
type Attempt = (script: readonly string[]) => Promise<readonly string[] | undefined>;

/**
 * Removes members, whole kinds of steps and then single steps, while the failure stays. The first and the last line remain.
 * To find 2 or 4 lines among 40 or 300, fast-check's `subarray` plays 1.5 to 3.5 times as many steps.
 */
export async function shorten(
  failing: readonly string[],
  attempt: Attempt,
  hasTime: () => boolean,
): Promise<readonly string[]> {
  let script = failing;
  const accept = async (candidate: readonly string[]): Promise<boolean> => {
    const shorter = hasTime() && candidate.join() !== script.join() ? await attempt(candidate) : undefined;
    script = shorter ?? script;
    return shorter !== undefined;
  };
  const without = (isDropped: (line: string, at: number) => boolean): Promise<boolean> =>
    accept(script.filter((line, at) => at === 0 || at === script.length - 1 || !isDropped(line, at)));
  const dropKinds = async (kinds: readonly string[]): Promise<void> => {
    if ((await without((line) => kinds.includes(kindOf(line)))) || kinds.length < 2) return;
    await dropKinds(kinds.slice(kinds.length >> 1));
    await dropKinds(kinds.slice(0, kinds.length >> 1));
  };
  await accept(script.map((line) => line.replace(/^start 3/u, 'start 1').replace(' last-release', '')));
  // The steps that are no commands take the most time.
  await without((line) => !line.includes('@') && kindOf(line) !== 'write');
  await dropKinds([...new Set(script.slice(1, -1).map(kindOf))]);
  for (let size = script.length >> 1; size > 0; size >>= 1)
    for (let end = script.length - 1; end > 1; end -= size)
      await without((_, at) => at >= end - size && at < end);
  return script;
}
