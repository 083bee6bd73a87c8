/** Fetches the bundle. A member sends only what is neither in the stored bundle nor in a cache. */
import { hash } from 'node:crypto';
import { constants, gunzipSync, gzipSync } from 'node:zlib';
import {
  encodeWishes,
  FormatError,
  HEADERS,
  type SentHeaders,
} from '@pact-journal/boot-files/internal/protocol';
import { NODE_LEVEL } from '../bundle/bundle.ts';
import { applyPatches, patchWishes } from '../bundle/patches.ts';
import {
  envelopeOf,
  openEnvelope,
  storedEnvelope,
  unpackGzip,
  type Download,
  type Envelope,
} from '../bundle/read.ts';
import { tarEntry } from '../bundle/tar.ts';
import { messageOf, say } from '../messages.ts';
import { WebConnection, type WebAnswer, type WebRequest } from './connection.ts';

type Parts = Map<string, Buffer>;

/** So many hashes fit into a header. */
const NAMED_PARTS_MAX = 64;

/** Returns the headers of a request for the bundle that follows `old`. */
export const bundleWishes = (
  old: Envelope | undefined,
  hasCache: boolean,
  known = old?.parts,
  wantsPatches = true,
): SentHeaders => ({
  'if-none-match': `"${old?.header.tag ?? ''}"`,
  [HEADERS.level]: NODE_LEVEL,
  [HEADERS.applied]: old?.header.sequence,
  ...encodeWishes({
    parts: [...(known?.keys() ?? [])].slice(-NAMED_PARTS_MAX),
    hasCache,
    ...patchWishes(wantsPatches ? old : undefined),
  }),
});

/** Returns `stored` if it is still current. */
export async function download(
  ask: (request: WebRequest) => Promise<WebAnswer>,
  stored: Download | undefined,
  caches: readonly string[],
  wantsPatches = true,
): Promise<Download> {
  const old = stored && storedEnvelope(stored);
  const known: Parts = new Map(old?.parts);
  let reason = '';
  // The second answer has all that the caches and the stored bundle have failed to deliver.
  for (const sources of [caches, []]) {
    const headers = bundleWishes(old, sources.length > 0, known, wantsPatches);
    const { status, body } = await ask({ path: '/boot/self/bundle', headers });
    if (status === 304 && stored !== undefined) return stored;
    const answer = explained(() => unpackGzip(body));
    const isPatched = wantsPatches && old !== undefined && answer.patches.length > 0;
    let envelope: Envelope;
    try {
      envelope = isPatched ? applyPatches(answer, old) : explained(() => envelopeOf(answer));
    } catch (error) {
      if (!isPatched) throw error;
      say(`asking for whole parts, because a patch has failed: ${messageOf(error)}`);
      return download(ask, stored, caches, false);
    }
    updateParts(known, envelope);
    reason = 'the member has left out a part';
    for (const cache of sources)
      reason = await askCache(cache, envelope, known).then(
        () => reason,
        (error: unknown) => `${cache}: ${messageOf(error)}`,
      );
    if ([...envelope.sizes.keys()].every((name) => known.has(name)))
      return complete(isPatched ? undefined : body, envelope, known);
    if (sources.length > 0) say(`asking a member instead of a cache: ${reason}`);
  }
  throw new Error(reason);
}

function explained<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    const what =
      cause instanceof FormatError ? `cannot use the download: ${cause.message}` : 'the download is damaged';
    throw new Error(what, { cause });
  }
}

/** Leaves the intact parts of this bundle in `known`. */
function updateParts(known: Parts, { sizes, parts }: Envelope): void {
  for (const [name, part] of known) {
    // A view would keep the whole former bundle in memory.
    if (sizes.has(name) && hash('sha256', part) === name) known.set(name, Buffer.from(part));
    else known.delete(name);
  }
  for (const [name, part] of parts) known.set(name, part);
}

/** Joined gzip files are one gzip file, so an answer without patches is not packed again. */
function complete(answer: Buffer | undefined, envelope: Envelope, parts: Parts): Download {
  const body = answer ?? gzipSync(envelope.own, { level: 1 });
  const added = [...parts].flatMap(([name, part]) =>
    answer !== undefined && envelope.parts.has(name) ? [] : tarEntry(`parts/${name}`, part),
  );
  const packed = added.filter(({ length }) => length > 0).map((each) => gzipSync(each, { level: 1 }));
  const bytes = Buffer.concat([...packed, body]);
  return { bytes, bundle: openEnvelope({ ...envelope, parts }) };
}

/** Adds the missing parts to `known`. A cache is not trusted: a part counts only with the right hash. */
async function askCache(cache: string, { header, sizes }: Envelope, known: Parts): Promise<void> {
  const headers = { [HEADERS.node]: header.node, [HEADERS.applied]: header.sequence };
  let connection: WebConnection | undefined;
  let wrong: string | undefined;
  try {
    for (const [name, size] of sizes) {
      if (known.has(name)) continue;
      if (connection?.isUsable !== true) connection = await WebConnection.open(cache, { connectSeconds: 3 });
      const limits = { silentSeconds: 30, minBytes: 30_000, maxBytes: 2 * size + 4_096 };
      const { status, body } = await connection.send({ path: `/parts/${name}`, headers, ...limits });
      if (status !== 200) throw new Error(`status ${String(status)}`);
      const part = inflate(body, size);
      if (part !== undefined && hash('sha256', part) === name) known.set(name, part);
      else wrong = name;
    }
  } finally {
    connection?.destroy();
  }
  if (wrong !== undefined) throw new Error(`the part ${wrong} has wrong content`);
}

function inflate(packed: Buffer, size: number): Buffer | undefined {
  try {
    return gunzipSync(packed, { maxOutputLength: size, chunkSize: size + constants.Z_MIN_CHUNK });
  } catch {
    return undefined;
  }
}
