/** The secured members. As in the guide, they have no OpenID provider. Each member has its own address on the bridge. */
import { join } from 'node:path';
import { command, pinnedNode } from '../../scripts/lib/workspace.mjs';
import { argsOf, groupFlags, placeOn, protection } from '../launcher/flags.ts';
import { MemberProcess } from '../launcher/processes.ts';
import { MAIN } from '../launcher/program.ts';
import { BRIDGE, ip, PREFIX_LENGTH } from './network.ts';
import { OWN_CPU_SHARE } from './processes.ts';

/** The arguments with which Node runs `pact-journal`. */
export const PROGRAM = ['--conditions=@pact-journal/source', MAIN];
export const MEMBERS = ['10.0.3.1', '10.0.3.2', '10.0.3.3'] as const;
const PLACES = MEMBERS.map((address, at) => placeOn(at + 1, `member-${at + 1}`, address));
/** With slower heartbeats, idle members use less CPU time, and a busy host causes fewer elections. */
const TIMING = { 'heartbeat-interval': '400ms', 'election-timeout': '2s' };

/** A bundle saves its compiled code when it exits, but the tests kill their members. This run saves it for them. */
export function precompileServer(program: readonly string[] = PROGRAM): void {
  command(pinnedNode(), [...program, 'serve', '--help']);
}

/** Writes the folder `certs`. */
export function writeCertificates(directory: string): void {
  const hosts = MEMBERS.map((address) => `--host=${address}`);
  const init = ['certs', 'init', '--dir=certs', '--cluster-id=room', '--members=3', ...hosts];
  command(pinnedNode(), [...PROGRAM, ...init], { cwd: directory });
  command(pinnedNode(), [...PROGRAM, 'certs', 'issue', 'ada', '--dir=certs', '--role=pact-platform-admin'], {
    cwd: directory,
  });
}

export class Members {
  readonly #directory: string;
  readonly #servers = new Map<string, MemberProcess>();

  /** `directory` must have the folder `certs`. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  start(address: string): void {
    ip(`address replace ${address}/${PREFIX_LENGTH} dev ${BRIDGE}`);
    const id = MEMBERS.findIndex((each) => each === address) + 1;
    const place = PLACES[id - 1];
    if (place === undefined) throw new Error(`no member has the address ${address}`);
    const flags = {
      'cluster-id': 'room',
      'tls-user-ca': 'certs/user-ca.pem',
      ...TIMING,
      ...groupFlags(PLACES),
      ...protection('certs', id),
    };
    const logFile = join(this.#directory, `member-${id}.log`);
    const options = { cwd: this.#directory, logFile, wrapper: [OWN_CPU_SHARE] };
    this.#servers.set(address, new MemberProcess(place, argsOf(flags), options));
  }

  /** Kills the server. Its machine still refuses connections. */
  async crash(address: string): Promise<void> {
    await this.#servers.get(address)?.kill('SIGKILL');
  }

  /** Afterwards, nothing answers at the address. */
  async powerOff(address: string): Promise<void> {
    ip(`address delete ${address}/${PREFIX_LENGTH} dev ${BRIDGE}`);
    await this.crash(address);
  }
}
