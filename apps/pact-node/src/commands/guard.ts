/** The command guard. It starts early in a boot, and also runs in emergency mode. */
import { accessSync, constants } from 'node:fs';
import { loadStored } from '../bundle/store.ts';
import { loadBootTrial, lookAtBoot, noteBootsWithChanges, saveBootTrial } from '../follow/boot-guard.ts';
import { beginBoot, confirmBoot, holdBoot } from '../follow/boot-trial.ts';
import { runBundle } from '../follow/configuration.ts';
import type { FollowAction, ResultOf } from '../follow/decide/model.ts';
import { Driver, type BootHandlers } from '../follow/driver.ts';
import { loadTrials, saveTrials } from '../follow/trial.ts';
import type { Invocation } from '../invocation.ts';
import { ExitError } from '../messages.ts';
import { DEFAULTS, readSettings } from '../settings.ts';
import { bootId, hostAt } from '../system/host.ts';
import { withLock } from '../system/lock.ts';

class Guard extends Driver implements BootHandlers {
  readonly #seconds: number;

  constructor(invocation: Invocation, seconds: number) {
    super(invocation);
    this.#seconds = seconds;
  }

  beginBoot(): Promise<ResultOf<'beginBoot'>> {
    const [{ host }, seconds] = [this, this.#seconds];
    return withLock(host, 'lock', async () => {
      const trial = beginBoot(loadBootTrial(host), loadTrials(host), bootId(host));
      if (trial.wentBack === bootId(host)) return { phase: 'back', seconds };
      const header = trial.trying && loadStored(host)?.bundle.header;
      // In an emergency, the node has not applied the stored bundle, and administrators repair it by hand.
      if (header === undefined || header.mode === 'emergency') return { phase: 'none', seconds };
      try {
        accessSync(host.state, constants.W_OK);
      } catch {
        // A wrong line for the root file system leaves it read-only. With a source, mount does not read that line.
        await host.programs.run('mount', ['--options', 'remount,rw', 'none', '/']);
      }
      saveBootTrial(host, trial);
      return { phase: 'trying', seconds, order: header.reboot };
    });
  }

  lookAtBoot(): Promise<ResultOf<'lookAtBoot'>> {
    return lookAtBoot(this.host);
  }

  confirmBoot(): Promise<void> {
    const { host } = this;
    return withLock(host, 'lock', () =>
      saveBootTrial(host, confirmBoot(loadBootTrial(host), loadTrials(host))),
    );
  }

  /** It changes the files as the initramfs does, because no unit can be relied on. */
  async takeBackBoot({ failure }: FollowAction<'takeBackBoot'>): Promise<ResultOf<'takeBackBoot'>> {
    const host = hostAt('', { isOffline: true });
    return withLock(host, 'lock', async () => {
      const bundle = loadStored(host)?.bundle;
      if (bundle === undefined || bundle.header.mode === 'emergency') return { mustReboot: false };
      const trials = holdBoot(loadBootTrial(host), loadTrials(host), bundle, failure);
      if (trials === undefined) return { mustReboot: false };
      saveTrials(host, trials);
      await runBundle(host, bundle, { task: 'follow', undoes: trials.held?.at(-1)?.origin.since });
      saveBootTrial(host, { boot: bootId(host), wentBack: bootId(host) });
      return { mustReboot: true };
    });
  }

  async rebootNow(): Promise<void> {
    const failure = await this.restart('rebooting with the last confirmed configuration');
    if (failure !== undefined) throw new ExitError(3, `cannot reboot: ${failure}`);
  }
}

export async function commandGuard(invocation: Invocation): Promise<number> {
  if (!invocation.host.hasSystemd || invocation.hasRootOption === true)
    throw new ExitError(2, 'guard works only on a system that boots with systemd');
  const { boot } = loadBootTrial(invocation.host);
  // No system has run from this disk yet, so a reboot could lose the way back.
  if (boot === undefined) return 0;
  if (boot !== bootId(invocation.host)) noteBootsWithChanges(invocation.host);
  // The change can have broken the settings.
  const { bootSeconds = Number(DEFAULTS.BOOT_SECONDS), confirmSeconds } =
    (await readSettings(invocation).catch(() => undefined)) ?? {};
  if (bootSeconds > 0 && confirmSeconds !== 0) await new Guard(invocation, bootSeconds).run('guard');
  return 0;
}
