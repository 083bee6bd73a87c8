/**
 * `node scripts/disaster.mjs [--rounds 50] [--seed S] [--s3]`: kills all members of a cluster under load, deletes their
 * directories, and restores the backup into a new cluster. Moments and restore targets are random.
 */
import { runSource } from './lib/workspace.mjs';

runSource('tests/system/backup/disaster-rounds.ts');
