/**
 * Chooses a build of node-cron. The CommonJS build of node-cron needs `__filename` as it loads, and the other
 * build needs `import.meta.url`. A bundle has only one of them, so the choice is made when it runs.
 */
import type * as NodeCron from 'node-cron';

const chosen: unknown =
  typeof __filename === 'string' ? require('node-cron') : require('./node-cron-module.js');

export const createTask: typeof NodeCron.createTask = (chosen as typeof NodeCron).createTask;
