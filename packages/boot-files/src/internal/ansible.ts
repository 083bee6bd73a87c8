/** Only for the packages of pact-journal. These names can change in any release. */
export {
  attempt,
  DICT_ATTRIBUTE,
  extentOf,
  fail,
  FailedValue,
  fitting,
  Float,
  isMap,
  isRange,
  LazyDict,
  Printable,
  Undefined,
  used,
  type Dict,
} from '../templates/ansible/data.ts';
export { filterName, FILTERS } from '../templates/ansible/filters.ts';
export { parseExactly } from '../templates/ansible/formats.ts';
export {
  CONNECTION_SETTING,
  FROM_ROLES,
  GROUP_ORDER,
  hostVariables,
  isFact,
  isNeverImported,
  OF_PLAYBOOK,
  ONLY_SETTINGS,
  unknownHost,
  VALUE_TYPES,
  withoutQuotes,
} from '../templates/ansible/hosts.ts';
export { compilePattern } from '../templates/ansible/pattern.ts';
export { AnsibleRendering } from '../templates/ansible/rendering.ts';
export { parserOf, problemOf } from '../templates/syntax.ts';
export { naturally } from '../templates/values.ts';
