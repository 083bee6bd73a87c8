/** Only for the packages of pact-journal. These names can change in any release. */
export { ArchiveCheck } from '../left-out.ts';
export { problemOfItem } from '../malformed.ts';
export { CHECK_OPTION, FstabLine } from '../mounts/mount.ts';
export { ATTRIBUTES, PARAMETERS, problemOfInterface, ROUTE_FIELDS } from '../network/attributes.ts';
export type { AttributeName, AttributeType } from '../network/attributes.ts';
export { parseInterface } from '../network/interface.ts';
export { isSystemFolder, problemOfDeclaredPath } from '../paths.ts';
export { Preparer } from '../templates/preparer.ts';
export {
  excessOfData,
  ignoredWordSteps,
  isFromAnsible,
  problemOfContent,
  problemSteps,
  syntaxOf,
} from '../templates/syntax.ts';
export { renderedSteps, templatesOf } from '../templates/templates.ts';
export { fileSpecOf, type OmittedItem } from '../system-file.ts';
export { COMMAND_LINE_PATH, problemOfCommandLine } from '../command-line.ts';
export { deviceOf } from '../mounts/names.ts';
export { fileItems, generatedItem } from '../bundle/file-items.ts';
export type { ManifestItem } from '../bundle/item.ts';
export { mountItems, unitItems } from '../bundle/system-items.ts';
export { declaredFiles, REMOVED, type FileRules } from '../kinds/files.ts';
export { hostnameFile } from '../kinds/hostname.ts';
export { masksIn, UNIT_FOLDER, unitOf } from '../kinds/services.ts';
export { networkOf } from '../network/links.ts';
export { foldersOf } from '../paths.ts';
export type { Item } from '../system-file.ts';
export type { TemplateJournal } from '../templates/values.ts';
export {
  accountAt,
  GROUPS_FOLDER,
  hasTakeoverField,
  isPasswordHash,
  problemOfAccount,
  problemOfAccountFile,
  USERS_FOLDER,
} from '../kinds/accounts.ts';
export type { UnixGroup, UnixUser } from '../kinds/accounts.ts';
export { ANY_VERSION, NOT_INSTALLED, problemOfPackage } from '../kinds/packages.ts';
export { columnsOf, problemOfSysusers, SYSUSERS_PATH, sysusersIn } from '../kinds/sysusers.ts';
export { LOADED_PATHS } from '../kinds/loaded-paths.ts';
export type { RemoteRenderer } from '../templates/remote.ts';
export { renderRemotely } from '../templates/remote-site.ts';
export { applyOwnPatch, checksumsOfPieces } from '../bundle/own-patch.ts';
export { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
