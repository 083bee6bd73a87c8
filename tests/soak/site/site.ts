/** The secured members of one run, with their people, their backup store and their Loki. */
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { OpenIdProvider } from '../../support/server/openid-provider.ts';
import { JournalClient, type JournalClientOptions } from '../../../packages/journal-client/src/index.ts';
import { Cluster } from '../../chaos/cluster.ts';
import { clientOf, GRPC, journalAt, METRICS_PORT, server } from '../../chaos/server.ts';
import type { Target } from '../../chaos/target.ts';
import { NODES, ROLES } from '../names.ts';
import { Https } from './https.ts';
import type { Machine } from './machine.ts';
import type { Programs } from './programs.ts';

export interface Result {
  readonly code: number;
  readonly stdout: string;
  /** Both streams. */
  readonly output: string;
}

export const rowsOf = <Row>({ stdout }: Result): Row[] =>
  stdout.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line) as Row] : []));

/** The processes are so short-lived that optimizing costs more than it saves. */
export const NODE_FLAGS = ['--no-turbofan', '--no-maglev', '--min-semi-space-size=4'];
const TOKEN_SECONDS = 100 * 365 * 86_400;

const { credentials } = createRequire(new URL('../../../packages/journal-client/', import.meta.url))(
  '@grpc/grpc-js',
) as {
  credentials: { createSsl(ca: Buffer): NonNullable<JournalClientOptions['credentials']> };
};

