/** Only for the packages of pact-journal. These names can change in any release. */
export { ArchiveCheck } from '../left-out.ts';
export { problemOfItem } from '../malformed.ts';
export { CHECK_OPTION } from '../mounts/mount.ts';
export { ATTRIBUTES, PARAMETERS, problemOfInterface, ROUTE_FIELDS } from '../network/attributes.ts';
export type { AttributeName, AttributeType } from '../network/attributes.ts';
export { parseInterface } from '../network/interface.ts';
export { isSystemFolder, problemOfDeclaredPath } from '../paths.ts';
export { Preparer } from '../templates/preparer.ts';
export { problemOfContent, syntaxOf } from '../templates/syntax.ts';
export { templatesOf } from '../templates/templates.ts';
export { fileSpecOf, type OmittedItem } from '../system-file.ts';
export { COMMAND_LINE_PATH, problemOfCommandLine } from '../command-line.ts';
export { deviceOf } from '../mounts/names.ts';
