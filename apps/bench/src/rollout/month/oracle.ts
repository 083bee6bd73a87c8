/**
 * Judges a month by its simulated machines. It shares no code with the product. From the journal, it gets only what an administrator would
 * read there: which changes were accepted, committed, paused or undone, and which nodes have passed or failed.
 */
import type { MachineEvent } from '../machine.ts';
import { DRAIN_FIELDS, inEffect } from '../values.ts';
import { HOUR } from '../workload.ts';
import { DrainWatch } from './drains.ts';
import type { ModelChange, Model } from './model.ts';
import { DELIVERY_SECONDS, type MonthTally, type Watched } from './tally.ts';

interface Lock {
  readonly change: ModelChange;
  readonly field: string;
  /** Since when each connected machine has lacked it. */
  readonly lacking: Map<Watched, number>;
  worst: { readonly seconds: number; readonly reason: string };
}

/** A fault or a bad value explains a failure for this long, which covers the timeout of a boot. */
const BLAME_SECONDS = 1_200;

export class Oracle {
  readonly model: Model;
  readonly tally: MonthTally;
  readonly drains: DrainWatch;
  readonly #nodes: readonly Watched[];
  readonly #time: { readonly now: number };
  readonly #requested: ModelChange[] = [];
  readonly #locks: Lock[] = [];
  readonly #frozen = new Set<Watched>();
  readonly #brokeAt = new Map<Watched, number>();
  readonly #sickUntil = new Map<Watched, number>();
  readonly #lostJobs = new Map<Watched, number>();

  constructor(
    nodes: readonly Watched[],
    time: { readonly now: number },
    model: Model,
    tally: MonthTally,
    maxDown: number,
  ) {
    this.#nodes = nodes;
    this.#time = time;
    this.model = model;
    this.tally = tally;
    this.drains = new DrainWatch(model, tally, maxDown);
  }

  /** The time of an urgent lock counts from this call, even if the journal refuses it at first. */
  request(change: ModelChange, isUrgent = false): void {
    this.#requested.push(change);
    if (!isUrgent) return;
    for (const field of Object.keys(change.values))
      this.#locks.push({ change, field, lacking: new Map(), worst: { seconds: 0, reason: '' } });
    for (const node of this.#nodes) this.#checkLocks(node);
  }

  refuse(change: ModelChange, reason: string): void {
    if (!change.neededHelp) this.tally.add('refused', `${change.name}: ${reason}`);
    change.neededHelp = true;
  }

  /** From now on, the change must not be accepted or committed. If it is committed already, it stays. */
  revoke(change: ModelChange): void {
    change.revokedIn = change.state;
    this.tally.figures.revoked += 1;
  }

  pass({ provenAt }: ModelChange, nodes: readonly Watched[]): void {
    for (const { type } of nodes) if (!provenAt.has(type)) provenAt.set(type, this.#time.now);
  }

  /** A stop counts as interference unless a fault or a bad value explains it. A pause names no nodes, so any machine can explain it. */
  stop(change: ModelChange, step: 'undo' | 'pause', failed: readonly Watched[], reason: string): void {
    if (!change.isBad && change.state !== 'replaced' && change.revokedIn === undefined) {
      const explains = (times: ReadonlyMap<Watched, number>): boolean =>
        (step === 'pause' ? this.#nodes : failed).some(
          (node) => this.#time.now - (times.get(node) ?? -Infinity) < BLAME_SECONDS,
        );
      const other = explains(this.#brokeAt) ? 'stopped_by_faults' : 'interfered';
      this.tally.add(
        explains(this.#sickUntil) ? 'stopped_by_bad' : other,
        `${step} of ${change.name}: ${reason}`,
      );
      change.neededHelp = true;
    }
    if (step === 'undo') this.model.end(change, 'undone');
    else change.isPaused = true;
  }

  setEmergency(node: Watched, isActive: boolean): void {
    if (isActive) this.#frozen.add(node);
    else this.#frozen.delete(node);
    this.record(node, 'emergency');
  }

  record(node: Watched, event: MachineEvent | 'emergency'): void {
    const [{ now }, { lostJobs }] = [this.#time, node.machine];
    if (event === 'break') this.#brokeAt.set(node, now);
    if (node.isSick) this.#sickUntil.set(node, Infinity);
    else if (this.#sickUntil.get(node) === Infinity) this.#sickUntil.set(node, now);
    if (lostJobs > (this.#lostJobs.get(node) ?? 0)) {
      this.#lostJobs.set(node, lostJobs);
      const values = DRAIN_FIELDS.map((field) => `${field}=${node.values[field] ?? ''}`);
      this.tally.add('lost_jobs', `${node.name} had a job during a ${event}, and has ${values.join(' ')}`);
    }
    this.drains.record(node, event, now);
    this.#checkLocks(node);
  }

  /** Call this once, when the open work has had time to finish. */
  finish(): void {
    const { tally } = this;
    this.drains.countDown();
    for (const node of this.#nodes) {
      this.#checkLocks(node);
      if (node.machine.isUp) this.#checkValues(node);
      if (node.machine.isDrained || node.machine.isReserved) tally.add('left_drained', node.name);
      tally.figures.idle_hours += node.machine.reservedIdleSeconds / HOUR;
    }
    for (const { change, worst } of this.#locks)
      tally.measure('urgent_seconds', worst.seconds, DELIVERY_SECONDS, `${change.name}: ${worst.reason}`);
    for (const { isBad, name, neededHelp, revokedIn, state } of this.#requested) {
      tally.figures.changes += 1;
      if (state === 'replaced') tally.figures.replaced += 1;
      else if (revokedIn === 'requested' || revokedIn === 'open') {
        if (state === 'committed' || state === 'open') tally.add('revoked_in_effect', name);
      } else if (!isBad) {
        tally.figures.good += 1;
        tally.figures.good_complete += Number(state === 'committed' && !neededHelp);
      } else if (state === 'committed') tally.add('bad_committed', name);
    }
  }

  /** A machine that loses a lock, or boots without it, starts another wait. */
  #checkLocks(node: Watched): void {
    const [{ now }, follows] = [this.#time, node.machine.isUp && !this.#frozen.has(node)];
    for (const lock of this.#locks) {
      const since = lock.lacking.get(node) ?? now;
      if (now - since > lock.worst.seconds)
        lock.worst = { seconds: now - since, reason: `${node.name} lacked it from ${String(since)} s on` };
      if (node.machine.unusedSince > now)
        this.tally.measure('urgent_seconds_in_service', now - since, DELIVERY_SECONDS, node.name);
      if (follows && node.values[lock.field] !== 'true') lock.lacking.set(node, since);
      else lock.lacking.delete(node);
    }
  }

  #checkValues(node: Watched): void {
    for (const field of this.model.fields) {
      const [expected, stored = '', running = ''] = [
        this.model.expected(field),
        node.values[field],
        inEffect(node, field),
      ];
      if (stored === expected && running === expected) continue;
      const owner = this.model.ownerOf(field);
      if (owner) owner.neededHelp = true;
      this.tally.add(
        'wrong_values',
        `${node.name} has ${field}=${stored} and runs ${running}, instead of ${owner?.name ?? expected}`,
      );
    }
  }
}
