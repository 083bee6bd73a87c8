/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export { backoffMs } from '@pact-journal/utilities/internal/timing';
export * as firstRelease from './first-release/index.ts';
export { ConnectionPool, isServiceError, type PooledConnection } from './pool.ts';
export * as reads from './reads.ts';
