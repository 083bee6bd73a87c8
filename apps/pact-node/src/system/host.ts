/** The system on which the program works: the running one, or an image. Tests pass a folder and a model of the programs. */
import { existsSync } from 'node:fs';
import { hostname, release, totalmem } from 'node:os';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { STARTED_MS, SYSTEM_CLOCK, type NodeClock } from './clock.ts';
import { SYSTEM_NETWORK, type NodeNetwork } from './network.ts';
import { SYSTEM_PROGRAMS, type Programs } from './programs.ts';

export interface Host {
  /** The real path of an image, or an empty text. It precedes each path of the node. */
  readonly root: string;
  /** The state folder. It is on the root file system, because the initramfs has mounted no other. */
  readonly state: string;
  /** A folder that lasts until the next boot. */
  readonly run: string;
  /** The system has not started yet, as in a chroot of the initramfs. */
  readonly isOffline: boolean;
  /** Other units wait for this process. */
  readonly isBooting: boolean;
  /** This is the system that runs. */
  readonly isLive: boolean;
  /** A directory that only poses as a node: see apply/test-node.ts. */
  readonly isTestNode?: boolean;
  readonly hasSystemd: boolean;
  readonly isRoot: boolean;
  readonly programs: Programs;
  readonly clock: NodeClock;
  readonly network: NodeNetwork;
  /** The start of this process, in ms since 1970. */
  readonly startedMs: number;
  /** Reports to the journal what holds up a boot. */
  readonly noteDelay?: (text: string) => unknown;
  /** What runs this process, also if it works on an image. `proc` is the folder /proc. */
  readonly kernel: {
    readonly proc: string;
    readonly architecture: NodeJS.Architecture;
    hostname(): string;
    release(): string;
    memoryBytes(): number;
    /** Returns the clock of systemd's timestamps. Unlike the uptime, it stops during a suspend. */
    monotonicSeconds(): number;
  };
}

export const stateFolderIn = (root: string): string => `${root}/etc/pact/state`;

export function hostAt(root: string, { isOffline = false, isBooting = false } = {}): Host {
  const isLive = root === '' && !isOffline;
  return {
    root,
    state: stateFolderIn(root),
    run: `${root}/run/pact-node`,
    isOffline,
    isBooting,
    isLive,
    hasSystemd: isLive && existsSync('/run/systemd/system'),
    isRoot: process.getuid?.() === 0,
    programs: SYSTEM_PROGRAMS,
    clock: SYSTEM_CLOCK,
    network: SYSTEM_NETWORK,
    startedMs: STARTED_MS,
    kernel: {
      proc: '/proc',
      architecture: process.arch,
      hostname,
      release,
      memoryBytes: totalmem,
      monotonicSeconds: () => Number(process.hrtime.bigint()) / 1e9,
    },
  };
}

/** Returns a text that differs with each boot. An image has none. */
export const bootId = ({ root }: Host): string | undefined =>
  readText(`${root}/proc/sys/kernel/random/boot_id`)
    ?.replaceAll(/[^\da-f]/gu, '')
    .slice(0, 12);
