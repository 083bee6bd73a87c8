/** Only for the packages of pact-journal. These names can change in any release. */
export { ArchiveCheck } from '../left-out.ts';
export {
  accountAt,
  ANY_VERSION,
  ATTRIBUTES,
  CHECK_OPTION,
  columnsOf,
  COMMAND_LINE_PATH,
  deviceOf,
  FstabLine,
  GROUPS_FOLDER,
  hasTakeoverField,
  isPasswordHash,
  isSystemFolder,
  NOT_INSTALLED,
  PARAMETERS,
  problemOfAccount,
  problemOfAccountFile,
  problemOfCommandLine,
  problemOfDeclaredPath,
  problemOfInterface,
  problemOfPackage,
  problemOfSysusers,
  ROUTE_FIELDS,
  SYSUSERS_PATH,
  sysusersIn,
  unitOf,
  USERS_FOLDER,
  type AttributeName,
  type AttributeType,
  type UnixGroup,
  type UnixUser,
} from '@pact-journal/journal-state/internal/items';
export { parseInterface } from '../network/interface.ts';
export { Preparer } from '../templates/preparer.ts';
export { ignoredWordSteps, problemOfContent, problemSteps, syntaxOf } from '../templates/syntax.ts';
export { renderedSteps, templatesOf } from '../templates/templates.ts';
export { fileSpecOf, type OmittedItem } from '../system-file.ts';
export { fileItems, generatedItem } from '../bundle/file-items.ts';
export type { ManifestItem } from '../bundle/item.ts';
export { mountItems, unitItems } from '../bundle/system-items.ts';
export { declaredFiles, REMOVED, type FileRules } from '../kinds/files.ts';
export { hostnameFile } from '../kinds/hostname.ts';
export { masksIn, UNIT_FOLDER } from '../kinds/services.ts';
export { networkOf } from '../network/links.ts';
export { foldersOf } from '../paths.ts';
export type { Item } from '../system-file.ts';
export type { TemplateJournal } from '../templates/values.ts';
export { LOADED_PATHS } from '../kinds/loaded-paths.ts';
export type { RemoteRenderer } from '../templates/remote.ts';
export { renderRemotely } from '../templates/remote-site.ts';
export { applyOwnPatch, checksumsOfPieces } from '../bundle/own-patch.ts';
export { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