export class Site {
  readonly folder: string;
  readonly programs: Programs;
  readonly cluster: Cluster;
  readonly https: Https;
  /** Members start from this program, which an upgrade replaces. */
  readonly program: {
    bundle: string;
    readonly preload: string;
    readonly tickMs: number;
    readonly nodeFlags: string[];
  };
  readonly machine: Machine = { sleeps: [], full: [] };
  /** With frequent snapshots and a short log, members need snapshots to catch up, and the backup gets gaps. */
  hasShortLog = false;
  beganWithLastRelease = false;
  /** The folder of the present backup store. */
  store: string | undefined;
  /** This follower gets the messages of the others only when a step waits for it. */
  lagging: number | undefined;
  onLaggingCall: (() => void) | undefined;
  /** The kill that runs at the same time as the present step. */
  crash: Promise<void> | undefined;
  readonly #tokens = new Map<string, string>();
  readonly #journals = new Map<number, JournalClient>();
  readonly #clients = new Map<number, JournalClient>();
  readonly #provider: OpenIdProvider;
  #stores = 0;
  readonly #loki = createServer((request, response) => {
    request.on('data', (chunk: Buffer) => appendFileSync(this.path('loki.log'), chunk));
    request.on('end', () => response.writeHead(204).end());
  });

  constructor(folder: string, programs: Programs, provider: OpenIdProvider) {
    this.folder = folder;
    this.programs = programs;
    this.#provider = provider;
    this.https = new Https(this.path('certs'));
    this.program = { bundle: programs.server, preload: programs.preload, tickMs: 400, nodeFlags: NODE_FLAGS };
    const target: Target = {
      ...server,
      args: (launch) => [
        ...server
          .args(launch)
          .filter((flag) => this.hasShortLog || !/^--(?:retained|snapshot-interval)-entries/u.test(flag)),
        `--config=${this.configure(launch.id)}`,
      ],
      connect: (_child, host) => {
        const id = Number(host.split('.').at(-1));
        this.#journals.set(id, journalAt(this.#socket(id)));
        return clientOf(this.journal(id));
      },
    };
    this.cluster = new Cluster(target, this.program, folder);
  }

  async start(members: number): Promise<void> {
    this.saveMachine();
    await once(this.#loki.listen(0, '127.0.0.1'), 'listening');
    for (const [subject, role] of Object.entries(ROLES))
      this.#tokens.set(
        subject,
        await this.#provider.token({ pact_role: [role] }, { subject, expiresIn: TOKEN_SECONDS }),
      );
    await this.certify(members);
    await this.must([
      'certs',
      'issue',
      'user0',
      '--role=pact-ops-v',
      `--dir=${this.path('certs')}`,
      '--days=3650',
    ]);
    await this.cluster.add([1, 2, 3].slice(0, members));
    await this.cluster.whole();
  }

  /** Creates the missing certificates of the nodes, and of the members up to this id. */
  async certify(members: number): Promise<void> {
    const hosts = Array.from({ length: members }, (_, at) => `--host=${this.cluster.network.hostOf(at + 1)}`);
    await this.must([
      'certs',
      'init',
      `--members=${members}`,
      `--node=${NODES.join()}`,
      ...hosts,
      `--dir=${this.path('certs')}`,
      '--days=3650',
    ]);
  }

  readonly path = (...names: readonly string[]): string => join(this.folder, ...names);
  readonly address = (id: number): string => `${this.cluster.network.hostOf(id)}:${GRPC.own}`;
  readonly token = (person: string): string => this.#tokens.get(person) ?? '';

  get running(): readonly number[] {
    return this.cluster.ids.filter((id) => this.cluster.isRunning(id));
  }

  /** A running member that does not lag. */
  get witness(): number {
    return this.running.find((id) => id !== this.lagging) ?? 1;
  }

  get sleptMs(): number {
    return this.machine.sleeps.reduce((sum, { ms }) => sum + ms, 0);
  }

  /** Scripts name a member by its position among the running ones. If one lags, it has the even positions. */
  memberAt(position: string | number = 0): number {
    if (this.lagging === undefined) return this.running[Number(position) % this.running.length] ?? 1;
    if (Number(position) % 2 === 1) return this.witness;
    this.onLaggingCall?.();
    return this.lagging;
  }

  /** Returns the client on the local socket of a member. */
  journal(id: number): JournalClient {
    const journal = this.#journals.get(id);
    if (journal === undefined) throw new Error(`member ${id} has never run`);
    return journal;
  }

  /** Returns the client of a program, which keeps its connection to the client port. */
  client(id: number): JournalClient {
    const client =
      this.#clients.get(id) ??
      new JournalClient({
        endpoints: [this.address(id)],
        token: this.token('ann'),
        deadlineMs: 10_000,
        credentials: credentials.createSsl(readFileSync(this.path('certs/server-ca.pem'))),
      });
    this.#clients.set(id, client);
    return client;
  }

  page(id: number, path: string, person = 'ann'): Promise<string> {
    return this.https.page(`${this.cluster.network.hostOf(id)}:${METRICS_PORT}`, path, this.token(person));
  }

  /** Runs `pact-journal`. A person without a token has a certificate, and root uses the local socket. */
  async run(args: readonly string[], person = 'root', member = this.witness): Promise<Result> {
    const own = this.path('certs', `user-${person}`, 'client');
    const identity =
      person in ROLES
        ? { PACT_TOKEN: this.token(person) }
        : { PACT_CERT: `${own}.pem`, PACT_KEY: `${own}.key` };
    const env =
      person === 'root'
        ? { PACT_ENDPOINT: this.#socket(member) }
        : { PACT_ENDPOINT: this.address(member), PACT_CA: this.path('certs/server-ca.pem'), ...identity };
    const texts = { stdout: '', stderr: '' };
    const into = (name: keyof typeof texts) => ({
      write: (text: string | Uint8Array): boolean =>
        Boolean((texts[name] += Buffer.from(text).toString())) || true,
    });
    const streams = { stdout: into('stdout'), stderr: into('stderr'), stdin: Readable.from([]) };
    const code = await this.programs.command(args, streams, {
      ...env,
      HOME: this.folder,
      XDG_CONFIG_HOME: this.folder,
    });
    const output = texts.stderr + texts.stdout;
    this.note(
      `  ${person} on member ${member}: ${args.join(' ')}\n    status ${code}: ${output.slice(0, 1500).trim()}`,
    );
    return { code, stdout: texts.stdout, output };
  }

  /** Runs a command as root with JSON output, and repeats it after temporary errors. */
  async ask(args: readonly string[], member?: number): Promise<Result> {
    let result: Result = { code: 3, stdout: '', output: '' };
    await this.cluster.until(args.slice(0, 2).join(' '), async () => {
      result = await this.run(['--json', '--linearizable', ...args], 'root', member);
      if (result.code === 3) throw new Error(result.output);
      return true;
    });
    return result;
  }

  async must<Row>(args: readonly string[], member?: number): Promise<Row[]> {
    const result = await this.ask(args, member);
    if (result.code !== 0) throw new Error(`${args.slice(0, 2).join(' ')} fails: ${result.output}`);
    return rowsOf<Row>(result);
  }

  note(text: string): void {
    appendFileSync(this.path('steps.txt'), `${text}\n`);
  }

  /** Members use the new store from their next start on. */
  newStore(): string {
    this.store = this.path(`backup-${(this.#stores += 1)}`);
    mkdirSync(this.store);
    return this.store;
  }

  /** Makes the disks of these members full, and frees the others. */
  fill(ids: readonly number[]): void {
    this.machine.full = ids.map((id) => this.cluster.dataOf(id));
    this.saveMachine();
  }

  saveMachine(): void {
    writeFileSync(this.path('machine.new'), JSON.stringify(this.machine));
    renameSync(this.path('machine.new'), this.path('machine.json'));
  }

  /** Writes the settings of a member, and returns their path. */
  configure(id: number): string {
    const [certs, own] = [this.path('certs'), this.path('certs', `member-${id}`)];
    const settings = {
      'node.id': id,
      'tls.cert': `${own}/server.pem`,
      'tls.key': `${own}/server.key`,
      'tls.client_ca': `${certs}/client-ca.pem`,
      'tls.user_ca': `${certs}/user-ca.pem`,
      'peer.cert': `${own}/peer.pem`,
      'peer.key': `${own}/peer.key`,
      'peer.ca': `${certs}/peer-ca.pem`,
      'auth.issuer': this.#provider.issuer,
      'storage.digest_interval': '5s',
      'tls.reload_interval': '10m',
      'limits.max_workers': 0,
      'limits.gateways': ['127.0.0.0/8'],
      'loki.url': `http://127.0.0.1:${(this.#loki.address() as AddressInfo).port}`,
      ...(this.store === undefined ? {} : { 'backup.url': `file://${this.store}`, 'backup.archive': true }),
    };
    const lines = Object.entries(settings).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`);
    writeFileSync(this.path(`member-${id}.toml`), lines.join(''));
    return this.path(`member-${id}.toml`);
  }

  async close(): Promise<void> {
    await this.crash?.catch(() => undefined);
    this.https.close();
    for (const client of this.#clients.values()) client.close();
    await this.cluster.close();
    this.#loki.close().closeAllConnections();
  }

  #socket(id: number): string {
    return `unix:${this.cluster.dataOf(id)}/local/socket`;
  }
}
