/** Text in the format of etcd's Raft library. The conformance scripts compare that text. */
export {
  describeConfig,
  describeEntries,
  describeError,
  describeMessage,
  describeProgress,
  describeProgressMap,
  describeReady,
  describeSnapshot,
  describeTarget,
  ROLE_NAMES,
} from './describe.ts';
export { renderEvent } from './log-line.ts';
export type { LogLevel, LogLine } from './log-line.ts';
export { describeMajority } from './majority.ts';
export { quoteBytes } from './quote.ts';
