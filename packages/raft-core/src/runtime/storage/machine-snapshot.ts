/** Reads what the method `snapshot` of a state machine returns. */
import { RaftError } from '../errors.ts';
import type { AsyncStateMachine, SnapshotContent, SnapshotSection } from '../interfaces.ts';

export type TakenSnapshot = ReturnType<AsyncStateMachine<unknown>['snapshot']>;
type Content = Awaited<TakenSnapshot>;

const has = (value: unknown, method: PropertyKey): boolean =>
  typeof (value as Partial<Record<PropertyKey, unknown>> | null | undefined)?.[method] === 'function';

export const isPromise = (value: unknown): value is PromiseLike<unknown> => has(value, 'then');

/** Passes a snapshot to `use`, and releases it. Stores read synchronously, so asynchronous records are collected first. */
export async function usingSnapshot<Value>(
  taken: TakenSnapshot,
  use: (content: SnapshotContent) => Value | Promise<Value>,
): Promise<Value> {
  const content: Content = isPromise(taken) ? await taken : taken;
  try {
    if (!isPromise(taken)) return await use(taken);
    const sections: SnapshotSection[] = [];
    for (const section of content.sections)
      sections.push(
        has(section.records(), Symbol.asyncIterator) ? await copyOf(section) : (section as SnapshotSection),
      );
    return await use({ sections, release: () => undefined });
  } finally {
    await content.release();
  }
}

/** A store reads the records while it saves them. This tells an error of the state machine from an error of the store. */
export function watchRecords(content: SnapshotContent): {
  readonly content: SnapshotContent;
  readonly hasFailed: () => boolean;
} {
  let hasFailed = false;
  const sections = Array.from(content.sections, (section): SnapshotSection => ({
    ...section,
    key: section.key,
    sealed: section.sealed,
    *records() {
      try {
        yield* section.records();
      } catch (error) {
        hasFailed = true;
        throw error;
      }
    },
  }));
  return { content: { sections, release: () => content.release() }, hasFailed: () => hasFailed };
}

/** Reads a section into memory. It avoids a promise per record, which is slow under `node:test`. */
export async function copyOf(section: Content['sections'][number]): Promise<SnapshotSection> {
  const copies: Uint8Array[] = [];
  const records = section.records();
  if (Symbol.iterator in records) for (const record of records) copies.push(new Uint8Array(checked(record)));
  else for await (const record of records) copies.push(new Uint8Array(checked(record)));
  return { key: section.key, sealed: section.sealed, records: () => copies };
}

/** Throws `invalidArgument` if a snapshot has the wrong shape. With `readsRecords`, it reads the first record of each section. */
export async function checkSnapshot(
  machine: AsyncStateMachine<unknown>,
  readsRecords: boolean,
): Promise<void> {
  let taken: TakenSnapshot, content: Content;
  try {
    content = await (taken = machine.snapshot());
  } catch (error) {
    // No command can repair the initial state of a small machine.
    if (readsRecords && machine.smallMachineHooks !== undefined) throw error;
    // The error can be temporary. If not, the next save reports it.
    return;
  }
  if (!has(content, 'release') || !has(content.sections, Symbol.iterator))
    refuse('{ sections: [...], release() {} }; for a plain value, use createStateMachine');
  try {
    for (const section of content.sections) {
      if (!has(section, 'records') || typeof section.key !== 'string')
        refuse('sections of the form { key, sealed, records() {} }');
      if (!readsRecords) continue;
      const records = section.records();
      if (!has(records, Symbol.iterator) && !(isPromise(taken) && has(records, Symbol.asyncIterator)))
        refuse('sections whose records() is iterable; it can be asynchronous only if snapshot is');
      for await (const record of records) if (checked(record).length > 0) break;
    }
  } finally {
    await content.release();
  }
}

function checked(record: Uint8Array): Uint8Array {
  return ArrayBuffer.isView(record) ? record : refuse('records of the type Uint8Array; encode them first');
}

function refuse(expected: string): never {
  throw new RaftError('invalidArgument', `option stateMachine: the method snapshot must return ${expected}`);
}
