/** Only for the packages of pact-journal. These names can change in any release. */
export { sizeBytesMaxOf } from '../apply/commands.ts';
export { missingFeature } from '../apply/features.ts';
