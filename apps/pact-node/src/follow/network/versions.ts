/** Takes a change out of a list of rules, and keeps what other programs have done since. */
import { writeFileSync } from 'node:fs';
import type { Host } from '../../system/host.ts';
import { failureOf } from '../../system/programs.ts';

/** Before the change, when the node has lost its contact, and after its way back. */
export type Versions<Value> = readonly [before: Value, cutOff: Value, present: Value];

export const eachVersion = <From, To>(
  [before, cutOff, present]: Versions<From>,
  read: (version: From) => To,
): Versions<To> => [read(before), read(cutOff), read(present)];

/** A line that is there twice counts twice. */
export function minus(lines: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const line of others) counts.set(line, (counts.get(line) ?? 0) + 1);
  return lines.filter((line) => (counts.set(line, (counts.get(line) ?? 0) - 1).get(line) ?? 0) < 0);
}

export const isSame = (a: readonly string[], b: readonly string[]): boolean => a.join('\n') === b.join('\n');

/** Returns the lines that the node should have. A lost line returns behind its former predecessor. */
export function withoutChange([before, cutOff, present]: Versions<readonly string[]>): readonly string[] {
  if (isSame(before, cutOff)) return present;
  if (isSame(cutOff, present)) return before;
  const lines = [...minus(present, minus(minus(cutOff, before), minus(cutOff, present)))];
  const lost = new Set(minus(before, lines));
  let at = 0;
  for (const line of before)
    if (lost.has(line)) lines.splice(at++, 0, line);
    else at = lines.indexOf(line, at) + 1 || at;
  return lines;
}

/** Returns undefined if the program is missing or fails. */
export async function outputOf(
  { programs }: Host,
  program: string,
  ...args: readonly string[]
): Promise<string | undefined> {
  const result = programs.has(program) ? await programs.run(program, args) : undefined;
  return result?.status === 0 ? result.stdout : undefined;
}

/** Returns its failure, or nothing. A `script` is passed as the path of a file. */
export async function attempt(
  { programs, run }: Host,
  [program = '', ...args]: readonly string[],
  script?: string,
): Promise<readonly string[]> {
  const path = `${run}/network.rules`;
  if (script !== undefined) writeFileSync(path, script);
  const result = await programs.run(program, script === undefined ? args : [...args, path]);
  return result.status === 0 ? [] : [`${program}: ${failureOf(result)}`];
}
