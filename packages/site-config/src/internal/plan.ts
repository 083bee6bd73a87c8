/** Only for the packages of pact-journal. These names can change in any release. */
export { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
export { exportSite, withSiteTables } from '../output/site-folder.ts';
export { changesOf } from '../plan/changes.ts';
export { Draft, type KnownContent } from '../plan/draft.ts';
export { hasRange, mergedInterface, spreadRanges, storedInterface } from '../plan/interfaces.ts';
export { deltaFrom, FACTS_PATH, itemsIn, planSite } from '../plan/plan-site.ts';
export {
  byScope,
  nameOfKey,
  NOTHING_PRESENT,
  type PartScope,
  type Plan,
  type Present,
} from '../plan/present.ts';
export { omissionsOf, rehearse, type Omission, type Rehearsal } from '../plan/rehearse.ts';
export { addressConflicts } from '../plan/addresses.ts';
export { accountAt } from '@pact-journal/boot-files/internal/translation';
export { overridesOf, type Override } from '../plan/overrides.ts';
export { wholeSite } from '../plan/whole-site.ts';
