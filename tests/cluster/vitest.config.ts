/** main.ts starts vitest with this configuration, after it has built the image. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** A group waits for part of its time. More groups than this only slow each other down, and use more CPU time in total. */
const GROUPS_PER_CORE = 1.5;
/** All containers share root's limit of inotify instances, and systemd does not boot without one. */
const INOTIFY_INSTANCES_PER_GROUP = 40;
const instances = Number(readFileSync('/proc/sys/fs/inotify/max_user_instances', 'utf8'));
const groupsMax = Math.min(GROUPS_PER_CORE * availableParallelism(), instances / INOTIFY_INSTANCES_PER_GROUP);

export default defineConfig({
  test: {
    include: ['tests/cluster/suite.ts'],
    reporters: ['verbose', './scripts/lib/summary-reporter.mjs'],
    maxConcurrency: Math.max(1, Math.floor(groupsMax)),
    // Each command and each wait of a check has its own timeout.
    testTimeout: 0,
    hookTimeout: 0,
  },
});
