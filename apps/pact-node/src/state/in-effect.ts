/** The mounts and interfaces as they were declared when they came up. `pact-report` shares the file. */
import { existsSync } from 'node:fs';
import { INTERFACE, MOUNT, parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { readLines, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import type { NodeRecords } from './records.ts';

const comesUp = (id: string): boolean =>
  id.startsWith(`${MOUNT.type}-`) || id.startsWith(`${INTERFACE.type}-`);

export class InEffect {
  readonly #path: string;
  readonly #lines: Map<string, string>;
  readonly #unrecorded: ReadonlySet<string>;

  constructor(host: Host, { records }: NodeRecords, items: readonly BundleItem[], canWrite: boolean) {
    this.#path = `${host.run}/in-effect`;
    const isFirstRun = host.isOffline || !existsSync(this.#path);
    // Without an initramfs, the system has started with the files of the last run.
    const started = (): readonly string[] =>
      host.isOffline
        ? items.filter(({ id }) => comesUp(id)).map(({ line }) => line)
        : [...records].flatMap(([id, { line, isEnded }]) => (comesUp(id) && isEnded !== true ? line : []));
    const lines = isFirstRun ? started() : readLines(this.#path);
    this.#lines = new Map(lines.map((line) => [parseItem(line).id, line]));
    this.#unrecorded = new Set(
      items.filter(({ id }) => isFirstRun && comesUp(id) && !records.has(id)).map(({ id }) => id),
    );
    if (isFirstRun && canWrite) this.#save();
  }

  has({ id, line }: BundleItem): boolean {
    return this.#lines.get(id) === line;
  }

  /** Returns true if this or another declaration of the item has come up. */
  hasAny({ id }: BundleItem): boolean {
    return this.#lines.has(id);
  }

  /** The first run on a system accepts what it finds, if the fields are right. */
  accepts(item: BundleItem): boolean {
    return this.has(item) || this.#unrecorded.has(item.id);
  }

  add(item: BundleItem): void {
    if (this.has(item)) return;
    this.#lines.set(item.id, item.line);
    this.#save();
  }

  delete({ id }: BundleItem): void {
    if (this.#lines.delete(id)) this.#save();
  }

  #save(): void {
    writeDurably(this.#path, Array.from(this.#lines.values(), (line) => `${line}\n`).join(''));
  }
}
