/** Asks the server whether a change becomes a rollout. Only the server knows all policies, and which nodes are running. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { VClusterPolicy } from '@pact-journal/journal-state';
import { fieldsOfPolicy } from '@pact-journal/journal-state/internal/commands';
import {
  asksForRolling,
  type ChangeDelivery,
  type RolloutOptions,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import type { MissingFile } from '@pact-journal/site-config/internal/files';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import { CliError, isRecord } from '../errors.ts';
import { fittingEntries } from '../input/entry-sized.ts';
import { sentContents, type DescribedChange } from '../output/effect.ts';
import type { Step } from './commit-plan.ts';
import { canDowngrade, downgradeWarnings } from './downgrades.ts';
import { ROLLOUT_FLAGS, strictPlanOf, type RolloutFlags } from './rollout.ts';

export interface Decided {
  readonly delivery: Omit<ChangeDelivery, 'has_policy'>;
  /** Lets a plan describe the delivery. */
  readonly rolloutOptions?: RolloutOptions;
  readonly downgrades?: () => Promise<readonly string[]>;
}

interface Subject
  extends
    Pick<DescribedChange, 'changes' | 'entries' | 'replace'>,
    Pick<RolloutOptions, 'is_removal' | 'policies'> {
  readonly plan?: Plan;
  readonly contents?: readonly MissingFile[];
}

/** INVALID_ARGUMENT and UNIMPLEMENTED come from older servers. After PERMISSION_DENIED, the commit reports the missing right. */
const WITHOUT_ANSWER: readonly unknown[] = [3, 7, 12];

const optionsOf = (flags: RolloutFlags): RolloutOptions => ({
  waves: flags.rollout,
  max_down: flags.maxDown?.toString(),
  max_failed: flags.maxFailed,
  healthy_seconds: flags.healthyFor,
  silent_seconds: flags.silentAfter,
  timeout_seconds: flags.waveTimeout,
  boot_seconds: flags.bootTimeout,
  reboot: flags.reboot,
  reboot_nodes: flags.rebootNodes,
  drain: flags.drain,
  together: flags.together,
  queue: flags.queue,
});

const hasRolloutFlag = (flags: RolloutFlags): boolean =>
  ROLLOUT_FLAGS.some((name) => flags[name] !== undefined);

/** Returns the flags with the decision, which `carryOut` needs. Throws if the rollout cannot work. */
export async function withDelivery<Flags extends RolloutFlags>(
  journal: JournalClient,
  flags: Flags,
  subject: Subject,
): Promise<Flags & Decided> {
  const { plan, contents, changes = [], entries = [], replace = false } = subject;
  const downgrades = (): Promise<readonly string[]> =>
    downgradeWarnings(journal, { changes: plan ? changesOf(plan) : changes, entries, replace }, contents);
  const isHarmless = plan?.parts.every(({ delta }) => !canDowngrade(delta)) === true;
  return { ...(await decide(journal, flags, subject)), ...(!isHarmless && { downgrades }) };
}

async function decide<Flags extends RolloutFlags>(
  journal: JournalClient,
  flags: Flags,
  { plan, contents, is_removal, policies, ...subject }: Subject,
): Promise<Flags & Decided> {
  if (flags.now === true) return { ...flags, delivery: {} };
  const rolloutOptions = { ...optionsOf(flags), is_removal, policies };
  const ask = async (
    change: Parameters<JournalClient['changes']['effect']>[0],
  ): Promise<ChangeDelivery | undefined> =>
    (await journal.changes.effect({ ...change, rolloutOptions, onlyDelivery: true })).delivery;
  // The first request has no change, so a large one is sent only if the answer can depend on it.
  let delivery = await ask({}).catch((error: unknown) => {
    if (isRecord(error) && WITHOUT_ANSWER.includes(error['grpcCode'])) return undefined;
    throw error;
  });
  const isNeeded = delivery?.has_policy === true || asksForRolling(rolloutOptions);
  if (delivery !== undefined) {
    const [changes, entries] = [
      plan ? changesOf(plan) : (subject.changes ?? []),
      (subject.entries ?? []).flatMap(fittingEntries),
    ];
    if (changes.length + entries.length === 0 && isNeeded) return { ...flags, delivery: {} };
    const askAbout = (part: typeof changes): Promise<ChangeDelivery | undefined> =>
      ask({ ...subject, changes: part, entries, contents: sentContents(contents) });
    for (const part of isNeeded && changes.length > 1 ? changes : [])
      if ((await askAbout([part]))?.plan !== undefined)
        throw new CliError(
          'refused',
          'this change is too large for one rollout: split it, or commit it without checks with --now',
        );
    delivery = await askAbout(changes.slice(-1)).catch((error: unknown) => {
      if (isNeeded) throw error;
      return undefined;
    });
  }
  if (delivery === undefined && isNeeded)
    throw new CliError(
      'refused',
      'the server cannot plan this rollout, because it is too old or you cannot read all of the change: use --now, or upgrade all members',
    );
  if (delivery?.refusal !== undefined) throw new CliError('refused', delivery.refusal);
  if (delivery?.has_policy !== true && delivery?.plan === undefined) {
    const strict = strictPlanOf(flags);
    return {
      ...flags,
      delivery: strict ? { plan: strict } : (delivery ?? {}),
      ...(delivery?.note !== undefined && { rolloutOptions }),
    };
  }
  return { ...flags, delivery, rolloutOptions };
}

/** A policy alone is committed at once. Throws if running nodes would then install packages despite the policy `rollout`. */
export async function checkPackagePolicy(
  journal: JournalClient,
  present: VClusterPolicy,
  wanted: VClusterPolicy,
): Promise<void> {
  if (present.manage_packages || !wanted.manage_packages || (present.rollout ?? wanted.rollout) === undefined)
    return;
  const names = present.rollout === undefined ? ['manage_packages', 'rollout'] : ['manage_packages'];
  const policies = [{ fields: fieldsOfPolicy(wanted, names), vcluster_id: wanted.vcluster_id }];
  await withDelivery(
    journal,
    {},
    { changes: [{ groups: [], moves: [], policies, values: [] }], policies: [wanted] },
  );
}

/** Like `withDelivery`. A rollback that changes nothing is committed at once. */
export async function withRollbackDelivery<Flags extends RolloutFlags>(
  journal: JournalClient,
  flags: Flags,
  subject: Subject,
  stepOf: (plan: RolloutPlan) => Step,
): Promise<Flags & Decided> {
  const decided = await withDelivery(journal, flags, subject);
  if (decided.delivery.plan === undefined || hasRolloutFlag(flags)) return decided;
  try {
    await stepOf(decided.delivery.plan).preview();
    return decided;
  } catch (error) {
    if (!(error instanceof Error) || !error.message.includes('nothing to roll out')) throw error;
    return { ...flags, delivery: {} };
  }
}
