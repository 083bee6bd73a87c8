/**
 * A gate is a PAM rule that can admit or refuse a user, but whose module a probe must not run, such as pam_slurm_adopt or pam_sss.
 * The probe cannot know its decision, so it tries the stack with the gate closed and open.
 *
 * Invariant: access that did not need a gate before a change must not need it afterward. Otherwise an open `sufficient` gate would
 * hide every mistake in the rules after it.
 */
import { lost, type Loss } from './sign.ts';

export interface GateFacts {
  /** The user got in although these gates were closed. */
  readonly closed: readonly string[];
  readonly needed: readonly string[];
}

/** Slurm's modules admit only users who have a job on the node. */
export const needsJob = (gate: string): boolean => /\bpam_slurm(?:_adopt)?\.so/u.test(gate);

/** Returns only the module, because its arguments can contain a secret. */
const modulesOf = (gates: readonly string[]): string =>
  [...new Set(gates.map((gate) => gate.split(' ')[1]))].join(' or ');

/** Closes as many gates as possible. Returns undefined if the probe fails even with all of them open. */
export async function findGates(
  gates: readonly string[],
  works: (closed: readonly string[]) => Promise<boolean>,
): Promise<GateFacts | undefined> {
  if (await works(gates)) return { closed: gates, needed: [] };
  if (gates.length === 0 || !(await works([]))) return undefined;
  const closed: string[] = [];
  for (const gate of gates)
    if (closed.length + 1 < gates.length && (await works([...closed, gate]))) closed.push(gate);
  return { closed, needed: gates.filter((gate) => !closed.includes(gate)) };
}

/** Repeats a probe after a change. The result is unknown if it depends on a new gate. Facts of an earlier release have no gates. */
export async function checkWithGates(
  gates: readonly string[],
  before: GateFacts | undefined,
  isAdministrator: boolean,
  probe: (closed: readonly string[]) => Promise<Loss | undefined>,
): Promise<Loss | undefined> {
  if (before === undefined) return probe([]);
  const closed = gates.filter((gate) => !before.needed.includes(gate));
  const loss = await probe(closed);
  if (loss?.state !== 'lost' || closed.length === 0) return loss;
  const mustNotNeedJob = isAdministrator && !before.needed.some(needsJob);
  const known = closed.filter((gate) => before.closed.includes(gate) || (mustNotNeedJob && needsJob(gate)));
  const added = closed.filter((gate) => !known.includes(gate));
  if (added.length > 0 && (await probe(known)) === undefined)
    return {
      state: 'unchecked',
      cause: `access now depends on ${modulesOf(added)}, which a probe must not run`,
    };
  if (known.length === 0) return loss;
  return (await probe([])) ?? lost(`only ${modulesOf(known)} could still admit the user: ${loss.cause}`);
}
