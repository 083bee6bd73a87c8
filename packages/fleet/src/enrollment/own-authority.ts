/**
 * The authority with which this member issues certificates to compute nodes. Its private key never leaves the data
 * directory. The other members trust its certificate, which the journal replicates.
 */
import type { NodeAuthority } from '@pact-journal/journal-state';
import { openIssuer, type NodeIssuer } from '@pact-journal/journal-auth/internal/node-certificates';
import type { MemberLog } from '@pact-journal/journal/internal/member';
import type { DataFiles } from '../data-files.ts';
import { repeat, type Timers } from '../timers.ts';

export interface OwnAuthorityOptions {
  readonly dataFiles: DataFiles;
  readonly timers: Timers;
  readonly clusterId: string;
  readonly memberId: number;
  /** Returns the authorities that all members trust. */
  readonly published: () => readonly NodeAuthority[];
  /** Resolves when `published` contains the authority. */
  readonly publish: (authority: NodeAuthority) => Promise<unknown>;
  /** Returns true if this member must have an authority before a node asks for a certificate. */
  readonly isNeeded: () => boolean;
  readonly log: Pick<MemberLog, 'debug'>;
}

const FILE = 'node-authority.pem';
const DAY_MS = 86_400_000;
/** If the member is lost, the others trust its authority for at most this long. */
const VALID_DAYS = 30;
/** A new authority is valid this long before its creation. */
const EARLY_MS_MAX = 300_000;
/** The authority is replaced when it is valid for less than this. It must be longer than certificates of nodes are valid. */
const REPLACED_BEFORE_END_MS = 7 * DAY_MS;
const CHECK_INTERVAL_MS = 5_000;

export class OwnAuthority {
  readonly #options: OwnAuthorityOptions;
  #endChecks: (() => void) | undefined;
  /** The one in the file. */
  #present: NodeIssuer | undefined;
  #reading: Promise<void> | undefined;
  /** It replaces the file only when it is published, because the old one must last through a time without a majority. */
  #next: { readonly cert: string; readonly key: string } | undefined;
  #publishing: Promise<NodeIssuer> | undefined;

  constructor(options: OwnAuthorityOptions) {
    this.#options = options;
  }

  /** Calls `prepare` regularly, until `close`. */
  start(): void {
    this.#endChecks ??= repeat(this.#options.timers, CHECK_INTERVAL_MS, () => this.prepare());
  }

  /** Returns an authority that all members trust. This needs a majority only if the member has none. */
  async get(): Promise<NodeIssuer> {
    await this.#read();
    const present = this.#present;
    if (present === undefined || !this.#isPublished(present) || !this.#isValid(present))
      return this.#publish();
    if (!this.#isLasting(present)) this.#publishInBackground();
    return present;
  }

  /** Publishes an authority in the background, if this member needs a new one. */
  prepare(): void {
    if (this.#options.isNeeded()) this.get().catch(this.#failed);
  }

  close(): void {
    this.#endChecks?.();
  }

  readonly #failed = (error: unknown): void => {
    this.#options.log.debug({ err: error }, 'cannot publish an authority for compute nodes; trying again');
  };

  #read(): Promise<void> {
    return (this.#reading ??= readIssuer(this.#options.dataFiles).then((stored) => {
      this.#present = stored;
    }));
  }

  #isPublished({ cert }: NodeIssuer): boolean {
    return this.#options.published().some(({ certificate }) => certificate === cert);
  }

  /** An authority that was created while the clock was ahead is not valid yet. */
  #isValid({ expiresAtMs }: NodeIssuer): boolean {
    const leftMs = expiresAtMs - this.#options.timers.wallMs();
    return leftMs > 0 && leftMs <= VALID_DAYS * DAY_MS + EARLY_MS_MAX;
  }

  #isLasting(issuer: NodeIssuer): boolean {
    return (
      this.#isValid(issuer) && issuer.expiresAtMs - this.#options.timers.wallMs() > REPLACED_BEFORE_END_MS
    );
  }

  #publishInBackground(): void {
    if (this.#publishing === undefined) this.#publish().catch(this.#failed);
  }

  #publish(): Promise<NodeIssuer> {
    return (this.#publishing ??= this.#publishLasting().finally(() => {
      this.#publishing = undefined;
    }));
  }

  async #publishLasting(): Promise<NodeIssuer> {
    const announce = async (issuer: NodeIssuer): Promise<NodeIssuer> => {
      const expires_at = new Date(issuer.expiresAtMs).toISOString();
      if (!this.#isPublished(issuer)) await this.#options.publish({ certificate: issuer.cert, expires_at });
      return issuer;
    };
    // A restored journal can lack the authority in the file.
    if (this.#present !== undefined && this.#isLasting(this.#present)) return announce(this.#present);
    const next = (this.#next ??= await this.#create());
    const issuer = await announce(openIssuer(next));
    await this.#options.dataFiles.replace(FILE, `${next.cert}${next.key}`);
    this.#next = undefined;
    return (this.#present = issuer);
  }

  async #create(): Promise<{ readonly cert: string; readonly key: string }> {
    const { clusterId, memberId, timers } = this.#options;
    // A cluster without enrolled nodes never needs this module, and it takes long to load.
    const { Authority } = await import('@pact-journal/journal-auth/internal/certs');
    const name = `${clusterId} member ${String(memberId)} compute node authority`;
    return Authority.create(name, VALID_DAYS, timers.wallMs());
  }
}

/** Returns undefined if the file is missing or damaged. Then a new authority replaces it. */
async function readIssuer(dataFiles: DataFiles): Promise<NodeIssuer | undefined> {
  try {
    const text = await dataFiles.read(FILE);
    if (text === undefined) return undefined;
    const keyAt = text.indexOf('-----BEGIN PRIVATE KEY-----');
    return openIssuer({ cert: text.slice(0, keyAt), key: text.slice(keyAt) });
  } catch {
    return undefined;
  }
}
