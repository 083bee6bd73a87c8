/** On the leader, commits a higher feature level as soon as all members can read it. */
import { RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import type { MemberLog } from '../observers.ts';
import { type FeatureLevels, type MemberLevel } from './feature-levels.ts';

const INTERVAL_MS = 100;

export interface LevelRaiserOptions {
  readonly levels: FeatureLevels;
  readonly members: () => readonly MemberLevel[];
  /** Returns the level of the applied commands. */
  readonly applied: () => number;
  readonly writer: { propose(command: JournalCommand, requestId: undefined): Promise<unknown> };
  readonly log: MemberLog;
}

export class LevelRaiser {
  readonly #options: LevelRaiserOptions;
  #timer: NodeJS.Timeout | undefined;
  #raising: Promise<void> | undefined;

  constructor(options: LevelRaiserOptions) {
    this.#options = options;
  }

  /** Call it when this member leads and has applied the entries of earlier leaders. */
  start(): void {
    this.#timer ??= setInterval(() => void this.raise(), INTERVAL_MS).unref();
    void this.raise();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Tries once. Never rejects, because the next attempt follows soon. */
  raise(): Promise<void> {
    this.#raising ??= this.#raise().finally(() => {
      this.#raising = undefined;
    });
    return this.#raising;
  }

  async #raise(): Promise<void> {
    const { levels, members, applied, writer, log } = this.#options;
    if (applied() === RULES_NEWEST) return this.stop();
    levels.raise(members());
    const level = levels.current;
    if (level <= applied()) return;
    try {
      await writer.propose({ type: 'RaiseFeatureLevel' }, undefined);
      log.info({ feature_level: level }, 'raised the feature level: older versions can no longer be members');
    } catch (error) {
      log.debug({ err: error }, 'cannot raise the feature level yet');
    }
  }
}
