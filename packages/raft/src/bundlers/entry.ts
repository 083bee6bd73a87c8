/** Bundlers get this file for `#node-cron`. It must be an ES module, and the choice must be CommonJS. */
export { createTask } from './node-cron.ts';
