/** The rules that the health of an embedded member and the alarms of the server share. */
export { Durations } from '../runtime/health/durations.ts';
export { listMembers } from '../runtime/health/problem.ts';
export type { ProblemSource } from '../runtime/health/problem.ts';
export { readiness } from '../runtime/health/readiness.ts';
export type { ReadinessSources } from '../runtime/health/readiness.ts';
export { redundancyOf, silentMembers } from '../runtime/health/redundancy.ts';
export type { Redundancy } from '../runtime/health/redundancy.ts';
