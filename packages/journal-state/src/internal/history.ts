export { bisect } from '../bisect.ts';
export type { ActivityBatch, NodeActivity } from '../activity-types.ts';
export { activityOf, entryTypesLike, parseActivityBatch, recordTypeOf } from '../parse/activity.ts';
export { HistoryReadError, isColdSection } from '../past/cold-store.ts';
export type { InventoryQueries } from '../query/inventory.ts';
export type { Shortlist, Stretch } from '../query/scan.ts';
export type { SealedRecords } from '../query/sealed.ts';
export { timelineOf, type TimelineRow } from '../query/timeline.ts';
export type { ValueChange, ValueInEffect, ValueSearch } from '../query/value-history.ts';
export { hasKind, mentions } from '../query/search.ts';
export { restoresVersions } from '../query/written/declarations.ts';
export {
  isEmpty,
  type LogReader,
  type LogReaderOptions,
  type LogRights,
} from '../query/written/log-reader.ts';
