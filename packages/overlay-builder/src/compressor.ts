import { readFileSync } from 'node:fs';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { moduleBeside, SideThread } from '@pact-journal/utilities/internal/threads';
import { loadZstd } from '@pact-journal/zstd';
import { compressContent, type CompressedContent, type CompressionFunctions } from './compress-content.ts';
import { OverlayError } from './errors.ts';

/** `urgent` builds, which boots wait for, run before `background` builds. */
export type BuildPriority = 'urgent' | 'background';

/** Returns the uncompressed bytes of an overlay, for an `OverlayCompressor`. */
export type ContentProducer = () => Promise<Uint8Array<ArrayBuffer>>;

/** Compresses the content of overlays outside of the event loop. */
export interface OverlayCompressor {
  /**
   * Calls `produce` when the job starts, so waiting jobs use no memory, and takes over the buffer. Fails with
   * {@link OverlayError} `compressionFailed` or `closed`, or with the error of `produce`.
   */
  compress(produce: ContentProducer, priority: BuildPriority): Promise<CompressedContent>;
  /** Fails all waiting jobs and ends the thread. */
  close(): Promise<void>;
}

interface Job {
  readonly produce: ContentProducer;
  readonly resolve: (compressed: CompressedContent) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Compresses in one worker thread. It starts with the first job and is replaced if it dies. It gets two jobs at a time,
 * so that it does not wait for the event loop. It does not keep the process alive. A bundle without `workerUrl`
 * compresses in the calling thread instead.
 */
export class WorkerCompressor implements OverlayCompressor {
  static readonly #inFlightMax = 2;
  readonly #thread: SideThread<CompressionFunctions> | undefined;
  readonly #urgent: Job[] = [];
  readonly #background: Job[] = [];
  readonly #inFlight = new Set<Job>();
  #closed = false;

  /**
   * `workerUrl` is the location of `worker.js`, if a bundler has moved it. Throws ZstdError `unavailable` if this
   * process has no zstd.
   */
  constructor(options: { readonly workerUrl?: URL } = {}) {
    loadZstd(); // The thread would report a missing zstd only with the first overlay.
    const url = options.workerUrl ?? findWorker();
    this.#thread = url && new SideThread(url);
  }

  compress(produce: ContentProducer, priority: BuildPriority): Promise<CompressedContent> {
    return new Promise((resolve, reject) => {
      if (this.#closed) return reject(closedError());
      (priority === 'urgent' ? this.#urgent : this.#background).push({ produce, resolve, reject });
      this.#pump();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const job of [...this.#inFlight, ...this.#urgent.splice(0), ...this.#background.splice(0)])
      job.reject(closedError());
    await this.#thread?.end();
  }

  #pump(): void {
    while (this.#inFlight.size < WorkerCompressor.#inFlightMax) {
      const job = this.#urgent.shift() ?? this.#background.shift();
      if (job === undefined) return;
      this.#inFlight.add(job);
      void this.#run(job.produce)
        .then(job.resolve, job.reject)
        .finally(() => {
          this.#inFlight.delete(job);
          this.#pump();
        });
    }
  }

  async #run(produce: ContentProducer): Promise<CompressedContent> {
    const content = await produce();
    if (this.#closed) throw closedError();
    const compressed =
      this.#thread?.call('compressContent', content, [content.buffer]) ??
      Promise.resolve(content).then(compressContent);
    return compressed.catch((cause: unknown) => {
      throw new OverlayError('compressionFailed', `cannot compress the overlay: ${reasonOf(cause)}`, {
        cause,
      });
    });
  }
}

/** Returns undefined in a bundle. It has no `import.meta.url`, no such file, or the program's own `worker.js`. */
function findWorker(): URL | undefined {
  try {
    const url = moduleBeside(import.meta.url, 'worker');
    return url.href !== import.meta.url && readFileSync(url, 'utf8').includes('compressContent')
      ? url
      : undefined;
  } catch {
    return undefined;
  }
}

function closedError(): OverlayError {
  return new OverlayError('closed', 'cannot build the overlay: the builder was closed');
}
