/** Only for the packages of pact-journal. These names can change in any release. */
export { readHardwareList, type ListedNode } from '../import/hardware-list.ts';
export { wantedBy, type Wanted } from '../import/scopes.ts';
export { Omissions, type Settings } from '../import/source.ts';
export { siteOf } from '../import/to-site.ts';
