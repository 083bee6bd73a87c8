/** A typed client of the pact journal. */
export { JournalClient } from './client.ts';
export { isJournalClientError, JournalClientError } from './errors.ts';
export type { ArchiveListener } from './operation-pages.ts';
export type { JournalClientErrorCode, JournalClientErrorDetails } from './errors.ts';
export type {
  AppendOptions,
  AssignOptions,
  CallOptions,
  CommitOptions,
  ConfigOptions,
  JournalClientOptions,
  MemberCallOptions,
  PreviewOptions,
  ReadConsistency,
  StoreContentOptions,
  UnconfirmedRead,
  WatchOptions,
  WriteOptions,
} from './options.ts';
export type { ChangeRequest, SubmitOptions, SubmitResult } from './submit/types.ts';
export type { Configuration } from './commit.ts';
export type { CommitTarget, ConfigTarget, WatchTarget } from './target.ts';
export type { WatchedChange } from './watch.ts';
export type * from './types.ts';
export type { BlamedItem, NodeDetail, OverlayInfo } from '@pact-journal/journal-proto';
export { openSpool } from './spool/spool.ts';
export type { Spool, SpoolEvent, SpoolOptions, SpoolStatus } from './spool/spool.ts';
