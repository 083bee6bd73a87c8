/** Only for the packages of pact-journal. These names can change in any release. */
export { NodeBudget } from '../input/name-ranges.ts';
export {
  collectHosts,
  groupsIn,
  nodeNamed,
  nodesNamed,
  oneHost,
  onlyOne,
  parseHostList,
} from '../input/host-list.ts';
