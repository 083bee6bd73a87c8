/** Decides when data is too old to be trusted. */
import { useEffect, useState } from 'preact/hooks';
import type { Reading } from './api.ts';

/** Data is old if its next answer is this late. */
const LATE_MS = 8_000;

/** Returns the time in ms since 1970, and renders again every second. */
export function useNow(): number {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 1_000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}

/** Returns true if the data can change, and the newest request for it has failed or is late. */
export function useIsOld({ error, arrivedMs, everyMs }: Reading<unknown>): boolean {
  const [, setLate] = useState(0);
  const dueMs = arrivedMs === undefined || everyMs === undefined ? Infinity : arrivedMs + everyMs + LATE_MS;
  useEffect(() => {
    if (dueMs === Infinity) return undefined;
    const timer = setTimeout(() => setLate(dueMs), dueMs - Date.now() + 50);
    return () => clearTimeout(timer);
  }, [dueMs]);
  return dueMs !== Infinity && (error !== undefined || Date.now() >= dueMs);
}
