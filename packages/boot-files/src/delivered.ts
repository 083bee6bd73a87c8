/** The record of the declared items that a boot writes to files. With it, a capture of the node shows what was declared. */
import { hash } from 'node:crypto';
import { isJournalStateError, parseStateDelta } from '@pact-journal/journal-state';
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import type { JoinedFile } from './joined.ts';
import { GENERATED_MARK } from './system-file.ts';
import type { DeclaredItem, SystemFile } from './system-file.ts';

const PATH = '/etc/pact/delivered';
/** Each part of an archive has its own record. */
const RECORDS = [PATH, `${PATH}-node`];

const MARK = Buffer.from(`${GENERATED_MARK}\n`);

/** Returns the lines that some files add to a record. */
export function deliveredLines(files: readonly SystemFile[]): Uint8Array {
  let text = '';
  for (const { path, content, declared } of files) {
    if (declared === undefined) continue;
    const digest = content instanceof Uint8Array ? cachedSha256(content) : '';
    text += `${JSON.stringify({ path, sha256: digest, ...declared })}\n`;
  }
  return Buffer.from(text);
}

/**
 * Returns the record with these lines, if there are any. Only root can read it, because it has hashes of files that only some
 * users may read.
 */
export function deliveredRecord(lines: readonly Uint8Array[], suffix: string): readonly JoinedFile[] {
  if (lines.every(({ length }) => length === 0)) return [];
  return [{ path: `${PATH}${suffix}`, mode: 0o600, pieces: [MARK, ...lines] }];
}

interface Delivered {
  readonly kind: DeltaKind;
  readonly sha256: string;
  readonly item: DeltaItem;
}

/** What the last boot without an agent has written to a system. */
export class DeliveredFiles {
  readonly #read: (path: string) => string | undefined;
  readonly #byPath = new Map<string, Delivered>();

  /** `read`: returns the text of a file in the system, or undefined if there is none. */
  constructor(read: (path: string) => string | undefined) {
    this.#read = read;
    for (const line of RECORDS.flatMap((path) => read(path)?.split('\n') ?? [])) {
      const delivered = parseLine(line);
      if (delivered !== undefined) this.#byPath.set(...delivered);
    }
  }

  /** The paths of declared files. */
  get paths(): readonly string[] {
    return [...this.#byPath].flatMap(([path, { item }]) => (item.key === path ? [path] : []));
  }

  /** Returns the declared link or directory with this path. They have no content to compare. @internal */
  withoutContent(path: string): DeltaItem | undefined {
    const delivered = this.#byPath.get(path);
    return delivered?.sha256 === '' ? delivered.item : undefined;
  }

  /** The declared swap areas whose units have not changed since the boot. @internal */
  get swaps(): readonly DeltaItem[] {
    return [...this.#byPath.keys()].flatMap((path) => {
      const item = path.endsWith('.swap') ? this.itemIn(path, this.#read(path) ?? '') : undefined;
      return item === undefined || item.key === path ? [] : [item];
    });
  }

  /** Returns the declared mount or interface with this key, or undefined if its file has changed since the boot. */
  find(kind: 'mounts' | 'network', key: string): DeltaItem | undefined {
    const [path] = [...this.#byPath].find(([, each]) => each.kind === kind && each.item.key === key) ?? [];
    return path === undefined ? undefined : this.itemIn(path, this.#read(path) ?? '');
  }

  /** Returns the item in a file, or undefined if the file has changed since the boot, or another program has written it. */
  itemIn(path: string, content: Uint8Array | string): DeltaItem | undefined {
    const delivered = this.#byPath.get(path);
    return delivered !== undefined && delivered.sha256 === sha256(content) ? delivered.item : undefined;
  }
}

/** Returns undefined for comments, and for lines that another program has changed. */
function parseLine(line: string): readonly [path: string, Delivered] | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    const recorded = JSON.parse(line) as DeclaredItem & { readonly path: string; readonly sha256: string };
    const { path, sha256: digest, kind, ...item } = recorded;
    const [parsed] = parseStateDelta({ [kind]: [{ action: 'Add', ...item }] })[kind];
    return parsed && [path, { kind, sha256: digest, item: parsed }];
  } catch (error) {
    if (error instanceof SyntaxError || isJournalStateError(error)) return undefined;
    throw error;
  }
}

/** Many nodes share the large outputs of templates. */
const hashes = new WeakMap<Uint8Array, string>();

export function cachedSha256(content: Uint8Array): string {
  const digest = hashes.get(content) ?? sha256(content);
  hashes.set(content, digest);
  return digest;
}

function sha256(content: Uint8Array | string): string {
  return hash('sha256', content);
}
