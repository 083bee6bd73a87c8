/**
 * After the loss of a leader, a node can take two shortcuts: it campaigns at the transport's signal, and repeats its reads as soon as
 * it knows the successor. Both would hide bugs in the timeouts behind them, so some simulations run without them.
 */
import { ReadTracker } from '../src/runtime/requests/read-tracker.ts';

/** From this seed on, every simulation has the shortcuts. Below it, one in six has them. */
const ALWAYS_FROM = 1_000_000;

export const hasShortcuts = (seed: number): boolean => seed >= ALWAYS_FROM || seed % 6 === 5;

/** Forwarded writes wait instead of failing, which would hide some bugs too. */
export const hasForwarding = (seed: number): boolean => seed >= ALWAYS_FROM || seed % 7 === 3;

const repeat: unknown = Reflect.get(ReadTracker.prototype, 'repeat');

/** A node has no option for this. Simulations run one after another, so they can share the class. */
export function setPromptReads(isOn: boolean): void {
  Reflect.set(ReadTracker.prototype, 'repeat', isOn ? repeat : () => undefined);
}
