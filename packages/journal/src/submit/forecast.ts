/** Describes the order in which a planned rollout would reach its nodes. */
import type { Change, ComputeNodeId } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { hostsOf, nodesAmong } from '../effect/findings.ts';
import type { Note } from '../effect/notes.ts';
import { generalNote } from '../effect/rollout-notes.ts';
import type { Rights } from '../effect/side.ts';

interface Forecast {
  readonly canaries: readonly ComputeNodeId[];
  readonly first: readonly ComputeNodeId[];
  readonly last: readonly ComputeNodeId[];
  /** Further notes, with their nodes. */
  readonly remarks?: ReadonlyMap<string, readonly ComputeNodeId[]>;
  /** How many nodes have the change after each wave. */
  readonly waveSizes: readonly number[];
}

export type Forecaster = (
  change: Change,
  plan: RolloutPlan,
  message?: string | null,
) => Promise<Forecast | undefined>;

const SIZES_SHOWN = 8;

/** A round also needs the leader's decision, the change itself and the vital signs. */
const ROUND_SECONDS = 10;

/** Servers get separate rounds. The journal does not know how long jobs, boots and the tests of observers take. */
function durationWords({ first, last, waveSizes }: Forecast, plan: RolloutPlan): string {
  const { healthy_seconds, reboot, rolling } = plan;
  const perRound = reboot?.max_down ?? (rolling?.drain ? rolling.max_down : Infinity);
  const count = reboot?.nodes?.length ?? waveSizes.at(-1) ?? 0;
  const rounds =
    Math.max(waveSizes.length, Math.ceil(count / perRound)) +
    Math.sign(first.length) +
    Math.sign(last.length);
  const minutes = Math.ceil((rounds * (healthy_seconds + ROUND_SECONDS)) / 60);
  return `expected to take about ${String(minutes)} min, plus any wait for jobs${reboot ? ', reboots' : ''} and observers`;
}

export function* forecastNotes(
  { canaries, first, last, remarks, waveSizes }: Forecast,
  plan: RolloutPlan,
  rights: Rights,
): Steps<readonly Note[]> {
  const notes: Note[] = [];
  for (const [list, text] of [
    [first, 'will go before the other nodes'],
    [canaries, 'expected as canaries; an idle node can take the place of a busy one'],
    [last, 'will go last, after an ordinary node has passed'],
    ...Array.from(remarks ?? [], ([remark, nodes]) => [nodes, remark] as const),
  ] as const) {
    const nodes = yield* nodesAmong(list, (id) => rights.readsNode(id, undefined));
    if (nodes.size > 0) notes.push({ topic: 'rollout', text, ...(yield* hostsOf(nodes)) });
  }
  const sizes =
    waveSizes.length > SIZES_SHOWN
      ? [...waveSizes.slice(0, SIZES_SHOWN - 1), '…', waveSizes.at(-1)]
      : waveSizes;
  return sizes.length === 0
    ? notes
    : [
        ...notes,
        generalNote(`nodes with the change after each wave: ${sizes.join(', ')}`),
        generalNote(durationWords({ canaries, first, last, waveSizes }, plan)),
      ];
}
