/** Text in the format of etcd's Raft library, which the conformance scripts compare. Not part of the package. */
export {
  describeConfig,
  describeEntries,
  describeError,
  describeMessage,
  describeProgressMap,
  describeReady,
  ROLE_NAMES,
} from './describe.ts';
export { renderEvent } from './log-line.ts';
export type { LogLevel } from './log-line.ts';
export { describeMajority } from './majority.ts';
export { quoteBytes } from './quote.ts';
