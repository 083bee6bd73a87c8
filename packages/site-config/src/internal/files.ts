/** Only for the packages of pact-journal. These names can change in any release. */
export {
  ACCOUNT_FIELDS,
  accountIn,
  accountPath,
  isAccountTable,
  passwordPath,
  type AccountTable,
} from '../input/accounts.ts';
export { documentOf, sameItem } from '../input/configuration.ts';
export { checkedDelta, deltaOfDocument, readDelta } from '../input/delta-input.ts';
export { doubtsAbout } from '../input/fields/doubts.ts';
export { FILE_FIELDS, fileOf } from '../input/fields/file.ts';
export { isFolder } from '../input/source-folder.ts';
export { KINDS, MOUNT_FIELDS } from '../input/fields/kinds.ts';
export { parseAssignment, typedPolicyFields } from '../input/fields/policy.ts';
export { isTable, type Table } from '../input/fields/values.ts';
export { FORMATS, parseFormat, type Format } from '../input/formats.ts';
export { parseJson, readInput } from '../input/input.ts';
export { checkFilePath, NewFiles, type MissingFile, type SecretFlags } from '../input/new-files.ts';
export { toPactTables } from '../input/pact-tables.ts';
export { variablePath } from '../input/variables.ts';
export { checkWellFormed } from '../input/well-formed.ts';
export { LINE_FORMATS, writeDocument, writeLines } from '../output/documents.ts';
export { readSite, type Site } from '../site.ts';
export { keyOfPart } from '../input/fields/edits.ts';
