/** The limit of nesting, for the packages that read users' JSON, YAML and TOML. */
export { NESTING_MAX, TOO_DEEP, tooDeepAt } from '../nesting.ts';
