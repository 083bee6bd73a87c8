/** A secured journal with one member. Each node has its own, so that a TTL can end without affecting the others. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { runCommand } from '../../packages/journal-cli/src/index.ts';
import { JournalClient, type JournalClientOptions } from '../../packages/journal-client/src/index.ts';
import { journal } from '../../packages/journal-proto/src/index.ts';
import { BRIDGE, ip, PREFIX_LENGTH } from '../cluster/network.ts';
import { eventually, OWN_CPU_SHARE } from '../cluster/processes.ts';
import { argsOf, groupFlags, placeOn, protection } from '../launcher/flags.ts';
import { MemberProcess } from '../launcher/processes.ts';
import { command, pinnedNode, root } from '../../scripts/lib/workspace.mjs';

const { credentials } = createRequire(join(root, 'packages/journal-client/'))('@grpc/grpc-js') as {
  readonly credentials: { createSsl(...pems: Buffer[]): NonNullable<JournalClientOptions['credentials']> };
};

/** These paths are relative to the folder of the test. */
const PROGRAM = 'pact-journal.mjs';
export const ADMIN = {
  PACT_CA: 'certs/server-ca.pem',
  PACT_KEY: 'certs/user-judge/client.key',
  PACT_CERT: 'certs/user-judge/client.pem',
};

/** What `--wait` would print about the node. */
export interface Progress {
  readonly state: 'applied' | 'problem' | 'still applying' | 'not connected';
  readonly problem: string;
}

type RolloutStatus = Awaited<ReturnType<JournalClient['changes']['rollouts']['list']>>[number];

const addressOf = (index: number): string => `10.0.3.${index}`;

export function writeCertificates(indexes: readonly number[]): void {
  const hosts = indexes.map((index) => `--host=${addressOf(index)}`);
  for (const args of [
    ['init', '--cluster-id=room', '--members=1', ...hosts],
    ['issue', 'judge', '--role=pact-platform-admin'],
  ])
    command(pinnedNode(), [PROGRAM, 'certs', ...args, '--dir=certs'], { cwd: '.' });
}

export class Member {
  readonly address: string;
  readonly #client: JournalClient;
  #server: MemberProcess | undefined;
  #sleptSeconds = 0;

  constructor(index: number) {
    this.address = addressOf(index);
    ip(`address add ${this.address}/${PREFIX_LENGTH} dev ${BRIDGE}`);
    this.#client = new JournalClient({
      endpoints: [`${this.address}:9443`],
      credentials: credentials.createSsl(...Object.values(ADMIN).map((path) => readFileSync(path))),
    });
  }

  /** Starts with an empty journal. */
  async start(program = PROGRAM): Promise<void> {
    const { address } = this;
    await this.#server?.kill('SIGKILL');
    rmSync(address, { recursive: true, force: true });
    this.#sleptSeconds = 0;
    writeFileSync(`${address}.uptime`, `${uptime()} 0\n`);
    await this.#serve(program);
  }

  /** Starts the present program on the same data. */
  async upgrade(): Promise<void> {
    await this.#server?.kill('SIGKILL');
    await this.#serve(PROGRAM);
  }

  async #serve(program: string): Promise<void> {
    const { address } = this;
    const place = placeOn(1, address, address);
    const users = { 'cluster-id': 'room', 'tls-user-ca': 'certs/user-ca.pem' };
    rmSync(`${address}.log`, { force: true });
    this.#server = new MemberProcess(
      place,
      argsOf({ ...users, ...groupFlags([place]), ...protection('certs', 1) }),
      {
        ...{ program, isBuilt: true, logFile: `${address}.log` },
        wrapper: [
          OWN_CPU_SHARE,
          'unshare',
          '--mount',
          'sh',
          '-ec',
          `mount --bind ${address}.uptime /proc/uptime; exec "$@"`,
          'sh',
        ],
      },
    );
    await eventually(() => this.progress(), 60_000).catch((cause: unknown) => {
      throw new Error(`the member does not start:\n${readFileSync(`${address}.log`, 'utf8')}`, { cause });
    });
  }

  /** A TTL lasts at least 15 minutes. This advances the member's uptime, as if its machine had been suspended. */
  skip(seconds: number): void {
    this.#sleptSeconds += seconds;
    writeFileSync(`${this.address}.uptime`, `${uptime() + this.#sleptSeconds} 0\n`, { flag: 'r+' });
  }

  /** Runs `pact-journal` in this process, and returns its output. Throws if it fails. */
  async command(args: readonly string[], input = ''): Promise<string> {
    let output = '';
    const stdout = { write: (text: string | Uint8Array): boolean => Boolean((output += String(text))) };
    const streams = { stdin: Readable.from([Buffer.from(input)]), stdout, stderr: stdout };
    const env = { ...ADMIN, HOME: process.cwd(), PACT_ENDPOINT: `${this.address}:9443` };
    if ((await runCommand(args, streams, env)) !== 0)
      throw new Error(`pact-journal ${args.join(' ')}: ${output}`);
    return output.trim();
  }

  async progress(node?: string): Promise<Progress> {
    const groups = await this.#client.changes.progress([]);
    const { progress, problem = '' } =
      groups.find(({ nodeIds }) => node === undefined || nodeIds.includes(node)) ?? {};
    const { APPLIED, PROBLEM, APPLYING } = journal.NodeProgress;
    if (progress === APPLIED || progress === PROBLEM)
      return { state: progress === APPLIED ? 'applied' : 'problem', problem };
    return { state: progress === APPLYING ? 'still applying' : 'not connected', problem };
  }

  async rollout(sequence: number): Promise<RolloutStatus | undefined> {
    return (await this.#client.changes.rollouts.list({ sequence }))[0];
  }

  async isUndone(sequence: number): Promise<boolean> {
    return (await this.rollout(sequence))?.state === 'undone';
  }

  async hasFile(node: string, path: string): Promise<boolean> {
    return path in (await this.#client.config({ node })).files;
  }
}
