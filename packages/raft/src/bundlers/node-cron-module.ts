export { createTask } from 'node-cron';
