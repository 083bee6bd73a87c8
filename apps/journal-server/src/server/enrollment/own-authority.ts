/**
 * The authority with which this member issues certificates to compute nodes. Its private key never leaves the data
 * directory. The other members trust its certificate, which the journal replicates.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { NodeAuthority } from '@pact-journal/journal-state';
import { openIssuer, type NodeIssuer } from '@pact-journal/journal-auth/internal/certs';
import { replaceFileDurably } from '@pact-journal/rpc-server/internal/host';

export interface OwnAuthorityOptions {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly memberId: number;
  /** Returns the authorities that all members trust. */
  readonly published: () => readonly NodeAuthority[];
  readonly publish: (authority: NodeAuthority) => Promise<void>;
}

const FILE = 'node-authority.pem';
const DAY_MS = 86_400_000;
/** If the member is lost, the others trust its authority for at most this long. */
const VALID_DAYS = 30;
/** The authority is replaced when it is valid for less than this. It must be longer than certificates of nodes are valid. */
const REPLACED_BEFORE_END_MS = 7 * DAY_MS;

export class OwnAuthority {
  readonly #options: OwnAuthorityOptions;
  #present: NodeIssuer | undefined;
  #opening: Promise<NodeIssuer> | undefined;

  constructor(options: OwnAuthorityOptions) {
    this.#options = options;
  }

  /** Returns the authority when all members can trust it. Creates it when it is first needed. */
  async get(): Promise<NodeIssuer> {
    if (this.#present !== undefined && this.#isUsable(this.#present)) return this.#present;
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined;
    });
    this.#present = await this.#opening;
    return this.#present;
  }

  #isUsable({ cert, expiresAtMs }: NodeIssuer): boolean {
    const isPublished = this.#options.published().some(({ certificate }) => certificate === cert);
    return isPublished && expiresAtMs - Date.now() > REPLACED_BEFORE_END_MS;
  }

  async #open(): Promise<NodeIssuer> {
    const { dataDir, publish } = this.#options;
    const path = join(dataDir, FILE);
    const stored = await readIssuer(path);
    if (stored !== undefined && this.#isUsable(stored)) return stored;
    const isLasting = stored !== undefined && stored.expiresAtMs - Date.now() > REPLACED_BEFORE_END_MS;
    const issuer = isLasting ? stored : await this.#create(path);
    await publish({ certificate: issuer.cert, expires_at: new Date(issuer.expiresAtMs).toISOString() });
    return issuer;
  }

  async #create(path: string): Promise<NodeIssuer> {
    const { clusterId, memberId } = this.#options;
    // Most members never need this module, and it takes long to load.
    const { Authority } = await import('@pact-journal/journal-auth/internal/certs');
    const name = `${clusterId} member ${String(memberId)} compute node authority`;
    const { cert, key } = await Authority.create(name, VALID_DAYS);
    await replaceFileDurably(path, `${cert}${key}`);
    return openIssuer({ cert, key });
  }
}

/** Returns undefined if the file is missing or damaged. Then a new authority replaces it. */
async function readIssuer(path: string): Promise<NodeIssuer | undefined> {
  try {
    const text = await readFile(path, 'utf8');
    const keyAt = text.indexOf('-----BEGIN PRIVATE KEY-----');
    return openIssuer({ cert: text.slice(0, keyAt), key: text.slice(keyAt) });
  } catch {
    return undefined;
  }
}
