/** Only for the packages of pact-journal. These names can change in any release. */
export { tomlReason } from '../input/toml-reason.ts';
export { visibleJson, visibleText } from '../output/visible.ts';
