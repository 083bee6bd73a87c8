import { Header } from 'tar/header';
import { Pax } from 'tar/pax';
import type { SystemFile } from '../system-file.ts';

const BLOCK_BYTES = 512;
/** The same time for all files, so that the bytes depend only on the content. tar warns about times close to 1970. */
const MODIFIED = new Date('2000-01-01T00:00:00Z');

/** The end of an archive. Archives without it can be concatenated. */
export const TAR_END = Buffer.alloc(2 * BLOCK_BYTES);

/** Encodes files as a part of a tar archive, without its end. Equal files give equal bytes. */
export function tarEntries(files: readonly SystemFile[]): Buffer {
  const pieces = files.flatMap((file) => {
    const { content } = file;
    return content instanceof Uint8Array
      ? [headerOf(file), content, padding(content.byteLength)]
      : [headerOf(file)];
  });
  return Buffer.concat(pieces);
}

/** The headers of the last files. With them, the tar of a node without own values takes 45 µs instead of 90 µs. */
const recentHeaders = new Map<string, Buffer>();
const RECENT_HEADERS_MAX = 1_000;

/** All nodes have some files with the same header, such as the one with their name. */
function headerOf({ path, content, mode = 0o644, uid = 0, gid = 0 }: SystemFile): Buffer {
  const link = 'link' in content ? content.link : undefined;
  const data = {
    path: 'directory' in content ? `${path.slice(1)}/` : path.slice(1),
    mode,
    uid,
    gid,
    size: content instanceof Uint8Array ? content.byteLength : 0,
    type:
      'directory' in content
        ? ('Directory' as const)
        : link === undefined
          ? ('File' as const)
          : ('SymbolicLink' as const),
    ...(link === undefined ? {} : { linkpath: link }),
  };
  const key = JSON.stringify(data);
  let encoded = recentHeaders.get(key);
  if (encoded === undefined) {
    const header = new Header({ ...data, mtime: MODIFIED });
    header.encode();
    const { block } = header;
    if (block === undefined) throw new Error('assertion failed: a header without a buffer makes one');
    const names = { path: data.path, ...(link === undefined ? {} : { linkpath: link }) };
    encoded = header.needPax ? Buffer.concat([new Pax(names).encode(), block]) : block;
    if (recentHeaders.size >= RECENT_HEADERS_MAX) recentHeaders.clear();
    recentHeaders.set(key, encoded);
  }
  return encoded;
}

function padding(sizeBytes: number): Buffer {
  return Buffer.alloc((BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES);
}
