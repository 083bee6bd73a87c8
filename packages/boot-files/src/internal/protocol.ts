/**
 * The protocol between the members and `pact-node`, which docs/internals/node-protocol.md describes. Only for the packages of
 * pact-journal. These names can change in any release.
 */
export * from '@pact-journal/journal-state/internal/reasons';
export * from '@pact-journal/journal-state/internal/signs';
export * as field from '../protocol/fields.ts';
export * from '../protocol/header.ts';
export * from '../protocol/history.ts';
export * from '../protocol/http.ts';
export * from '../protocol/items.ts';
export * from '../protocol/lines.ts';
export * from '../protocol/refusals.ts';
export * from '../protocol/update-states.ts';
export * from '../protocol/updates.ts';
export { VERSION_PATH } from '../system-file.ts';
export type { SlurmOutage, SlurmReport } from '../protocol/slurm-report.ts';
