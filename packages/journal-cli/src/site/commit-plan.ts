/** Commits a plan: as one entry if the cluster can, and otherwise scope by scope. */
import {
  formatScope,
  scopeOfNodes,
  type Change,
  type Identity,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import {
  changeWords,
  formatChange,
  partsOf,
  type Intent,
} from '@pact-journal/journal-state/internal/commands';
import { rolloutName, type RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import type { AssignReceipt, JournalClient } from '@pact-journal/journal-client';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { commitEntry } from '../input/new-entry.ts';
import { describeScope } from '../output/render.ts';
import { counted } from '../output/tables.ts';
import { printPending } from '../policy/approvals.ts';
import { hasSites } from './present.ts';
import type { WaitedEntry } from './wait.ts';

export interface CommitReason {
  readonly author: Identity;
  readonly message?: string | undefined;
  /** The ID of a site. */
  readonly policyRef?: string | undefined;
  readonly intent?: Intent | undefined;
  readonly rollout?: RolloutPlan | undefined;
}

/** One request that appends one entry. */
export interface Step {
  /** The scopes that it changes. */
  readonly where: string;
  /** Follows the sequence, if `to` and `where` could read as a range. */
  readonly target?: string;
  /** Returns why the journal would refuse it, and whether it needs a second person. */
  readonly preview: () => Promise<{ readonly refusal: string; readonly wantsApproval: boolean }>;
  readonly commit: () => Promise<AssignReceipt & Pick<WaitedEntry, 'rollout'>>;
}

/** Returns one step, unless the plan is too large for an entry or the cluster is too old. In an emergency, an ordinary entry would get a TTL. */
export function stepsOf(
  journal: JournalClient,
  plan: Plan,
  reason: CommitReason,
  level: number,
  isInEmergency = false,
): readonly Step[] {
  const { intent, rollout, ...why } = reason;
  if (rollout !== undefined) {
    const changes = changesOf(plan);
    if (changes.length > 1)
      throw new CliError('refused', '--rollout: the change is too large for one entry: split it');
    return changes.map((change) =>
      rolloutStep(journal, { ...why, change: { ...change, ...(intent && { intent }) } }, rollout),
    );
  }
  return changesOf(plan, level).flatMap((change) => {
    const [only, ...others] = change.values;
    const isOrdinary =
      !isInEmergency &&
      change.policies === undefined &&
      change.groups.length + change.moves.length + others.length === 0 &&
      only?.node_values === undefined;
    const hasGroupValues = change.values.some(({ scope }) => scope !== 'Global' && 'Group' in scope);
    return hasGroupValues || (hasSites(level) && !isOrdinary)
      ? [changeStep(journal, change, reason)]
      : separateSteps(journal, change, reason, level);
  });
}

export function changeStep(
  journal: JournalClient,
  bare: Change,
  { author, intent, ...options }: CommitReason,
): Step {
  const change = { ...bare, ...(intent && { intent }) };
  const { text, isCount } = changeWords(change);
  return {
    where: text,
    ...(isCount && { target: `(${text})` }),
    preview: () => journal.changes.preview(change, author),
    commit: () => journal.changes.commit(change, author, options),
  };
}

export function rolloutStep(
  { changes: { rollouts } }: JournalClient,
  what: Parameters<JournalClient['changes']['rollouts']['start']>[0],
  plan: RolloutPlan,
): Step {
  return {
    where: 'entry' in what ? describeScope(what.entry.scope) : formatChange(what.change),
    preview: () => rollouts.preview(what, plan),
    commit: async () => {
      const receipt = await rollouts.start(what, plan);
      return receipt.pending_approval === true
        ? receipt
        : { ...receipt, rollout: rolloutName(receipt.sequence) };
    },
  };
}

function separateSteps(
  journal: JournalClient,
  { groups, moves, values }: Change,
  { author, intent, message, policyRef }: CommitReason,
  level: number,
): readonly Step[] {
  const words = { author, ...(message === undefined ? {} : { message }) };
  const accepted = (): ReturnType<Step['preview']> => Promise.resolve({ refusal: '', wantsApproval: false });
  // The first feature level has no lists of nodes.
  const commits = values.flatMap((value) =>
    value.node_values === undefined && level > 0
      ? [{ scope: value.scope, delta: value.state_delta }]
      : [...partsOf({ values: [value] })],
  );
  return [
    ...moves.flatMap(({ nodes, to }) =>
      (level > 0 ? [nodes] : nodes.map((node) => [node])).map(([first = '', ...more]) => ({
        where: describeScope(scopeOfNodes([first, ...more])),
        preview: accepted,
        commit: () =>
          more.length === 0
            ? journal.assignNode(first, to, words)
            : journal.assignNodes([first, ...more], to, words),
      })),
    ),
    ...groups.map(({ name, nodes }) => ({
      where: formatScope({ Group: name }),
      preview: accepted,
      commit: () => journal.setGroup(name, nodes ?? [], words),
    })),
    ...commits.flatMap(({ scope, delta }) =>
      scope !== 'Global' && 'Group' in scope
        ? []
        : [
            entryStep(journal, {
              ...commitEntry({ scope, delta, author, message }),
              ...(intent && { intent }),
              policy_ref: policyRef ?? null,
            }),
          ],
    ),
  ];
}

function entryStep(journal: JournalClient, entry: NewConfigEntry): Step {
  return {
    where: describeScope(entry.scope),
    preview: async () => {
      const { refusal, wants_approval } = await journal.preview(entry);
      return { refusal, wantsApproval: wants_approval };
    },
    commit: () => journal.append(entry),
  };
}

/** Returns true if a second person would have to approve one of the steps. Throws if the journal would refuse one. */
export async function checkSteps(steps: readonly Step[]): Promise<boolean> {
  let isWaiting = false;
  for (const { preview, where } of steps) {
    const { refusal, wantsApproval } = await preview();
    if (refusal !== '') throw new CliError('refused', `${where}: the journal would refuse this: ${refusal}`);
    isWaiting ||= wantsApproval;
  }
  return isWaiting;
}

/** Commits the steps in order, and prints a line for each. With `--json`, `printsReceipts` prints the receipts instead. */
export async function commitSteps(
  context: CliContext,
  steps: readonly Step[],
  printsReceipts: boolean,
): Promise<readonly WaitedEntry[]> {
  const { globals, out } = context;
  const receipts: WaitedEntry[] = [];
  if (steps.length > 1)
    out.note(`this change needs ${counted(steps.length, 'entries')}, which take effect one after the other`);
  for (const { commit, where, target = `to ${where}` } of steps) {
    const receipt = await commit();
    receipts.push(receipt);
    if (globals.json && (printsReceipts || receipt.rollout !== undefined)) out.json(receipt);
    else if (receipt.rollout !== undefined) out.line(`started ${receipt.rollout} for ${where}`);
    else if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
    else if (!globals.json)
      out.line(`committed${receipt.sequence === undefined ? '' : ` ${String(receipt.sequence)}`} ${target}`);
  }
  return receipts;
}
