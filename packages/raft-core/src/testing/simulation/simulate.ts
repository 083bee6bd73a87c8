import { describeError, RaftError } from '../../runtime/errors.ts';
import type { AsyncStateMachine } from '../../runtime/interfaces.ts';
import { findUnknownOption } from '../../runtime/unknown-option.ts';
import { SimulatedGroup } from './group.ts';
import type { SimulationOptions } from './options.ts';
import { scriptOf } from './script.ts';
import type { ScriptAction } from './script.ts';

/** Shortening may take as many simulated steps as this many whole runs. */
const SHORTENING_RUNS = 10;
const SHOWN_ACTIONS = 40;

/**
 * Runs a state machine in a group with crashes, partitions, slow calls, snapshots and membership changes. Compares the results and
 * the state of each member with a reference: a machine that applies each command once, and never restarts. Rejects with
 * the seed, the first command after which they differ, and a shortened run. Resolves with how often each event happened.
 *
 * During `apply`, the clocks, `Math.random`, the time zone, `process.env` and `process.pid` differ between members, and depend
 * only on the seed. The version begins at 0, and rises to the `machineVersion`. To test `migrate`, pass `previous`.
 */
export async function simulateStateMachine<Machine extends AsyncStateMachine<unknown>>(
  options: SimulationOptions<Machine>,
): Promise<Readonly<Record<string, number>>> {
  const { seed: first = 1, seeds = options.seed === undefined ? 10 : 1, steps = 100 } = options;
  const refuse = (problem: string): never => {
    throw new RaftError('invalidArgument', `simulateStateMachine: ${problem}`);
  };
  const unknown = findUnknownOption(options, [
    'create',
    'previous',
    'command',
    'invariants',
    'seed',
    'seeds',
    'steps',
  ]);
  if (unknown !== undefined) refuse(unknown);
  const { create, previous = create, command, invariants = {} } = options;
  if (typeof invariants !== 'object') refuse('invariants must be an object with a function per name');
  for (const [name, value] of Object.entries({ ...invariants, create, previous, command }))
    if (typeof value !== 'function') refuse(`${name} must be a function`);
  if (!Number.isSafeInteger(first)) refuse('seed must be an integer');
  for (const [name, value] of Object.entries({ seeds, steps }))
    if (!Number.isSafeInteger(value) || value < 1) refuse(`${name} must be an integer from 1`);

  const counts: Record<string, number> = {};
  let unchangedRuns = 0;
  for (let seed = first; seed < first + seeds; seed += 1) {
    const script = scriptOf(seed, steps, options.previous !== undefined);
    const run: Run = async (actions, batchSize) => {
      const group = new SimulatedGroup(options, seed, batchSize, counts);
      return await group.run(actions).then(
        () => void (unchangedRuns += Number(group.isUnchanged)),
        (cause: unknown) => ({
          cause,
          batchSize,
          trace: group.trace,
          script: actions.slice(0, group.position),
        }),
      );
    };
    const found = await run(script, Infinity);
    if (found === undefined) continue;
    // The same run without batches finds the exact command, unless the fault needs a batch.
    const exact = (await run(script, 1)) ?? found;
    const limit = (counts['steps'] ?? 0) + SHORTENING_RUNS * Math.max(steps, 100);
    const { cause, trace } = await shortest(exact, run, () => (counts['steps'] ?? 0) < limit);
    const lines = trace.length > SHOWN_ACTIONS ? ['...', ...trace.slice(-SHOWN_ACTIONS)] : trace;
    const actions = lines.length === 0 ? '' : `\nThe shortest run that was found:\n  ${lines.join('\n  ')}`;
    throw new Error(`${describeError(cause)}${actions}\nRepeat this run with the option seed: ${seed}`, {
      cause,
    });
  }
  if (unchangedRuns === seeds)
    throw new Error(
      'no command has changed the state: apply must change its argument, because what it returns is only the result',
    );
  return counts;
}

interface Failure {
  readonly cause: unknown;
  readonly batchSize: number;
  readonly trace: readonly string[];
  /** The actions up to the failure. */
  readonly script: readonly ScriptAction[];
}

type Run = (script: readonly ScriptAction[], batchSize: number) => Promise<Failure | undefined>;

/** Leaves out ever smaller parts of the script while it still fails in the same way. */
async function shortest(first: Failure, run: Run, mayContinue: () => boolean): Promise<Failure> {
  const kindOf = ({ cause }: Failure): string =>
    describeError(cause).replaceAll(/ after command .*|\n.*|\d/gsu, '');
  let best = first;
  for (let size = first.script.length; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let to = best.script.length; to > 0 && mayContinue(); to = Math.min(to - size, best.script.length)) {
      const failure = await run(
        best.script.toSpliced(Math.max(0, to - size), Math.min(size, to)),
        best.batchSize,
      );
      if (failure !== undefined && kindOf(failure) === kindOf(first)) best = failure;
    }
  }
  return best;
}
