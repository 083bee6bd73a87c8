import { identityToWire, journal, scopeToWire } from '@pact-journal/journal-proto';
import type { Identity, Scope } from '@pact-journal/journal-state';
import type { Calls } from './calls.ts';
import { ChangeCalls } from './changes.ts';
import { FleetCalls } from './fleet.ts';
import { ClusterCalls } from './cluster.ts';
import type { CallOptions, StoreContentOptions } from './options.ts';
import { timeoutsFor } from './rollouts.ts';
import { SearchCalls } from './searches.ts';
import { SecretCalls } from './secrets.ts';
import type { StoredFile } from './types.ts';

const files = journal.FileServiceDefinition;

/** Maximum number of hashes in one request. */
const HASHES_PER_CALL = 500;

/** The calls about the contents of files. */
export class FileCalls extends ClusterCalls {
  readonly #calls: Calls;
  /** @internal */
  readonly changes: ChangeCalls;
  /** @internal */
  readonly search: SearchCalls;
  /** @internal */
  readonly fleet: FleetCalls;
  /** @internal */
  readonly secrets: SecretCalls;

  protected constructor(calls: Calls) {
    super(calls);
    this.search = new SearchCalls(calls);
    this.#calls = calls;
    this.changes = new ChangeCalls(calls);
    this.fleet = new FleetCalls(calls);
    this.secrets = new SecretCalls(calls);
  }

  /**
   * Stores the content of a file, at most 16 MiB, and returns its hash. Then append an entry with this hash. If the
   * journal has the content already, nothing changes.
   */
  async storeContent(
    content: Uint8Array,
    author: Identity,
    options: StoreContentOptions = {},
  ): Promise<string> {
    const { path = '', secret = false, notSecret = false, targetsChecked, ...others } = options;
    const doing = `storing the content of ${path || 'a file'}`;
    const request = {
      content: Buffer.from(content),
      author: identityToWire(author),
      path,
      secret,
      notSecret,
      targetsChecked,
    };
    // A second attempt changes nothing, so it can be repeated like a read.
    const call = { ...timeoutsFor(content), ...others, doing, repeat: 'read', consistency: 'local' } as const;
    return await this.#calls.unary(files.storeContent, request, call, ({ hash }) => hash);
  }

  /** Returns the hashes of contents that must be stored before an entry can use them. */
  async missingContents(hashes: readonly string[], options: CallOptions = {}): Promise<readonly string[]> {
    const missing: string[] = [];
    for (let first = 0; first < hashes.length; first += HASHES_PER_CALL) {
      const request = { hashes: hashes.slice(first, first + HASHES_PER_CALL) };
      const call = { ...options, doing: 'finding missing contents', repeat: 'read' } as const;
      missing.push(
        ...(await this.#calls.unary(files.findMissingContents, request, call, (answer) => answer.hashes)),
      );
    }
    return missing;
  }

  /** Returns the contents that the journal has and the caller can read. @internal */
  async *contents(
    hashes: readonly string[],
    wanted: Omit<journal.GetContentsRequest, 'hashes'>,
  ): AsyncGenerator<journal.GetContentsResponse, void> {
    for (let at = 0; at < hashes.length; at += HASHES_PER_CALL) {
      const request = { ...wanted, hashes: hashes.slice(at, at + HASHES_PER_CALL) };
      yield* this.#calls.list('reading contents', files.getContents, request, {}, (answer) => [answer]);
    }
  }

  /** Returns a file that a scope declares or inherits. For a node, a template has the values of the node. */
  async file(scope: Scope, path: string, options: CallOptions = {}): Promise<StoredFile> {
    const request = { scope: scopeToWire(scope), path };
    const call = { ...options, doing: `reading ${path}`, repeat: 'read' } as const;
    return await this.#calls.unary(files.getFile, request, call, ({ content, hash }) => ({ content, hash }));
  }

  /** Like `file`, right after an entry. @internal */
  async pastFile(scope: Scope, path: string, asOf: number): Promise<StoredFile> {
    const request = { scope: scopeToWire(scope), path, asOf };
    const call = { doing: `reading ${path}`, repeat: 'read' } as const;
    return await this.#calls.unary(files.getFile, request, call, ({ content, hash }) => ({ content, hash }));
  }
}
