/** Doubles the delay per failed attempt. The jitter of 25 % prevents that all nodes connect at the same time. */
export function backoffMs(attempts: number, minMs: number, maxMs = Infinity): number {
  return Math.round(Math.min(maxMs, minMs * 2 ** Math.min(attempts, 20)) * (0.75 + Math.random() / 2));
}
