/** systemd checks the conditions of a unit only when it starts it. A change can fulfil one, so the node asks again. */
import type { Scene } from '../scene.ts';
import type { Origin } from '../state/records.ts';
import { declaredStates, isDeclaredOff, type UnitMemory } from './memory.ts';
import { isRunning, isSkipped, isStarting, showUnits } from './systemd.ts';

/** Starts the skipped units that are declared as enabled, or ran earlier. Returns true if systemd has not skipped one again. */
export async function startSkipped(
  { host, bundle }: Scene,
  memory: UnitMemory,
  origin: Origin,
): Promise<boolean> {
  const names = [
    ...[...declaredStates(bundle)].flatMap(([unit, state]) =>
      state === 'enabled' && memory.lastRan.get(unit) !== origin.since ? unit : [],
    ),
    ...[...memory.lastRan].flatMap(([unit, since]) => (since < origin.since ? unit : [])),
  ];
  const skipped = names
    .map(await showUnits(host, names))
    .filter((unit) => isSkipped(unit) && unit.UnitFileState === 'enabled' && !isDeclaredOff(bundle, unit.Id))
    .map(({ Id }) => Id);
  if (skipped.length === 0) return false;
  // Most attempts have no effect, so they are not recorded.
  await host.programs.run('systemctl', ['start', '--', ...skipped]);
  const started = skipped.map(await showUnits(host, skipped)).filter((unit) => !isSkipped(unit));
  for (const unit of started) {
    const cameUp = isRunning(unit) || isStarting(unit);
    memory.started.set(unit.Id, { origin, atSeconds: host.clock.uptime(), restarts: 0, cameUp });
  }
  return started.length > 0;
}
