import { describeError, RaftError } from '../../runtime/errors.ts';
import type { StateMachine } from '../../runtime/interfaces.ts';
import { findUnknownOption } from '../../runtime/unknown-option.ts';
import { SimulatedGroup } from './group.ts';
import type { SimulationOptions } from './options.ts';

/**
 * Runs a state machine in a group with crashes, partitions, snapshots and membership changes. Compares the results and
 * the state of each member with a reference: a machine that applies each command once, and never restarts. Rejects with
 * the seed and the first command after which they differ. Resolves with how often each event happened.
 *
 * During `apply`, the clocks, `Math.random`, the time zone, `process.env` and `process.pid` differ between members, and depend
 * only on the seed. The version begins at 0, and rises to the `machineVersion`.
 */
export async function simulateStateMachine<Machine extends StateMachine<unknown>>(
  options: SimulationOptions<Machine>,
): Promise<Readonly<Record<string, number>>> {
  const { seed: first = 1, seeds = options.seed === undefined ? 10 : 1, steps = 100 } = options;
  const refuse = (problem: string): never => {
    throw new RaftError('invalidArgument', `simulateStateMachine: ${problem}`);
  };
  const unknown = findUnknownOption(options, ['create', 'command', 'invariants', 'seed', 'seeds', 'steps']);
  if (unknown !== undefined) refuse(unknown);
  const { create, command, invariants = {} } = options;
  if (typeof invariants !== 'object') refuse('invariants must be an object with a function per name');
  for (const [name, value] of Object.entries({ ...invariants, create, command }))
    if (typeof value !== 'function') refuse(`${name} must be a function`);
  if (!Number.isSafeInteger(first)) refuse('seed must be an integer');
  for (const [name, value] of Object.entries({ seeds, steps }))
    if (!Number.isSafeInteger(value) || value < 1) refuse(`${name} must be an integer from 1`);

  const counts: Record<string, number> = {};
  for (let seed = first; seed < first + seeds; seed += 1) {
    const run = (batchSize: number): Promise<void> =>
      new SimulatedGroup(options, seed, batchSize, counts).run(steps);
    try {
      await run(Infinity).catch(async (error: unknown) => {
        // The same run without batches finds the exact command, unless the fault needs a batch.
        await run(1);
        throw error;
      });
    } catch (cause) {
      throw new Error(`${describeError(cause)}\nRepeat this run with the option seed: ${seed}`, { cause });
    }
  }
  return counts;
}
