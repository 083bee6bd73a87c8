/** Only for the packages of pact-journal. These names can change in any release. */
export { convertFile, templatesIn } from '../jinja/files.ts';
export { readSource, readSourceAt } from '../import/read.ts';
