/** Only for the packages of pact-journal. These names can change in any release. */
export { parseInterface } from '../kinds/network.ts';
export { ArchiveCheck } from '../left-out.ts';
export { problemOfItem } from '../malformed.ts';
export type { OmittedItem } from '../system-file.ts';
