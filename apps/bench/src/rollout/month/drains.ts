/** The part of the oracle that follows each drain, and finds the drains and reboots that were avoidable. */
import type { MachineEvent } from '../machine.ts';
import { BOOT_FIELDS, DRAIN_FIELDS, inEffect, type MachineValues } from '../values.ts';
import { HOUR } from '../workload.ts';
import { LIVE_FIELDS } from './agenda.ts';
import type { ModelChange, Model } from './model.ts';
import { DELIVERY_SECONDS, type MonthTally, type Watched } from './tally.ts';

interface Drain {
  readonly node: Watched;
  readonly since: number;
  readonly before: MachineValues;
  hasChanged: boolean;
  /** A fault or an emergency has kept the machine out of service. */
  isInterrupted: boolean;
  /** The reboot that is under way. */
  reboot: { readonly at: number; readonly from: MachineValues } | undefined;
  /** The previous reboot, and the changes that it has put into effect. */
  previous: { readonly at: number; readonly changes: readonly ModelChange[] } | undefined;
}

const isProven = ({ provenAt }: ModelChange, { type }: Watched, at: number): boolean =>
  (provenAt.get(type) ?? Infinity) + DELIVERY_SECONDS <= at;

const namesOf = (list: readonly { readonly name: string }[]): string =>
  list.map(({ name }) => name).join(', ');

export class DrainWatch {
  readonly #model: Model;
  readonly #tally: MonthTally;
  readonly #drains = new Map<Watched, Drain>();
  readonly #maxDown: number;
  #mostDown = 0;

  constructor(model: Model, tally: MonthTally, maxDown: number) {
    this.#maxDown = maxDown;
    this.#model = model;
    this.#tally = tally;
  }

  record(node: Watched, event: MachineEvent | 'emergency', now: number): void {
    if (event === 'drain')
      this.#drains.set(node, {
        node,
        since: now,
        before: node.values,
        hasChanged: false,
        isInterrupted: false,
        reboot: undefined,
        previous: undefined,
      });
    const drain = this.#drains.get(node);
    if (drain === undefined) return;
    // The number only grows until one of these events.
    if (event === 'resume' || event === 'break' || event === 'emergency') this.countDown();
    drain.hasChanged ||= event === 'reboot' || this.#hasTakenChange(drain);
    if (event === 'break' || event === 'emergency') drain.isInterrupted = true;
    else if (event === 'reboot') drain.reboot = { at: now, from: node.booted };
    else if (event === 'boot') this.#checkBoot(drain);
    else if (event === 'resume') this.#checkResume(drain, now);
  }

  /** Counts the working machines that are drained and being changed. */
  countDown(): void {
    const down: Watched[] = [];
    for (const { hasChanged, isInterrupted, node } of this.#drains.values())
      if (!isInterrupted && hasChanged) down.push(node);
    if (down.length <= this.#mostDown) return;
    this.#mostDown = down.length;
    this.#tally.measure('most_down', down.length, this.#maxDown, namesOf(down));
  }

  /** Returns true if the machine has got a value that needs a drain. Other values also arrive during a drain that is in vain. */
  #hasTakenChange({ before, node }: Drain): boolean {
    // Accounts are left out, because a lock brings the whole account to a node that still waits for its turn.
    const inherited = LIVE_FIELDS.filter(
      (field) =>
        node.machine.unusedSince < Infinity &&
        this.#model.originOf(field, node.values[field])?.drains === true,
    );
    return [...DRAIN_FIELDS, ...inherited].some((field) => node.values[field] !== before[field]);
  }

  #checkBoot(drain: Drain): void {
    const { node, previous, reboot } = drain;
    if (reboot === undefined) return;
    const fields = BOOT_FIELDS.filter((field) => reboot.from[field] !== node.booted[field]);
    const originsIn = (values: MachineValues): readonly ModelChange[] =>
      fields.flatMap((field) => this.#model.originOf(field, values[field]) ?? []);
    const isWayBack = originsIn(reboot.from).some(({ state }) => state === 'undone' || state === 'replaced');
    const changes = originsIn(node.booted);
    drain.reboot = undefined;
    drain.previous = isWayBack ? undefined : { at: reboot.at, changes };
    if (previous === undefined || isWayBack) return;
    // A canary takes a change before it is proven, so this excludes canaries.
    const both = [...new Set([...previous.changes, ...changes])];
    if (both.length > 1 && both.every((change) => isProven(change, node, previous.at)))
      this.#tally.add('extra_reboots', `${node.name} has rebooted twice for ${namesOf(both)}`);
  }

  #checkResume({ before, hasChanged, isInterrupted, node, since }: Drain, now: number): void {
    this.#drains.delete(node);
    if (!isInterrupted) this.#tally.figures.drained_hours += (now - since) / HOUR;
    if (!isInterrupted) this.#tally.figures.idle_hours += Math.max(0, now - node.machine.unusedSince) / HOUR;
    if (!hasChanged) {
      if (!isInterrupted) this.#tally.figures.unchanged_returns += 1;
      if (!isInterrupted && node.machine.unusedSince < now) this.#tally.figures.handovers += 1;
      return;
    }
    const lacking = DRAIN_FIELDS.flatMap((field) => {
      const [owner, value] = [this.#model.ownerOf(field), inEffect(node, field)];
      if (owner === undefined || owner.isPaused || owner.values[field] === value) return [];
      const waitsToRevert = (this.#model.originOf(field, value)?.id ?? 0) > (owner.id ?? 0);
      return !waitsToRevert && isProven(owner, node, now) ? owner : [];
    });
    if (lacking.length === 0) return;
    const taken = DRAIN_FIELDS.flatMap((field) =>
      before[field] === node.values[field] ? [] : (this.#model.originOf(field, node.values[field]) ?? []),
    );
    const note = isInterrupted ? ', after a fault or an emergency' : '';
    this.#tally.add(
      'needless_drains',
      `${node.name} resumes with ${namesOf(taken) || 'earlier values'}, but without ${namesOf(lacking)}${note}`,
    );
  }
}
