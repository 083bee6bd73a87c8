/** Three secured members and their OpenID provider. Each member has its own address on the bridge. */
import { join } from 'node:path';
import { command, pinnedNode, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { argsOf, groupFlags, placeOn, protection, type NodePlace } from '../launcher/flags.ts';
import { MemberProcess } from '../launcher/processes.ts';
import { MAIN } from '../launcher/program.ts';
import { BRIDGE, ip, PREFIX_LENGTH } from './network.ts';
import { eventually, startLogged } from './processes.ts';

/** The arguments with which Node runs `pact-journal`. */
export const PROGRAM = ['--conditions=@pact-journal/source', MAIN];
export const MEMBERS = ['10.0.3.1', '10.0.3.2', '10.0.3.3'] as const;
const PLACES = MEMBERS.map((address, at) => placeOn(at + 1, `member-${at + 1}`, address));
const ISSUER = 'http://127.0.0.1:9080';
const ROLE = 'pact-platform-admin';

export class Members {
  readonly #directory: string;
  readonly #servers = new Map<string, MemberProcess>();

  /** Writes the folder `certs`, and starts only the provider. */
  constructor(directory: string) {
    this.#directory = directory;
    startLogged(
      join(directory, 'provider.log'),
      pinnedNode(),
      sourceArgs('apps/examples/src/openid-provider.ts'),
    );
    const hosts = MEMBERS.map((address) => `--host=${address}`);
    const init = ['certs', 'init', '--dir=certs', '--cluster-id=room', '--members=3', ...hosts];
    command(pinnedNode(), [...PROGRAM, ...init], { cwd: directory });
  }

  /** Returns the token of an administrator. */
  token(): Promise<string> {
    return eventually(async () => {
      const response = await fetch(`${ISSUER}/token`, {
        method: 'POST',
        headers: { authorization: `Basic ${btoa(`${ROLE}:secret-of-${ROLE}`)}` },
        body: new URLSearchParams({ grant_type: 'client_credentials', resource: 'urn:pact-journal' }),
      });
      return ((await response.json()) as { readonly access_token: string }).access_token;
    });
  }

  start(address: string): void {
    ip(`address replace ${address}/${PREFIX_LENGTH} dev ${BRIDGE}`);
    const id = MEMBERS.findIndex((each) => each === address) + 1;
    const flags = {
      'cluster-id': 'room',
      'auth-issuer': ISSUER,
      ...groupFlags(PLACES),
      ...protection('certs', id),
    };
    const logFile = join(this.#directory, `member-${id}.log`);
    const options = { cwd: this.#directory, logFile };
    this.#servers.set(address, new MemberProcess(PLACES[id - 1] as NodePlace, argsOf(flags), options));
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
