export * from './builders.ts';
export { JournalFixture, restoreFrom } from './fixture.ts';
export { ReferenceModel, plainConfigAt, unsetKeys } from './model.ts';
export type { PlainConfig } from './model.ts';
