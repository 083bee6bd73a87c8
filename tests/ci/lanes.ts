/**
 * Limits how many suites of one kind run at the same time.
 *
 * turbo starts each task as soon as its dependencies are done, and has only one limit for all tasks. But suites with real
 * servers must not overload the host, whereas a suite that only computes should use every idle moment. So a task first
 * waits for a place in its lane.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { basename, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

/** The number of places in each lane. */
const PLACES = {
  /** Other suites, or the second stage, wait for these. */
  setup: 3,
  /** These start members and commands, and wait for about half of the time. */
  members: 2,
  /** These load the host most, and share root's limit of inotify instances. Each also takes a place in `members`. */
  containers: 1,
  /** These have no timeouts, so they run with a low priority. */
  background: 2,
} as const;

export type Lane = keyof typeof PLACES;

const RETRY_MS = 500;

/** Returns the sockets that hold `count` places. If fewer are free, it takes none, so that two tasks never wait for each other. */
async function takePlaces(directory: string, lane: Lane, count: number): Promise<Server[]> {
  const sockets: Server[] = [];
  for (let place = 0; place < PLACES[lane] && sockets.length < count; place += 1) {
    const socket = createServer().listen(`\0${basename(directory)}/${lane}/${place}`);
    if (await once(socket, 'listening').catch(() => false)) sockets.push(socket.unref());
  }
  if (sockets.length === count) return sockets;
  for (const socket of sockets) socket.close();
  return [];
}

/**
 * Waits for one place or for all, and returns the function that frees them. The kernel frees them even if this process
 * is killed. Among the tasks that wait in `directory`, the lowest `rank` goes first.
 */
export async function enterLane(
  directory: string,
  lane: Lane,
  rank: number,
  places: 'one' | 'all' = 'one',
): Promise<() => void> {
  const queue = join(directory, 'lanes', lane);
  const ticket = join(queue, `${rank}-${process.pid}`);
  mkdirSync(queue, { recursive: true });
  writeFileSync(ticket, '');
  const isAhead = (name: string): boolean => {
    const [otherRank, pid] = name.split('-');
    return Number(otherRank) < rank && existsSync(`/proc/${pid}`);
  };
  for (;;) {
    await setTimeout(RETRY_MS);
    if (readdirSync(queue).some(isAhead)) continue;
    const sockets = await takePlaces(directory, lane, places === 'all' ? PLACES[lane] : 1);
    if (sockets.length === 0) continue;
    rmSync(ticket);
    return () => sockets.forEach((socket) => socket.close());
  }
}
