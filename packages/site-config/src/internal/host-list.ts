/** Only for the packages of pact-journal. These names can change in any release. */
export { collectHosts, nodeNamed, oneHost, onlyOne, parseHostList } from '../input/host-list.ts';
