/** What worked before the last change. It is durable before the first step, so it outlasts this process and a reboot. */
import { existsSync, rmSync } from 'node:fs';
import type { Origin } from '../state/records.ts';
import { readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';

export interface ExpectedSign {
  readonly kind: string;
  readonly subject: string;
  readonly facts: unknown;
  /** The change that is to blame for a loss. */
  readonly origin: Origin;
  /** `unread`: there was no reading since the change or the boot. `awaited`: it still starts. */
  readonly state: 'unread' | 'awaited' | 'present' | 'lost';
  /** The entry with which it has begun to work, if this node has seen that. */
  readonly gainedAt?: number | undefined;
}

export interface SignMemory {
  readonly format: typeof FORMAT;
  /** The newest change. */
  readonly origin: Origin;
  /** See `SignReading`. */
  readonly changed: readonly string[];
  /** By their names. */
  readonly signs: Readonly<Record<string, ExpectedSign>>;
  /** The reason for each sign or kind that the node could not check for this change. */
  readonly unchecked?: Readonly<Record<string, string>> | undefined;
  /** The newest entry with which each loss was accepted. */
  readonly accepted: Readonly<Record<string, number>>;
  /** The entry that has taken the node out of the cluster. */
  readonly retiredAt?: number | undefined;
  readonly boot: string | undefined;
  /** The uptime until which signs can be missing after a boot. */
  readonly bootEnds?: number | undefined;
  readonly wave?: Wave | undefined;
}

export interface Wave {
  readonly origin: Origin;
  /** The names of the items that differed before it. */
  readonly differed: readonly string[];
  /** The uptime at which the healthy time is over. Undefined until it has begun. */
  readonly ends?: number | undefined;
  /** The signs are watched until this uptime too, because a slow unit or mount can delay the healthy time. */
  readonly watchEnds?: number | undefined;
  /** Digests of the stamps at the last look, by the kinds. */
  readonly stamps?: Readonly<Record<string, string | undefined>> | undefined;
}

export const FORMAT = 1;

const pathsOf = ({ state, run }: Host): readonly [disk: string, memory: string] => [
  `${state}/signs.json`,
  `${run}/signs.json`,
];

/** Ignores a damaged file and another format: the next change makes a new reading. */
export function loadSigns(host: Host): SignMemory | undefined {
  const [disk, memory] = pathsOf(host);
  const stored = (readJson(memory) ?? readJson(disk)) as Partial<SignMemory> | null | undefined;
  return stored?.format === FORMAT ? (stored as SignMemory) : undefined;
}

/** They stay in memory if the disk is full or read-only. */
export function saveSigns(host: Host, signs: SignMemory): void {
  const [disk, memory] = pathsOf(host);
  try {
    writeDurably(disk, JSON.stringify(signs));
    if (existsSync(memory)) rmSync(memory);
  } catch {
    writeDurably(memory, JSON.stringify(signs));
  }
}
