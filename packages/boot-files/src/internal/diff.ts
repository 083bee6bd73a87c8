/** Only for the packages of pact-journal. These names can change in any release. */
export { lineDiff } from '../line-diff.ts';
