/** A rollback in waves is stored as an ordinary commit. Its `policy_ref` marks it as a rollback, in a form that all releases store. */

export const rollbackReference = (target: number): string => `rollback:${String(target)}`;

/** Returns the entry to which the rollback returns, or undefined for any other reference. */
export function rollbackTargetIn(reference: string | null | undefined): number | undefined {
  const [, target] = /^rollback:(-?\d+)$/u.exec(reference ?? '') ?? [];
  return target === undefined ? undefined : Number(target);
}
