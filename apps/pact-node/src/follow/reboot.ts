/**
 * Drains, reboots, checks and resumes this node for a rollout or its undo. The journal names the boot that must end, so a node
 * without a disk reboots only once.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { isFailure, textOf, UNIT, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { Difference, RunOutcome } from '../apply/outcome.ts';
import type { Bundle } from '../bundle/bundle.ts';
import type { Invocation } from '../invocation.ts';
import { say } from '../messages.ts';
import { readLines, syncPath, writeDurably } from '../system/files.ts';
import { bootId, type Host } from '../system/host.ts';
import { makeOwnFolders, withLock } from '../system/lock.ts';
import { hasHook, IdleHook, resumeNode, runHook } from './hooks.ts';
import { checkWave, isUnfinished, type WaveCheck } from './wave.ts';

type Order = NonNullable<BundleHeader['reboot']>;

/** A shutdown that takes longer was cancelled. */
const SHUTDOWN_SECONDS = 600;

const checking = (text: string): WaveCheck => ({ state: 'checking', text });
const failed = (text: string): WaveCheck => ({ state: 'failed', text });
const lineOf = ({ name, reason }: Difference): string => `${name}: ${textOf(reason)}`;

export class Rebooter {
  readonly #host: Host;
  readonly #canReboot: boolean;
  /** Exists until the reboot. A node that crashes before it applies the change only at its next boot, and needs one more. */
  readonly #duePath: string;
  #idle: IdleHook | undefined;
  #shutdownEnds = 0;

  constructor({ host, hasRootOption }: Invocation) {
    this.#host = host;
    this.#canReboot = host.hasSystemd && !hasRootOption;
    this.#duePath = `${host.state}/reboot`;
  }

  /** The node must not get jobs, whatever the journal has decided since. */
  get isShuttingDown(): boolean {
    return process.uptime() < this.#shutdownEnds;
  }

  /** Aborts when the node has become idle. */
  get signal(): AbortSignal | undefined {
    return this.#idle?.ended.aborted === false ? this.#idle.ended : undefined;
  }

  /** Call this with each bundle, before the node applies it. */
  async notice({ reboot: order, mode }: BundleHeader): Promise<void> {
    const host = this.#host;
    if (this.#idle?.rollout !== order?.id || mode === 'emergency') {
      await this.#idle?.end();
      this.#idle = undefined;
    }
    if (order === undefined || this.isShuttingDown) return;
    makeOwnFolders(host);
    if (order.boot === bootId(host)) {
      if (order.phase !== 'wait' && !this.#isDue(order)) writeDurably(this.#duePath, String(order.id));
    } else if (readLines(`${host.run}/rebooted`)[0] !== order.boot) {
      // Without a disk, the node has forgotten that it is drained.
      writeFileSync(`${host.state}/drained`, '');
      writeFileSync(`${host.run}/rebooted`, order.boot);
    }
  }

  /** Takes the next step after the node has applied the bundle. A node passes only when it can get jobs again. */
  async advance(order: Order, bundle: Bundle, outcome: RunOutcome): Promise<WaveCheck> {
    const check = await this.#check(order, bundle, outcome);
    return check.state !== 'passed' || (await resumeNode(this.#host))
      ? check
      : checking('the hook resume fails');
  }

  #isDue({ id }: Order): boolean {
    return readLines(this.#duePath)[0] === String(id);
  }

  async #check(
    order: Order,
    { header: { rollout }, items }: Bundle,
    outcome: RunOutcome,
  ): Promise<WaveCheck> {
    const host = this.#host;
    const own = outcome.differences.filter(({ origin }) => origin?.rollout === order.id);
    if (this.isShuttingDown) return checking('reboots');
    if (this.#isDue(order)) {
      // Units and drivers can need the reboot.
      const obstacle = own.find(
        ({ name, reason }) => !/^(?:services|gpu) /u.test(name) && !isUnfinished(reason),
      );
      return obstacle === undefined ? this.#reboot(order) : failed(lineOf(obstacle));
    }
    if (rollout !== undefined) {
      const unchanged = own.find(({ reason }) => reason.code === 'needsReboot');
      if (unchanged !== undefined) return failed(`${lineOf(unchanged)}, although the node has rebooted`);
      // A reboot affects all units.
      const units = UNIT.all(items).map(({ unit }) => unit);
      const { started, named } = outcome.rolloutUnits;
      return checkWave(host, rollout, { ...outcome, rolloutUnits: { started, named: [...named, ...units] } });
    }
    const isDrained = existsSync(`${host.state}/drained`);
    if (order.phase === 'wait' && order.boot !== bootId(host))
      return checking(isDrained ? 'is drained' : 'waits for its reboot');
    const broken = outcome.differences.find(
      ({ origin, reason }) => origin?.undoes !== undefined && origin.since >= order.id && isFailure(reason),
    );
    const failure = isDrained ? ((broken && lineOf(broken)) ?? (await runHook(host, 'health'))) : undefined;
    return failure === undefined ? { state: 'passed', text: '' } : failed(failure);
  }

  /** Runs `idle` also if it has run before the change, because a person can have resumed the node since. */
  async #reboot({ id }: Order): Promise<WaveCheck> {
    const host = this.#host;
    if (!hasHook(host, 'idle')) return failed('cannot reboot: the node has no hook idle');
    const { ended, failure } = (this.#idle ??= new IdleHook(host, id, 'reboot'));
    if (!ended.aborted) return checking('waits until it is idle');
    this.#idle = undefined;
    if (failure !== undefined) return failed(failure);
    return withLock(host, 'lock', async () => {
      rmSync(this.#duePath);
      syncPath(host.state);
      say(
        this.#canReboot
          ? `rebooting for entry ${String(id)}`
          : 'reboot this system now: pact-node does so only with systemd, and never with --root',
      );
      const result = this.#canReboot
        ? await host.programs.run('systemctl', ['--no-block', 'reboot'])
        : undefined;
      // The shutdown can end systemctl with a signal.
      if (result !== undefined && result.status > 0 && result.status < 128) {
        writeDurably(this.#duePath, String(id));
        return failed(`cannot reboot\n${result.output}`);
      }
      this.#shutdownEnds = process.uptime() + SHUTDOWN_SECONDS;
      return checking('reboots');
    });
  }
}
