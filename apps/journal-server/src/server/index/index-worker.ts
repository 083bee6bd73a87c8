/** The thread that writes the index. A change returns what the index of the log then covers. */
import { serveThread } from '@pact-journal/utilities/internal/threads';
import { IndexWriter, type Coverage, type FullSegment } from './index-writer.ts';
import type { LogName } from './terms.ts';

/** Node 22 has this method, but the types of ES2023 lack it. */
type Transferable = ArrayBuffer & { transfer(sizeBytes: number): ArrayBuffer };

const writers = new Map<LogName, IndexWriter>();

function write(log: LogName, change: (writer: IndexWriter) => void): Coverage | undefined {
  const writer = writers.get(log);
  if (writer === undefined) throw new Error('the thread of the index has ended');
  change(writer);
  return writer.coverage;
}

const indexing = {
  open: ({ log, path, discard }: { log: LogName; path: string; discard: boolean }): void =>
    void writers.set(log, new IndexWriter(log, path, discard)),
  keep: ({ log, start, end }: { log: LogName; start: number; end: number }): Coverage | undefined =>
    write(log, (writer) => writer.keep(start, end)),
  add({ log, segments }: { log: LogName; segments: readonly FullSegment[] }): Coverage | undefined {
    const coverage = write(log, (writer) => writer.add(segments));
    // These are copies. V8 would collect them only after 64 MiB.
    for (const { bytes } of segments) (bytes.buffer as Transferable).transfer(0);
    return coverage;
  },
};

export type IndexFunctions = typeof indexing;

serveThread(indexing);
