/** Decides when a job is due. */
export { schedule } from 'node-cron';
