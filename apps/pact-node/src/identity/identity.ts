/** The certificate of this node: /etc/pact/node.pem and node.key. */
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { readText } from '@pact-journal/host-capture/internal/readers';
import type { WebAnswer } from '../journal/connection.ts';
import { JournalError, type MemberRequest, type MemberList } from '../journal/members.ts';
import type { KeyPair } from '../journal/sockets.ts';
import { messageOf, say } from '../messages.ts';
import { syncPath, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { makeOwnFolders, withLock } from '../system/lock.ts';
import { macAddresses } from './hardware.ts';

/** Certificates of the journal last three days. */
const RENEW_BEFORE_MS = 2 * 86_400_000;
const RENEW_RETRY_SECONDS = 600;

interface Found {
  readonly pair: KeyPair;
  readonly expiresAtMs: number;
}

export class OwnCertificate {
  readonly #host: Host;
  readonly #members: MemberList;
  readonly #files: KeyPair;
  /** The files of an unfinished replacement. */
  readonly #next: KeyPair;
  #last: Found | undefined;
  #request = '';
  #renewAtUptime = 0;
  #hasOwnKey = false;
  #giveBack: (() => Promise<void>) | undefined;

  constructor(host: Host, members: MemberList) {
    this.#host = host;
    this.#members = members;
    this.#files = { cert: `${host.root}/etc/pact/node.pem`, key: `${host.root}/etc/pact/node.key` };
    this.#next = { cert: `${host.state}/next.pem`, key: `${host.state}/next.key` };
  }

  /** Returns the pair on the disk, or else the last good one. Sends no request. */
  current(): KeyPair | undefined {
    return (this.#read() ?? this.#last)?.pair;
  }

  /** Returns a pair that members should accept. The clock can be wrong, so only a member decides that one has expired. */
  async ensure(): Promise<KeyPair> {
    makeOwnFolders(this.#host);
    const present = this.#read();
    if (present !== undefined && !this.#isDue(present) && !existsSync(this.#next.cert)) return present.pair;
    return this.#change(async (found) => {
      if (!this.#isDue(found)) return found.pair;
      this.#renewAtUptime = this.#host.clock.uptime() + RENEW_RETRY_SECONDS;
      return this.#ask({ path: '/boot/renew', pair: found.pair }).catch((error: unknown) => {
        if (!(error instanceof JournalError) || error.status !== 401)
          say(`cannot renew the certificate: ${messageOf(error)}`);
        return found.pair;
      });
    });
  }

  /** Enrolls again, unless another process has already replaced the pair. */
  replace(refused: KeyPair): Promise<KeyPair> {
    return this.#change(async ({ pair }) => (pair.cert === refused.cert ? this.#enroll() : pair));
  }

  /** Sends a request with a pair of `ensure` or `replace`. An address that the enrollment has borrowed lasts until the answer. */
  async send(request: MemberRequest): Promise<WebAnswer> {
    const giveBack = this.#giveBack;
    this.#giveBack = undefined;
    try {
      return await this.#members.request(request);
    } finally {
      if (giveBack !== undefined) this.#members.close();
      await giveBack?.();
    }
  }

  #change(work: (found: Found) => Promise<KeyPair>): Promise<KeyPair> {
    return withLock(this.#host, 'identity-lock', () => {
      this.#install();
      const found = this.#read();
      return found === undefined ? this.#enroll() : work(found);
    });
  }

  #isDue({ expiresAtMs }: Found): boolean {
    return (
      expiresAtMs - this.#host.clock.nowMs() < RENEW_BEFORE_MS &&
      this.#host.clock.uptime() >= this.#renewAtUptime
    );
  }

  /** Returns undefined unless the two files match, and belong to this machine. */
  #read(): Found | undefined {
    try {
      const pair = { cert: readText(this.#files.cert) ?? '', key: readText(this.#files.key) ?? '' };
      if (this.#last?.pair.cert === pair.cert && this.#last.pair.key === pair.key) return this.#last;
      const certificate = new X509Certificate(pair.cert);
      if (!certificate.checkPrivateKey(createPrivateKey(pair.key)) || this.#isCopied(pair)) return undefined;
      return (this.#last = { pair, expiresAtMs: certificate.validToDate.getTime() });
    } catch {
      return undefined;
    }
  }

  /** An image that was copied from a node has the certificate of that node. */
  #isCopied({ cert }: KeyPair): boolean {
    const owners: readonly string[] = cert.match(/(?<=^issued to ).*/gmu) ?? [];
    const own = owners.length === 0 ? [] : macAddresses(this.#host);
    return own.length > 0 && !own.some((address) => owners.includes(address));
  }

  async #enroll(): Promise<KeyPair> {
    const { enroll } = await import('./enroll.ts');
    // A copy of this disk can have the key of an unfinished renewal.
    if (!this.#hasOwnKey) rmSync(this.#next.key, { force: true });
    this.#hasOwnKey = true;
    const { pair, giveBack } = await enroll(this.#host, (request) => this.#ask(request));
    this.#giveBack = giveBack;
    say(`enrolled as ${new X509Certificate(pair.cert).subject.replace(/.*\//su, '').replace(/@.*/su, '')}`);
    return pair;
  }

  /** A repetition has the same key, because a response can be lost. */
  async #ask(request: MemberRequest): Promise<KeyPair> {
    const { signingRequest } = await import('./signing-request.ts');
    const key = this.#nextKey();
    const bodyFor = (binding = 'node'): string => {
      // The challenge for a TPM depends on the bytes of the request.
      if (request.headers?.['tpm-signature'] === undefined)
        this.#request = signingRequest(createPrivateKey(key), binding);
      return this.#request;
    };
    const answer = await this.#members.request({ ...request, bodyFor });
    const { body } = answer;
    if (!new X509Certificate(body).checkPrivateKey(createPrivateKey(key)))
      throw new JournalError('the member has sent a certificate for another key');
    const owners = macAddresses(this.#host).map((address) => `issued to ${address}\n`);
    const cert = body.toString() + owners.join('');
    writeDurably(this.#next.cert, cert);
    this.#install();
    this.#members.adopt(answer, { cert, key });
    return { cert, key };
  }

  #nextKey(): string {
    try {
      const key = readText(this.#next.key) ?? '';
      createPrivateKey(key);
      return key;
    } catch {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
      writeDurably(this.#next.key, key);
      return key;
    }
  }

  /** next.pem decides that the pair is replaced, so this also finishes the work of a killed process. */
  #install(): void {
    const [{ cert, key }, { state }] = [this.#files, this.#host];
    if (!existsSync(this.#next.cert)) return;
    appendFileSync(`${state}/unlabeled`, `${cert}\n${key}\n`);
    if (existsSync(this.#next.key)) move(this.#next.key, key);
    move(this.#next.cert, cert);
    for (const folder of [dirname(cert), state]) syncPath(folder);
  }
}

/** The state folder can be on another file system. */
function move(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
    writeDurably(to, readFileSync(from));
    rmSync(from);
  }
}
