/** Decides how a change reaches its nodes. A request, its dry run and its approval all use this. */
import { status } from '@grpc/grpc-js';
import { VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import { SYSTEM_IDENTITY, type Change, type JournalState } from '@pact-journal/journal-state';
import { nothingToRollOut } from '@pact-journal/journal-state/internal/commands';
import type { DeliveryOptions, Effect } from '@pact-journal/journal-state/internal/effect';
import {
  asksForRollout,
  missingWaves,
  type ChangeDelivery,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import { RpcError } from '@pact-journal/rpc-server';
import { checkNotes } from '../effect/check-notes.ts';
import { ComparisonRunner, type ComparisonResult } from '../effect/comparisons.ts';
import { deliveryOf } from '../effect/delivery.ts';
import { proposedEffect } from '../effect/describe.ts';
import { unsupportedNotes, type NodeContacts, type Note } from '../effect/notes.ts';
import { outdatedRefusal } from '../effect/outdated-nodes.ts';
import { disklessNotes, generalNote, rolloutNotes, summaryOf } from '../effect/rollout-notes.ts';
import type { JournalMember } from '../member/member.ts';
import { notPossible } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';
import type { CallContext } from '../rpc/rpc.ts';
import { forecastNotes, type Forecaster } from './forecast.ts';
import {
  inheritanceNotes,
  inheritanceOf,
  undecidedReboot,
  undecidedWaves,
  type Inheritance,
} from './precautions.ts';
import { accessNotes, expectedRevisions, lossOfOtherFields, replacedRollouts } from './replaced.ts';
import type { PlanSubject } from './subject.ts';

/** `check` and `describe` are dry runs. Only `describe` has an effect. */
type Purpose = 'write' | 'check' | 'describe';

interface Delivery extends Partial<ChangeDelivery> {
  /** The refusal is about the options, and not about the change. */
  readonly needsWaves?: true;
  readonly effect?: Effect;
}

export interface PlannedDelivery extends Delivery {
  readonly accessNotes: readonly string[];
  /** Empty for a write, whose entries show what it has replaced. */
  readonly replaces: NonNullable<Effect['replaces']>;
}

export function checkPlanned({ needsWaves, refusal }: PlannedDelivery): void {
  if (refusal === undefined) return;
  throw needsWaves
    ? new RpcError(status.FAILED_PRECONDITION, refusal, { [VALIDATION_CODE_KEY]: 'needsWaves' })
    : notPossible(refusal);
}

/** Returns false for a policy alone and for a removal, because no node could try them. A queued policy can still wait as a rollout. */
function canRollOut({ change, entry }: PlanSubject, { queue }: DeliveryOptions): boolean {
  if (entry.assignment?.removed === true || entry.policy !== undefined) return false;
  const { groups, moves, policies, values } = change;
  return groups.length + moves.length + values.length > 0 || (policies !== undefined && queue === true);
}

const turnsOn = ({ policies = [] }: Change, field: string): boolean =>
  policies.some(({ fields }) => Boolean(fields[field]));

/** Returns the change of a rollout, or why a rollback cannot have one. */
async function stagedChange(
  state: JournalState,
  { change, entry }: PlanSubject,
  plan: RolloutPlan,
): Promise<Change | string> {
  if (entry.entry_type !== 'Rollback' || entry.change !== undefined) return change;
  const whole = {
    author: SYSTEM_IDENTITY,
    emergency_reason: null,
    policy_ref: null,
    ttl_seconds: null,
    ...entry,
  };
  const start = await runWithPauses(state.config.stagedRollbackSteps(whole, plan));
  return typeof start === 'string' ? start : start.change;
}

export class Planner {
  readonly comparisons: ComparisonRunner;
  readonly #member: JournalMember;
  readonly #forecast: Forecaster | undefined;

  constructor(
    member: JournalMember,
    contacts: () => Promise<NodeContacts>,
    forecast: Forecaster | undefined,
  ) {
    this.comparisons = new ComparisonRunner(member, contacts);
    this.#member = member;
    this.#forecast = forecast;
  }

  async plan(
    subject: PlanSubject,
    options: DeliveryOptions,
    purpose: Purpose,
    call: CallContext,
  ): Promise<PlannedDelivery> {
    const member = this.#member;
    const inheritance = await inheritanceOf(member.journal(), subject, options, member.clock.now());
    const { effect, ...delivery } = await this.#deliverWith(inheritance, subject, options, purpose, call);
    const isReplacing = (options.queue ?? delivery.already_in) === undefined;
    const revisions = isReplacing ? expectedRevisions(member.journal(), subject) : [];
    const isRolledOut = (delivery.plan ?? delivery.already_in) !== undefined;
    const access = [
      ...(delivery.already_in === undefined ? inheritanceNotes(inheritance, isRolledOut) : []),
      ...accessNotes(member, call, subject, { isRolledOut, revisions }),
    ];
    const refusal = delivery.refusal ?? lossOfOtherFields(member.journal(), subject, revisions);
    const replaces =
      isReplacing && purpose !== 'write'
        ? await runWithPauses(replacedRollouts(member, call, revisions, subject))
        : [];
    const added = {
      ...(access.length > 0 && { notes: [...(effect?.notes ?? []), ...access.map(generalNote)] }),
      ...(replaces.length > 0 && { replaces }),
    };
    return {
      ...delivery,
      ...(refusal !== undefined && { refusal }),
      accessNotes: access,
      replaces,
      ...(effect && { effect: { ...effect, ...added } }),
    };
  }

  /** Plans with the precautions of earlier rollouts, or refuses if the author must choose. `asked`: the options of the request. */
  async #deliverWith(
    inheritance: Inheritance,
    subject: PlanSubject,
    asked: DeliveryOptions,
    purpose: Purpose,
    call: CallContext,
  ): Promise<Delivery> {
    const delivery = await this.#deliver(subject, inheritance.options, purpose, call);
    if (inheritance.options === asked) return delivery;
    if (delivery.needsWaves) {
      const refusal = undecidedWaves(inheritance);
      return refusal === undefined ? this.#deliver(subject, asked, purpose, call) : { refusal };
    }
    if (delivery.refusal !== undefined)
      return { ...delivery, refusal: [delivery.refusal, ...inheritanceNotes(inheritance, true)].join('; ') };
    const refusal = delivery.plan && undecidedReboot(inheritance);
    return refusal === undefined ? delivery : { refusal };
  }

  async #deliver(
    subject: PlanSubject,
    options: DeliveryOptions,
    purpose: Purpose,
    call: CallContext,
  ): Promise<Delivery> {
    const { change, contents, entry } = subject;
    const isOpen =
      options.now !== true && (canRollOut(subject, options) || turnsOn(change, 'manage_packages'));
    if (!isOpen && purpose !== 'describe') return {};
    const hasPolicy = this.#member.journal().review.hasRolloutPolicy() || turnsOn(change, 'rollout');
    const isOnlyNote = purpose !== 'describe' && !hasPolicy && !asksForRollout(options);
    const presence = await this.comparisons.presence(isOnlyNote);
    if (isOnlyNote && !(await this.comparisons.hasRunningNodes(presence))) return {};
    const settings = {
      isOnlyNote,
      isForWrite: purpose === 'write',
      isQueued: options.queue,
      supersedes: options.queue !== true,
      reboots: options.reboot,
      rebootNodes: options.reboot_nodes,
      // An approver may be unable to read what a rollback restores. It needs its rollout all the same.
      ...(purpose === 'write' && {
        *readsRestored() {
          yield;
          return true;
        },
      }),
    };
    return this.comparisons.run(
      call,
      settings,
      (reader) => proposedEffect(reader, [entry], contents),
      async (comparison) => {
        const { compared, effect, reader } = comparison;
        const found =
          isOpen &&
          compared &&
          (await runWithPauses(deliveryOf(reader, compared, options, presence.isRunning)));
        const delivery = found ? await this.#feasible(subject, options, found) : {};
        const refusal =
          compared && delivery.plan && (await runWithPauses(outdatedRefusal(compared, presence.contacts)));
        if (refusal !== undefined) return { refusal };
        if (purpose !== 'describe') return delivery;
        const notes = await this.#notesOf(subject, delivery, comparison, presence.contacts);
        const hasNotes = notes.length + (compared?.findings.needs.size ?? 0) > 0;
        const { has_policy = false, note, plan } = delivery;
        const isWorthMention = has_policy || (note ?? plan) !== undefined;
        return {
          ...delivery,
          effect: {
            ...effect,
            ...(hasNotes && { notes }),
            ...(isWorthMention && { delivery: { ...delivery, has_policy } }),
          },
        };
      },
    );
  }

  async #feasible(
    subject: PlanSubject,
    options: DeliveryOptions,
    delivery: ChangeDelivery,
  ): Promise<Delivery> {
    const { has_policy, plan, refusal } = delivery;
    if (refusal !== undefined) return delivery;
    if (!canRollOut(subject, options)) return {};
    if (plan === undefined) {
      const missing = has_policy ? undefined : missingWaves(options);
      return missing === undefined ? delivery : { refusal: missing, needsWaves: true };
    }
    if (this.#forecast === undefined)
      return { refusal: 'an embedded journal runs no rollouts: use the server, or pass --now' };
    const change = await stagedChange(this.#member.journal(), subject, plan);
    if (typeof change !== 'string') return delivery;
    return change === nothingToRollOut(subject.entry.parent) && !asksForRollout(options)
      ? {}
      : { refusal: change };
  }

  async #notesOf(
    subject: PlanSubject,
    delivery: Delivery,
    { compared, effect, reader }: ComparisonResult,
    contacts: NodeContacts,
  ): Promise<readonly Note[]> {
    if (compared === undefined) return [];
    const { plan } = delivery;
    const notes = [
      ...(effect.notes ?? []),
      ...(await runWithPauses(unsupportedNotes(compared.findings.needs, contacts))),
      ...(await runWithPauses(disklessNotes(compared, plan, contacts))),
      ...summaryOf(delivery),
    ];
    if (plan === undefined) return notes;
    const change = await stagedChange(reader.state, subject, plan);
    const forecast =
      typeof change === 'string' || reader.isLate()
        ? undefined
        : await this.#forecast?.(change, plan, subject.entry.message);
    return [
      ...notes,
      ...(await runWithPauses(checkNotes(reader.state, compared, contacts))),
      ...(await runWithPauses(rolloutNotes(compared, plan))),
      ...(forecast ? await runWithPauses(forecastNotes(forecast, plan, reader.rights)) : []),
    ];
  }
}
