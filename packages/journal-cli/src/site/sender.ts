/** Sends the steps of a command, and prints what has become of them. */
import type { JournalClient, SubmitOptions, SubmitResult } from '@pact-journal/journal-client';
import { replacementWords } from '@pact-journal/journal-state/internal/effect';
import { rolloutName } from '@pact-journal/journal-state/internal/rollouts';
import { acceptedLossesIn } from '@pact-journal/journal-state/internal/signs';
import type { CliContext } from '../context.ts';
import { counted } from '../output/tables.ts';
import { printPending } from '../policy/approvals.ts';
import { submit, type DryRun, type Step } from './requests.ts';
import type { RolloutFlags } from './rollout.ts';
import type { WaitedEntry } from './wait.ts';

type SenderFlags = RolloutFlags & { readonly message?: string | undefined };

/** What `--json` prints. */
export type StepReceipt = WaitedEntry &
  Partial<Pick<SubmitResult, 'index' | 'policy_ref' | 'replaces' | 'term'>>;

/** The losses that a rollout accepts are in the message of its start, so a repeated command cannot add any. */
export function ignoredLosses(message: string | undefined, sequence: number): readonly string[] {
  if (acceptedLossesIn(message).length === 0) return [];
  const name = rolloutName(sequence);
  return [
    `--accept-loss does not change ${name}: to add it, run "pact-journal rollout abort ${name}" and repeat the change`,
  ];
}

export function printContained(
  { globals, out }: CliContext,
  sequence: number,
  message: string | undefined,
): StepReceipt {
  for (const warning of ignoredLosses(message, sequence)) out.warn(warning);
  const receipt = { rollout: rolloutName(sequence), sequence };
  if (globals.json) out.json(receipt);
  else out.line(`already in ${receipt.rollout}`);
  return receipt;
}

/** As long as a dry run can take. Sending a request to the next member would only add to the leader's work. */
const SLOW_REQUEST: SubmitOptions = { attemptTimeoutMs: 60_000, deadlineMs: 120_000 };

export class Sender {
  readonly receipts: StepReceipt[] = [];
  readonly #context: CliContext;
  readonly #journal: JournalClient;
  readonly #flags: SenderFlags;
  readonly #timeouts: SubmitOptions;
  readonly #notes = new Set<string>();

  constructor(context: CliContext, journal: JournalClient, flags: SenderFlags, planned?: DryRun) {
    this.#context = context;
    this.#journal = journal;
    this.#flags = flags;
    this.#timeouts = planned?.wasSlow === true ? SLOW_REQUEST : {};
  }

  /** Returns the receipt of a commit or of a request for approval, which the caller prints. Prints a rollout itself, and returns undefined. */
  async send({ request, where }: Step): Promise<StepReceipt | undefined> {
    const { globals, out } = this.#context;
    const { notes, outcome, replaces, ...position } = await submit(
      this.#journal,
      request,
      this.#flags,
      this.#timeouts,
    );
    const { sequence = 0 } = position;
    for (const note of notes) this.#notes.add(note);
    const receipt: StepReceipt =
      outcome === 'contained'
        ? printContained(this.#context, sequence, this.#flags.message)
        : {
            ...position,
            ...(outcome === 'approval' && { pending_approval: true }),
            ...(outcome === 'rollout' && { rollout: rolloutName(sequence) }),
            ...(replaces.length > 0 && { replaces }),
          };
    this.receipts.push(receipt);
    if (outcome === 'rollout' && globals.json) out.json(receipt);
    else if (outcome === 'rollout') out.line(`started ${rolloutName(sequence)} for ${where}`);
    return receipt.rollout === undefined ? receipt : undefined;
  }

  /** Sends the steps in order, and prints a line for each. With `--json`, `printsReceipts` prints the receipts instead. */
  async sendAll(steps: readonly Step[], printsReceipts = true): Promise<void> {
    const { globals, out } = this.#context;
    if (steps.length > 1)
      out.note(
        `this change needs ${counted(steps.length, 'entries')}, which take effect one after the other`,
      );
    for (const step of steps) {
      const receipt = await this.send(step);
      if (receipt === undefined) continue;
      const { pending_approval, replaces, sequence } = receipt;
      if (globals.json && (printsReceipts || replaces)) out.json(receipt);
      else if (pending_approval === true) printPending(this.#context, String(sequence));
      else if (!globals.json)
        out.line(
          `committed${sequence === undefined ? '' : ` ${String(sequence)}`} ${step.target ?? `to ${step.where}`}`,
        );
    }
  }

  /** Prints whose changes the steps have replaced, and the advice of the leader. */
  report(): void {
    const { globals, out } = this.#context;
    for (const { replaces = [] } of globals.json ? [] : this.receipts)
      for (const each of replaces) out.line(replacementWords(each));
    for (const note of this.#notes) out.note(note);
  }
}
