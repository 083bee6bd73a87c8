/** Only for the packages of pact-journal. These names can change in any release. */
export { parseInterface } from '../kinds/network.ts';
export { ArchiveCheck } from '../left-out.ts';
export { problemOfItem } from '../malformed.ts';
export { isSystemFolder } from '../paths.ts';
export { problemOfContent, syntaxOf } from '../templates/syntax.ts';
export { templatesOf } from '../templates/templates.ts';
export { fileSpecOf, type OmittedItem } from '../system-file.ts';
