/** Builds the HTTP response of a boot from its plan, in the process that has the connection. */
import type { ArchiveFormat } from '@pact-journal/boot-files';
import {
  buildArchive,
  buildBundle,
  cloudInit,
  type ArchivePlan,
  type CloudInitInput,
  type NodeBundlePlan,
} from '@pact-journal/boot-files/internal/plans';
import { encodeHeader, HEADERS, type HeaderLines } from '@pact-journal/boot-files/internal/protocol';
import type { BuiltResponse, TaskPlan } from '@pact-journal/rpc-server/internal/network';

export type ArchiveResponse = Required<BuiltResponse>;

type Requested<Content extends TaskPlan, More> = Content & {
  readonly own: More & { readonly ifNoneMatch: string | undefined };
};

export type ArchiveRequest = Requested<
  ArchivePlan,
  { readonly format: ArchiveFormat; readonly isInEmergency: boolean }
>;

/** `fields`: the header of the bundle. Its `tag` lacks the part that describes the content. */
export type BundleRequest = Requested<
  NodeBundlePlan,
  {
    readonly fields: HeaderLines;
    readonly uptimeS: number;
  }
>;

export const YAML = 'text/yaml; charset=utf-8';
export const PLAIN = 'text/plain; charset=utf-8';

const CONTENT_TYPES: Readonly<Record<ArchiveFormat, string>> = {
  tar: 'application/x-tar',
  'tar.zst': 'application/zstd',
  'tar.gz': 'application/gzip',
  'cpio.gz': 'application/gzip',
};

export async function archiveResponse(plan: ArchiveRequest): Promise<ArchiveResponse> {
  const { format, ifNoneMatch, isInEmergency } = plan.own;
  const archive = buildArchive(plan);
  const headers = {
    etag: `"${archive.tag}.${format}"`,
    'cache-control': 'private, no-cache',
    // Tells pact-report that administrators repair the node by hand.
    ...(isInEmergency ? { [HEADERS.emergency]: 'active' } : {}),
  };
  if (hasTag(ifNoneMatch, headers.etag)) return { status: 304, headers, pieces: [] };
  return withBody(headers, CONTENT_TYPES[format], await archive.read(format));
}

export async function bundleResponse(plan: BundleRequest): Promise<ArchiveResponse> {
  const { fields, ifNoneMatch, uptimeS } = plan.own;
  const bundle = buildBundle(plan);
  const tag = `${bundle.tag}.${String(fields['tag'])}`;
  const headers = {
    etag: `"${tag}"`,
    'cache-control': 'private, no-cache',
    [HEADERS.uptime]: String(uptimeS),
  };
  if (hasTag(ifNoneMatch, headers.etag)) return { status: 304, headers, pieces: [] };
  return withBody(headers, 'application/gzip', await bundle.read(encodeHeader({ ...fields, tag })));
}

export async function userDataResponse(
  plan: ArchivePlan & { readonly own: { readonly input: CloudInitInput } },
): Promise<ArchiveResponse> {
  return withBody({}, YAML, cloudInit(plan.own.input).userData(await buildArchive(plan).read('tar.gz')));
}

export function cloudInitResponse(plan: {
  readonly own: CloudInitInput & { readonly file: 'metaData' | 'networkConfig' };
}): ArchiveResponse {
  const text = cloudInit(plan.own)[plan.own.file];
  if (text !== undefined) return withBody({}, YAML, [Buffer.from(text)]);
  const reason = `node ${JSON.stringify(plan.own.nodeId)} has no interface with an ip\n`;
  return { ...withBody({}, PLAIN, [Buffer.from(reason)]), status: 404 };
}

export function withBody(
  headers: ArchiveResponse['headers'],
  type: string,
  pieces: readonly Uint8Array[],
): ArchiveResponse {
  const sizeBytes = pieces.reduce((size, piece) => size + piece.byteLength, 0);
  const own = { 'content-type': type, 'content-length': String(sizeBytes) };
  return { status: 200, headers: { ...headers, ...own }, pieces };
}

/** See RFC 9110, 13.1.2. The comparison ignores `W/`. */
function hasTag(ifNoneMatch: string | undefined, tag: string): boolean {
  return (
    ifNoneMatch?.split(',').some((each) => ['*', tag].includes(each.trim().replace(/^W\//u, ''))) === true
  );
}
