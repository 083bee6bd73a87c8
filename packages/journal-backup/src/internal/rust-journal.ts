/** Only for the packages of pact-journal. These names can change in any release. */
export { findRustJournal, listIfThere } from '../rust-journal/directory.ts';
export { importRustJournal, type RustImport } from '../rust-journal/import.ts';
