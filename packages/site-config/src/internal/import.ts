/** Only for the packages of pact-journal. These names can change in any release. */
export { readSource } from '../import/read.ts';
export { wantedBy, type Settings, type Wanted } from '../import/scopes.ts';
export { Omissions } from '../import/source.ts';
export { readHardwareList, type ListedNode } from '../import/hardware-list.ts';
