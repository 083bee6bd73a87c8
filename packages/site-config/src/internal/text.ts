/** Only for the packages of pact-journal. These names can change in any release. */
export { tomlKeysIn, type LocatedKey } from '../input/toml-keys.ts';
export { tomlReason } from '../input/toml-reason.ts';
export { markSpaces, visibleJson, visibleLogLine, visibleText } from '../output/visible.ts';
