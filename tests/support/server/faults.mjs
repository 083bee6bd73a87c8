/** Loaded into a server with `--import`. Causes a fault while the folder `$FAULTS` has a file with its name. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { env } from 'node:process';
import { isMainThread, Worker } from 'node:worker_threads';

const { existsSync, openSync, readFileSync } = fs;
const { statfs } = fs.promises;
const file = (name) => join(env.FAULTS ?? '', name);
const happens = (name) => existsSync(file(name));
const number = (name) => Number(readFileSync(file(name), 'utf8'));

/**
 * `slow-disk`: the duration of a sync in ms. Without this fault, a sync takes no time, even if the real disk is busy.
 */
fs.fdatasync = (_descriptor, done) => {
  setTimeout(done, happens('slow-disk') ? number('slow-disk') : 0, null);
};

/** `no-room-for-snapshots`: the disk has no space for snapshots. `no-descriptors`: the log cannot create files. */
fs.openSync = (path, flags, mode) => {
  const isOfSnapshot = String(path).includes('/snapshots/');
  if (flags === 'wx+' && isOfSnapshot && happens('no-room-for-snapshots'))
    throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC', errno: -28 });
  if (flags === 'wx+' && !isOfSnapshot && happens('no-descriptors'))
    throw Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE', errno: -24 });
  return openSync(path, flags, mode);
};

/** `free-mib`: the free space on a disk of 100 GiB. */
fs.promises.statfs = async (path) => {
  if (!happens('free-mib')) return statfs(path);
  return { bsize: 2 ** 20, blocks: 100 * 2 ** 10, bavail: number('free-mib') };
};
syncBuiltinESMExports();

/** `no-overlays`: the thread that compresses overlays fails. */
const { postMessage } = Worker.prototype;
Worker.prototype.postMessage = function (...message) {
  if (happens('no-overlays')) void this.terminate();
  else postMessage.apply(this, message);
};

/** `defect`: a bug that throws when the state of a compute node is read. */
if (isMainThread) {
  const { JournalState } = await import('@pact-journal/journal-state');
  const { nodeState } = JournalState.prototype;
  JournalState.prototype.nodeState = function (nodeId) {
    if (happens('defect')) throw new TypeError('Cannot read properties of undefined');
    return nodeState.call(this, nodeId);
  };
}

/** `no-fleet`: a bug that throws when the conditions of the compute nodes are collected. */
if (isMainThread) {
  const { Fleet } = await import('@pact-journal/fleet/internal/server');
  const { all } = Fleet.prototype;
  Fleet.prototype.all = function () {
    return happens('no-fleet') ? Promise.reject(new TypeError('nodes is not iterable')) : all.call(this);
  };
}

/** `long-silence`: members that do not respond have not done so for an hour. */
if (isMainThread) {
  const { SilentMembers } = await import('../../../apps/journal-server/src/server/raft/silent-members.ts');
  const { alarms } = SilentMembers.prototype;
  SilentMembers.prototype.alarms = function (silent, nowMs) {
    const now = alarms.call(this, silent, nowMs);
    return happens('long-silence') ? alarms.call(this, silent, nowMs + 3_600_000) : now;
  };
}

/** `no-memory`: the heap is nearly full. */
if (isMainThread) {
  const { MemoryGuard } = await import('../../../apps/journal-server/src/server/alarms/memory-guard.ts');
  const { refusal } = MemoryGuard.prototype;
  const use = (usedBytes) => ({ usedBytes, limitBytes: 2 ** 32 });
  MemoryGuard.prototype.refusal = function (...all) {
    this.measured({ heap: use(happens('no-memory') ? 2 ** 32 : 0), machine: use(0) });
    return refusal.apply(this, all);
  };
}
