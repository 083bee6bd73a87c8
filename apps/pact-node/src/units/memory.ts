/** What changes have done to the units since the boot. */
import { parseItem, UNIT } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import { cached } from '../scene.ts';
import type { ItemRecord, Origin } from '../state/records.ts';
import { readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';

export interface StartedUnit {
  readonly origin: Origin;
  /** Since the boot. */
  readonly atSeconds: number;
  readonly restarts: number;
  /** False if it has not run since, so no administrator has stopped it. */
  readonly cameUp: boolean;
}

type Stored = Readonly<Record<string, [string, never][] | undefined>>;

export class UnitMemory {
  readonly #path: string;
  #saved: string;
  /** The units that ran when the present run began. It is empty between runs, unless one was killed. */
  readonly before: Map<string, true>;
  /** The last entry before which each unit ran. */
  readonly lastRan: Map<string, number>;
  /** The first entry before which each failed unit had failed. */
  readonly failedBefore: Map<string, number>;
  /** The units that ran with each unit at its last job. systemd forgets a disabled unit when it stops. */
  readonly dependents: Map<string, readonly string[]>;
  /** The units that must run as soon as no declaration prevents it. */
  readonly owed: Map<string, Origin>;
  /** The units that a change has started, until they have proved healthy. */
  readonly started: Map<string, StartedUnit>;
  /** The units that run only because a started unit wants them. */
  readonly pulled: Map<string, true>;
  /** The units whose commands for the stop have failed in the last change. */
  readonly failedStops: Map<string, Origin>;

  constructor({ run }: Host) {
    this.#path = `${run}/units.json`;
    const stored = (readJson(this.#path) ?? {}) as Stored;
    this.before = new Map(stored['before']);
    this.lastRan = new Map(stored['lastRan']);
    this.failedBefore = new Map(stored['failedBefore']);
    this.dependents = new Map(stored['dependents']);
    this.owed = new Map(stored['owed']);
    this.started = new Map(stored['started']);
    this.pulled = new Map(stored['pulled']);
    this.failedStops = new Map(stored['failedStops']);
    this.#saved = this.#text();
  }

  save(): void {
    const text = this.#text();
    if (text !== this.#saved) writeDurably(this.#path, text);
    this.#saved = text;
  }

  #text(): string {
    return JSON.stringify(this, (_, value: unknown) => (value instanceof Map ? [...value] : value));
  }
}

export const declaredStates = cached(
  ({ items }: Bundle) => new Map(UNIT.all(items).map(({ unit, state }) => [unit, state])),
);

/** Returns true if the present or the last declaration in this record masks its unit. */
export const hasMasked = (record: ItemRecord | undefined): boolean =>
  [record?.line, record?.replaces].some((line = '') => UNIT.read(parseItem(line))?.state === 'masked');

export const isDeclaredOff = (bundle: Bundle, unit: string): boolean =>
  (declaredStates(bundle).get(unit) ?? 'enabled') !== 'enabled';

/** Their jobs end this process or wait for its lock, so they come after all other work. */
export const isOwnUnit = (unit: string): boolean =>
  unit === 'pact-node.service' || unit === 'pact-node-boot.service';
