/** Gives the correction of a change the drain, the reboot or the common switch that the command line of that change has asked for. */
import type { JournalState } from '@pact-journal/journal-state';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { rolloutName, type Precaution } from '@pact-journal/journal-state/internal/rollouts';
import { runWithPauses } from '../rpc/pages.ts';
import type { PlanSubject } from './subject.ts';

export interface Inheritance {
  /** The options of the request, with the precautions. */
  readonly options: DeliveryOptions;
  /** The earlier rollouts whose precautions the request lacks. */
  readonly lacking: readonly Precaution[];
}

const flagOf = ({ plan }: Precaution): string =>
  plan.reboot ? '--reboot' : plan.rolling?.together ? '--together' : '--drain';

const isMet = (
  { nodes, plan }: Precaution,
  { drain, reboot, reboot_nodes, together }: DeliveryOptions,
): boolean => {
  const rebooted = new Set(reboot === true ? (reboot_nodes ?? nodes) : []);
  const needed = new Set(plan.reboot === undefined ? [] : (plan.reboot.nodes ?? nodes));
  if (nodes.some((id) => needed.has(id) && !rebooted.has(id))) return false;
  if (plan.rolling?.drain && drain !== true && nodes.some((id) => !rebooted.has(id))) return false;
  return plan.rolling?.together !== true || together === true;
};

function withPrecaution(options: DeliveryOptions, { isOpen, nodes, plan }: Precaution): DeliveryOptions {
  const { reboot, rolling } = plan;
  const inherited = {
    ...options,
    ...(rolling?.drain && { drain: true }),
    ...(rolling?.together && { together: true }),
  };
  const limit = reboot?.max_down ?? (rolling?.drain && rolling.max_down);
  if (isOpen && limit !== undefined) inherited.max_down ??= String(limit);
  if (reboot === undefined || (options.reboot === true && options.reboot_nodes === undefined))
    return inherited;
  const selected = new Set(reboot.nodes ?? nodes);
  const rebooted = new Set([...(options.reboot_nodes ?? []), ...nodes.filter((id) => selected.has(id))]);
  if (rebooted.size === 0) return inherited;
  return {
    ...inherited,
    reboot: true,
    reboot_nodes: [...rebooted].sort(),
    boot_seconds: options.boot_seconds ?? reboot.boot_seconds,
  };
}

export async function inheritanceOf(
  state: JournalState,
  { change, contents, entry }: PlanSubject,
  options: DeliveryOptions,
  nowMs: number,
): Promise<Inheritance> {
  // `set --now` names its item. A site can also have a colleague's correction, so its author gets a warning.
  const isChosen = options.now === true && entry.policy_ref?.startsWith('site:') !== true;
  if (isChosen || options.no_inherit === true) return { options, lacking: [] };
  const { review } = state;
  const removesAccess = review.accessChangeBy(change, { contents, entry }).removed.length > 0;
  const found = await runWithPauses(review.changes.precautions.of(change, { nowMs, removesAccess }));
  const lacking = found.filter((each) => !isMet(each, options));
  return { options: options.now === true ? options : lacking.reduce(withPrecaution, options), lacking };
}

const earlierWords = (precaution: Precaution): string =>
  `${rolloutName(precaution.rollout)} had ${flagOf(precaution)} for the same items`;

/** A reboot is too disruptive to be repeated unasked once its rollout has ended. */
export function undecidedReboot({ lacking }: Inheritance): string | undefined {
  const ended = lacking.find(({ isOpen, plan }) => !isOpen && plan.reboot !== undefined);
  return ended && `${earlierWords(ended)}: add --reboot, or pass --no-inherit if this change needs none`;
}

/** Without the policy `rollout` and without waves, a change would replace an open rollout under running jobs. */
export function undecidedWaves({ lacking }: Inheritance): string | undefined {
  const open = lacking.find(({ isOpen }) => isOpen);
  return (
    open &&
    `${earlierWords(open)}: pass --rollout ${open.plan.waves} to keep that, or --now to commit this change under running jobs`
  );
}

/** Tells the author what has become of each precaution. */
export const inheritanceNotes = ({ lacking }: Inheritance, isKept: boolean): readonly string[] =>
  lacking.map((each) =>
    isKept
      ? `${earlierWords(each)}, so this change has it too, unless you pass --no-inherit`
      : `${earlierWords(each)}, but this change takes effect at once`,
  );
