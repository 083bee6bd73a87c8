export * as firstRelease from '../first-release/index.ts';
export * as reads from '../reads.ts';
