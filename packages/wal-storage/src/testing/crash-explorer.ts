/** Simulates a power failure at every system call of a workload, and checks every disk that could result. */
import { createHash } from 'node:crypto';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { crashImages } from './crash-images.ts';
import type { CrashImageOptions } from './crash-images.ts';
import { FaultyFileSystem } from './faulty-file-system.ts';
import type { MemoryDisk } from './memory-disk.ts';

/** Calls that change nothing on disk. A power failure before them needs no check. */
const READ_CALLS: ReadonlySet<string> = new Set(['list', 'size', 'read', 'readSync', 'close']);

/** The workload and the check of `exploreCrashes`. */
export interface CrashExplorationOptions<Promised> extends Partial<CrashImageOptions> {
  /** By default, an empty disk. */
  readonly fileSystem?: FaultyFileSystem;
  /** Runs once. */
  readonly workload: (fileSystem: FaultyFileSystem) => Promise<void>;
  /**
   * Returns what must survive a power failure at this moment. Called at each system call. Return a new value each time.
   */
  readonly promised: () => Promised;
  /** Called with the disk after a power failure. Rejects if data was lost. It can write to the disk. */
  readonly check: (fileSystem: FaultyFileSystem, promised: Promised) => Promise<void>;
  /**
   * Called with the disk after the process was killed, but without a power failure. Unsynced data is still readable,
   * and a later power failure can lose it.
   */
  readonly checkKilled?: (fileSystem: FaultyFileSystem, promised: Promised) => Promise<void>;
  /**
   * Recovers the disk after a power failure. If given, a second power failure is simulated at each of its system calls.
   */
  readonly recover?: (fileSystem: FaultyFileSystem) => Promise<void>;
}

/** The result of `exploreCrashes`. */
export interface CrashExploration {
  /** Number of simulated power failures. */
  readonly cuts: number;
  /** Number of different disks that were checked. */
  readonly images: number;
}

/** The disk after one power failure. */
interface Image<Promised> {
  readonly disk: MemoryDisk;
  readonly promised: Promised;
  readonly where: string;
}

class Explorer<Promised> {
  readonly #options: CrashExplorationOptions<Promised>;
  readonly #imageOptions: CrashImageOptions;
  readonly seen = new Set<string>();
  cuts = 0;

  constructor(options: CrashExplorationOptions<Promised>) {
    this.#options = options;
    this.#imageOptions = {
      cutsPerWrite: options.cutsPerWrite ?? 6,
      combinationsMax: options.combinationsMax ?? 32,
    };
  }

  /** Simulates a power failure at every system call of `run`. Returns the resulting disks that were not checked yet. */
  async cutEverywhere(
    fileSystem: FaultyFileSystem,
    run: () => Promise<void>,
    promised: () => Promised,
    doing: string,
    killed: Image<Promised>[] = [],
  ): Promise<readonly Image<Promised>[]> {
    const images: Image<Promised>[] = [];
    let number = 0;
    const cut = (call: string, path: string): void => {
      if (READ_CALLS.has(call)) return;
      number++;
      this.cuts++;
      const now = promised();
      const where = `call ${number} of ${doing} (${call} ${path})`;
      if (this.#options.checkKilled !== undefined)
        killed.push({ disk: fileSystem.disk.fork(), promised: now, where });
      for (const disk of crashImages(fileSystem.disk, this.#imageOptions)) {
        const key = fingerprint(disk, now);
        if (this.seen.has(key)) continue;
        this.seen.add(key);
        images.push({ disk, promised: now, where });
      }
    };
    fileSystem.observer = cut;
    await run();
    cut('end', '');
    fileSystem.observer = undefined;
    return images;
  }

  async check(image: Image<Promised>): Promise<void> {
    const { recover } = this.#options;
    if (recover !== undefined) {
      const copy = new FaultyFileSystem(image.disk.afterPowerCut([]));
      const doing = `the recovery from ${image.where}`;
      const interrupted = await this.cutEverywhere(
        copy,
        () => recover(copy),
        () => image.promised,
        doing,
      );
      for (const again of interrupted) await this.#checkPromises(again);
    }
    await this.#checkPromises(image);
  }

  async #checkPromises(image: Image<Promised>): Promise<void> {
    try {
      await this.#options.check(new FaultyFileSystem(image.disk), image.promised);
    } catch (error) {
      const reason = reasonOf(error);
      throw new Error(`after a power cut at ${image.where}: ${reason}`, { cause: error });
    }
  }

  async checkKilled(image: Image<Promised>): Promise<void> {
    try {
      await this.#options.checkKilled?.(new FaultyFileSystem(image.disk), image.promised);
    } catch (error) {
      const reason = reasonOf(error);
      throw new Error(`after being killed at ${image.where}: ${reason}`, { cause: error });
    }
  }
}

/** Rejects with the first error of a check. The message contains the system call at which the power failed. */
export async function exploreCrashes<Promised>(
  options: CrashExplorationOptions<Promised>,
): Promise<CrashExploration> {
  const explorer = new Explorer(options);
  const fileSystem = options.fileSystem ?? new FaultyFileSystem();
  const run = (): Promise<void> => options.workload(fileSystem);
  const killed: Image<Promised>[] = [];
  const images = await explorer.cutEverywhere(fileSystem, run, options.promised, 'the workload', killed);
  for (const image of images) await explorer.check(image);
  for (const image of killed) await explorer.checkKilled(image);
  return { cuts: explorer.cuts, images: explorer.seen.size };
}

function fingerprint(disk: MemoryDisk, promised: unknown): string {
  const hash = createHash('sha1').update(JSON.stringify(promised) ?? '');
  for (const [path, content] of disk.contents()) hash.update(`${path}\0${content.length}\0`).update(content);
  return hash.digest('base64');
}
