/**
 * Corrects the stored entry numbers after the journal was restored.
 *
 * The node compares entry numbers to find the change that caused a problem, and to see which losses were accepted. A restored
 * journal uses lost numbers again, so old changes would look newer than the next ones. This lowers each stored number to just
 * below the first bundle of the new history. It is idempotent, so an interrupted run can repeat it.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { loadSigns, saveSigns } from '../signs/memory.ts';
import { loadRecords, saveRecords, type Origin } from '../state/records.ts';
import { readLines } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { UnitMemory } from '../units/memory.ts';
import { loadTrials, saveTrials } from './trial.ts';

function update<Value>(map: Map<string, Value>, change: (value: Value) => Value): void {
  for (const [key, value] of map) map.set(key, change(value));
}

const mapValues = <Value>(
  table: Readonly<Record<string, Value>>,
  change: (value: Value) => Value,
): Record<string, Value> =>
  Object.fromEntries(Object.entries(table).map(([key, value]) => [key, change(value)]));

/** The arguments come from the header of the new history's first bundle. The caller holds the lock. */
export function renumberEntries(host: Host, sequence: number, presentRollout: number | undefined): void {
  const lower = (entry: number): number => Math.min(entry, sequence - 1);
  const lowerOrigin = ({ since, rollout, undoes }: Origin): Origin => ({
    since: lower(since),
    rollout: rollout === presentRollout ? rollout : undefined,
    undoes: undoes && lower(undoes),
  });
  const withOrigin = <Value extends { readonly origin: Origin }>(value: Value): Value => ({
    ...value,
    origin: lowerOrigin(value.origin),
  });

  const units = new UnitMemory(host);
  for (const map of [units.lastRan, units.failedBefore]) update(map, lower);
  for (const map of [units.owed, units.failedStops]) update(map, lowerOrigin);
  update(units.started, withOrigin);
  units.save();

  const signs = loadSigns(host);
  if (signs !== undefined)
    saveSigns(host, {
      ...withOrigin(signs),
      signs: mapValues(signs.signs, (sign) => ({
        ...withOrigin(sign),
        gainedAt: sign.gainedAt && lower(sign.gainedAt),
      })),
      accepted: mapValues(signs.accepted, lower),
      wave: presentRollout === undefined ? undefined : signs.wave && withOrigin(signs.wave),
    });

  const trials = loadTrials(host);
  if (trials.held !== undefined) saveTrials(host, { ...trials, held: trials.held.map(withOrigin) });

  const [firstEntry] = readLines(`${host.run}/fresh`);
  if (firstEntry !== undefined) writeFileSync(`${host.run}/fresh`, `${String(lower(Number(firstEntry)))}\n`);

  if (!existsSync(`${host.state}/records.json`)) return;
  const state = loadRecords(host, true);
  update(state.jobs, withOrigin);
  update(state.records, (record) => ({
    ...withOrigin(record),
    began: lower(record.began),
    harmedBy: record.harmedBy && lowerOrigin(record.harmedBy),
    earlier: record.earlier?.map((version) => ({ ...version, replacedAt: lower(version.replacedAt) })),
  }));
  state.deferrals &&= mapValues(state.deferrals, (each) => ({ ...each, since: lower(each.since) }));
  saveRecords(host, { ...state, withoutStoresUntil: lower(state.withoutStoresUntil) });
}
