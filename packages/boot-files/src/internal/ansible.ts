/** Only for the packages of pact-journal. These names can change in any release. */
export {
  attempt,
  DigitKey,
  extentOf,
  fail,
  FailedValue,
  fitting,
  Float,
  isMap,
  LazyDict,
  Undefined,
  used,
  type Dict,
} from '../templates/ansible/data.ts';
export { filterName, FILTERS } from '../templates/ansible/filters.ts';
export { parseExactly } from '../templates/ansible/formats.ts';
export { GROUP_ORDER, hostVariables, isFact, VALUE_TYPES } from '../templates/ansible/hosts.ts';
export { compilePattern } from '../templates/ansible/pattern.ts';
export { AnsibleRendering } from '../templates/ansible/rendering.ts';
export { parserOf, problemOf } from '../templates/syntax.ts';
export { naturally } from '../templates/values.ts';
