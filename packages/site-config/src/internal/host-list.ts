/** Only for the packages of pact-journal. These names can change in any release. */
export { isSiteConfigError } from '../errors.ts';
export { NodeBudget } from '../input/name-ranges.ts';
export { collectHosts, groupsIn, nodesNamed, oneHost, onlyOne, parseHostList } from '../input/host-list.ts';
