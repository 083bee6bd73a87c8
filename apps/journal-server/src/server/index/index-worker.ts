/** The thread that writes the index. It answers each request with what the index then covers. Any error ends it. */
import { parentPort } from 'node:worker_threads';
import { IndexWriter, type FullSegment } from './index-writer.ts';
import type { LogName } from './terms.ts';

export type IndexRequest = { readonly log: LogName } & (
  | { readonly type: 'open'; readonly path: string; readonly discard: boolean }
  | { readonly type: 'keep'; readonly start: number; readonly end: number }
  | { readonly type: 'add'; readonly segments: readonly FullSegment[] }
);

/** Node 22 has this method, but the types of ES2023 lack it. */
type Transferable = ArrayBuffer & { transfer(sizeBytes: number): ArrayBuffer };

const writers = new Map<LogName, IndexWriter>();

parentPort?.on('message', (request: IndexRequest) => {
  const { log } = request;
  if (request.type === 'open') writers.set(log, new IndexWriter(log, request.path, request.discard));
  const writer = writers.get(log);
  if (request.type === 'keep') writer?.keep(request.start, request.end);
  if (request.type === 'add') {
    writer?.add(request.segments);
    // These are copies. V8 would collect them only after 64 MiB.
    for (const { bytes } of request.segments) (bytes.buffer as Transferable).transfer(0);
  }
  parentPort?.postMessage(writer?.coverage);
});
