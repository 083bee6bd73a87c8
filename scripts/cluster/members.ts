/** Three secured members and their OpenID provider. Each member has its own address on the bridge. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { command, pinnedNode, sourceArgs } from '../lib/workspace.mjs';
import { MAIN } from '../lib/program-under-test.ts';
import { BRIDGE, ip, PREFIX_LENGTH } from './network.ts';
import { eventually, kill, startLogged } from './processes.ts';

/** The arguments with which Node runs `pact-journal`. */
export const PROGRAM = ['--conditions=@pact-journal/source', MAIN];
export const MEMBERS = ['10.0.3.1', '10.0.3.2', '10.0.3.3'] as const;
const ISSUER = 'http://127.0.0.1:9080';
const ROLE = 'pact-platform-admin';

export class Members {
  readonly #directory: string;
  readonly #servers = new Map<string, ChildProcess>();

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
    const own = `certs/member-${id}`;
    const flags = [
      ...[`--node-id=${id}`, '--cluster-id=room', `--data-dir=member-${id}`, `--auth-issuer=${ISSUER}`],
      ...[
        `--listen-grpc=${address}:9443`,
        `--listen-raft=${address}:9444`,
        `--listen-metrics=${address}:9091`,
      ],
      ...MEMBERS.map((each, at) => `--member=${at + 1}=${each}:9444,${each}:9443`),
      ...[
        `--tls-cert=${own}/server.pem`,
        `--tls-key=${own}/server.key`,
        '--tls-client-ca=certs/client-ca.pem',
      ],
      ...[`--peer-cert=${own}/peer.pem`, `--peer-key=${own}/peer.key`, '--peer-ca=certs/peer-ca.pem'],
    ];
    const log = join(this.#directory, `member-${id}.log`);
    this.#servers.set(
      address,
      startLogged(log, pinnedNode(), [...PROGRAM, 'serve', ...flags], { cwd: this.#directory }),
    );
  }

  /** Kills the server. Its machine still refuses connections. */
  async crash(address: string): Promise<void> {
    await kill(this.#servers.get(address));
  }

  /** Afterwards, nothing answers at the address. */
  async powerOff(address: string): Promise<void> {
    ip(`address delete ${address}/${PREFIX_LENGTH} dev ${BRIDGE}`);
    await this.crash(address);
  }
}
