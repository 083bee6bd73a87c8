export * from './deprecated-internals.ts';
