/** Three secured members, each of which can run either version. The earlier release makes their certificates. */
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { BootClient } from '@pact-journal/boot-stream';
import type { ClusterStatus, JournalClient } from '@pact-journal/journal-client';
import { expect } from 'vitest';
import type { CliResult } from '../../../support/server/run-cli.ts';
import { OpenIdProvider } from '../../../support/server/openid-provider.ts';
import { protection } from '../../../support/server/secured-cluster.ts';
import { TestCluster, TestNode } from '../../../support/server/test-cluster.ts';
import { present, type Program } from './programs.ts';

export const MEMBERS = [1, 2, 3] as const;
/** For conditions that follow the start of a process on a busy machine. */
export const PATIENCE = { timeout: 60_000, interval: 50 };

type Person = 'ada' | 'grace';

export interface StartOptions {
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export class MixedCluster {
  readonly cluster: TestCluster;
  /** A temporary directory. */
  readonly directory: string;
  readonly #provider: OpenIdProvider;
  readonly #tokens: Readonly<Record<Person, string>>;
  readonly #flags: readonly string[];
  readonly #clients: { close(): void }[] = [];

  private constructor(
    cluster: TestCluster,
    provider: OpenIdProvider,
    tokens: Readonly<Record<Person, string>>,
    flags: readonly string[],
  ) {
    this.cluster = cluster;
    this.directory = dirname(cluster.places[0]?.dataDir ?? '');
    this.#provider = provider;
    this.#tokens = tokens;
    this.#flags = ['--auth-issuer', provider.issuer, '--backup-url', this.backupUrl, ...flags];
  }

  /** Founds a cluster with this release. Each of `computeNodes` gets a certificate. */
  static async start(
    release: Program,
    flags: readonly string[] = [],
    computeNodes: readonly string[] = [],
  ): Promise<MixedCluster> {
    const provider = await OpenIdProvider.start();
    const token = (name: Person): Promise<string> =>
      provider.token(
        { pact_role: 'pact-platform-admin' },
        { subject: `${name}@example.org`, expiresIn: 7_200 },
      );
    const tokens = { ada: await token('ada'), grace: await token('grace') };
    const mixed = new MixedCluster(await TestCluster.prepare({ nodes: 3 }), provider, tokens, flags);
    mkdirSync(join(mixed.directory, 'backup'));
    const nodes = computeNodes.flatMap((name) => ['--node', name]);
    const certs = await release.run(['certs', 'init', '--dir', mixed.#certs, '--members', '4', ...nodes]);
    expect(certs).toMatchObject({ code: 0 });
    await Promise.all(MEMBERS.map((id) => mixed.start(id, release)));
    return mixed;
  }

  get backupUrl(): string {
    return `file://${this.directory}/backup`;
  }

  get nodes(): TestCluster['places'] {
    return this.cluster.places;
  }

  /** Returns the path of a certificate or a key. */
  file(name: string): string {
    return join(this.#certs, name);
  }

  get #certs(): string {
    return join(this.directory, 'certs');
  }

  #flagsOf(id: number): readonly string[] {
    const files = Object.entries(protection(this.#certs, id)).flatMap(([flag, file]) => [`--${flag}`, file]);
    return [...files, ...this.#flags];
  }

  #endpoints(id?: number): string[] {
    return this.cluster.places.filter((place) => id === undefined || place.id === id).map(({ grpc }) => grpc);
  }

  /** Starts a member without waiting for it. */
  launch(id: number, program: Program, { flags = [], env = {} }: StartOptions = {}): TestNode {
    return this.cluster.startNode(id, { ...program.start, env, flags: [...this.#flagsOf(id), ...flags] });
  }

  async start(id: number, program: Program, options?: StartOptions): Promise<void> {
    await untilReady(this.launch(id, program, options));
  }

  /** Stops a member as a service manager does, and starts it with this version. */
  async restart(id: number, program: Program, options?: StartOptions): Promise<void> {
    await this.cluster.node(id).kill('SIGTERM');
    await this.start(id, program, options);
  }

  /** Starts an empty fourth member, which joins as a learner. */
  async join(program: Program): Promise<TestNode> {
    const flags = [...this.#flagsOf(4), ...this.#endpoints().flatMap((endpoint) => ['--join', endpoint])];
    return new TestNode(await this.cluster.newPlace(4), flags, program.start);
  }

  async leader(): Promise<number> {
    return (await this.cluster.leader(PATIENCE.timeout)).place.id;
  }

  /** Returns the members with the leader last. */
  async leaderLast(): Promise<number[]> {
    const leader = await this.leader();
    return [...MEMBERS.filter((id) => id !== leader), leader];
  }

  async lead(id: number): Promise<void> {
    const client = this.client(present);
    const transfer = async (): Promise<number> => {
      await client.transferLeadership(id).catch(() => undefined);
      return this.leader();
    };
    await expect.poll(transfer, PATIENCE).toBe(id);
  }

  /** Returns a client of one member, or of all. */
  client(program: Program, id?: number, person: Person = 'ada'): JournalClient {
    return this.#keep(new program.client.JournalClient(this.#connection(program, id, person)));
  }

  bootClient(program: Program, id?: number): BootClient {
    return this.#keep(new program.boots.BootClient(this.#connection(program, id, 'ada')));
  }

  #connection(program: Program, id: number | undefined, person: Person) {
    const credentials = program.grpc.credentials.createSsl(readFileSync(join(this.#certs, 'server-ca.pem')));
    return { endpoints: this.#endpoints(id), credentials, token: this.#tokens[person] };
  }

  #keep<Client extends { close(): void }>(client: Client): Client {
    this.#clients.push(client);
    return client;
  }

  /** Runs a command against one member, or all. */
  run(program: Program, args: readonly string[], id?: number, stdin = ''): Promise<CliResult> {
    const env = {
      PACT_ENDPOINT: this.#endpoints(id).join(','),
      PACT_CA: join(this.#certs, 'server-ca.pem'),
      PACT_TOKEN: this.#tokens.ada,
    };
    return program.run(args, { env, stdin });
  }

  /** Returns the output of a command that must succeed. */
  async done(...command: Parameters<MixedCluster['run']>): Promise<string> {
    const { code, stdout, stderr } = await this.run(...command);
    expect(code, `${command[0].name}: ${command[1].join(' ')}: ${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** Returns the status with the alarms of all members. */
  async status(): Promise<ClusterStatus> {
    return JSON.parse((await this.run(present, ['status', '--json'])).stdout) as ClusterStatus;
  }

  /** Waits until all members have the same digest at the same index. */
  async expectEqualDigests(): Promise<void> {
    const clients = MEMBERS.map((id) => this.client(present, id));
    const states = async (): Promise<string[]> => {
      const digests = await Promise.all(clients.map((client) => client.digest()));
      return [...new Set(digests.map(({ applied_index, digest }) => `${String(applied_index)} ${digest}`))];
    };
    await expect.poll(states, PATIENCE).toHaveLength(1);
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.cluster.stop();
    await this.#provider.stop();
  }
}

export async function untilReady(node: TestNode): Promise<void> {
  await node.ready();
  const answer = async (): Promise<string> => {
    const response = await node.http('/ready').catch(() => undefined);
    return response?.ok === true ? 'ready' : `${String(await response?.text())}\n${node.log.slice(-4_000)}`;
  };
  await expect.poll(answer, PATIENCE).toBe('ready');
}
