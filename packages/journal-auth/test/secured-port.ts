/** The client port of member 1 of the cluster `site`, with real TLS. Its one method returns the caller. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { RpcServer } from '@pact-journal/rpc-server';
import { onTestFinished } from 'vitest';
import { callerName, type Caller } from '../src/caller.ts';
import { Authority, type Issued, type Subject } from '../src/certs/authority.ts';
import { AUTH_REASON_KEY } from '../src/errors.ts';
import { TOKEN_DEFAULTS, type SecurityConfig } from '../src/options.ts';
import { Security } from '../src/security.ts';
import type { RegisteredNodesOptions } from '../src/tls/registered-nodes.ts';

/** Each role, each compute node and each member can call it. */
export const OPEN_PATH = '/grpc.health.v1.Health/Watch';

const ignore = (): undefined => undefined;
const authority = (name: string) => Authority.create(name, 30);

export const AUTHORITIES = {
  servers: await authority('servers'),
  nodes: await authority('nodes'),
  members: await authority('members'),
  users: await authority('users'),
  /** A member issues the certificates of enrolled nodes with it. */
  enrolling: await authority('enrolling'),
  unknown: await authority('unknown'),
};

export const issue = (by: keyof typeof AUTHORITIES, uris: readonly string[], more: Partial<Subject> = {}) =>
  AUTHORITIES[by].issue({ commonName: 'client', uris, usages: ['client', 'server'], ...more });

const SERVER = await issue('servers', [], { dns: ['localhost'] });
export const MEMBER_1 = await issue('members', ['pact://site/member/1']);
const FILES = {
  'server.pem': SERVER.cert,
  'server.key': SERVER.key,
  'peer.pem': MEMBER_1.cert,
  'peer.key': MEMBER_1.key,
  'nodes.pem': AUTHORITIES.nodes.cert,
  'members.pem': AUTHORITIES.members.cert,
  'users.pem': AUTHORITIES.users.cert,
};

export interface PortOptions {
  readonly issuer?: string;
  readonly files?: Partial<typeof FILES>;
  readonly tls?: Partial<SecurityConfig['tls']>;
  readonly maxStreamsPerIdentity?: number;
}

export async function aSecurity({ files, issuer = '', maxStreamsPerIdentity = 100, tls }: PortOptions = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'pact-port-'));
  onTestFinished(() => rm(folder, { recursive: true, maxRetries: 3 }));
  const file = (name: string) => join(folder, name);
  for (const [name, text] of Object.entries({ ...FILES, ...files })) await writeFile(file(name), text);
  const config: SecurityConfig = {
    node: { id: 1, dataDir: folder },
    cluster: { id: 'site' },
    tls: {
      cert: file('server.pem'),
      key: file('server.key'),
      clientCa: file('nodes.pem'),
      userCa: file('users.pem'),
      spiffePath: '/node/',
      reloadInterval: 3_600_000,
      ...tls,
    },
    peer: { cert: file('peer.pem'), key: file('peer.key'), ca: file('members.pem') },
    auth: {
      ...TOKEN_DEFAULTS,
      issuer,
      issuerCa: '',
      audience: 'pact',
      groupsClaim: '',
      groupRoles: [],
      clockSkew: 0,
    },
    limits: { maxStreamsPerIdentity },
  };
  const security = await Security.open({ config, log: { info: ignore, warn: ignore, error: ignore } });
  onTestFinished(() => security.close());
  return { file, security };
}

type Registry = ReturnType<RegisteredNodesOptions['registry']>;
export type Enrollment = NonNullable<ReturnType<Registry['get']>>;

export async function aPort(options?: PortOptions) {
  const { file, security } = await aSecurity(options);
  const journal = {
    authorities: [{ certificate: AUTHORITIES.enrolling.cert, expires_at: '' }] as Registry['authorities'],
    nodes: new Map<string, Enrollment>(),
    revokedUsers: new Set<string>(),
    /** Stands for the commits that the member applies when it catches up. */
    catchUp: (): Promise<unknown> => Promise.resolve(),
  };
  const admit = security.admit(
    () => ['former'],
    {
      registry: () => ({ authorities: journal.authorities, get: (id) => journal.nodes.get(id) }),
      find: () => journal.catchUp(),
      catchUp: () => journal.catchUp(),
    },
    (principal) => journal.revokedUsers.has(principal),
  );
  const server = new RpcServer<Caller>({
    methods: {
      [OPEN_PATH]: {
        type: 'unary',
        maxMessageBytes: 1,
        handle: (_, { identity }) => Buffer.from(identity === undefined ? 'anyone' : described(identity)),
      },
    },
    ...security.clientTls(),
    ...(admit && { admit }),
  });
  security.renews(server);
  const { port } = await server.listen('127.0.0.1', 0);
  onTestFinished(() => server.close(0));

  const open = (identity?: Issued, tls: ConnectionOptions = {}) => {
    const session = connect(`https://127.0.0.1:${port}`, {
      ca: [AUTHORITIES.servers.cert, AUTHORITIES.members.cert],
      checkServerIdentity: ignore,
      ...identity,
      ...tls,
    }).on('error', ignore);
    onTestFinished(() => session.destroy());
    /** Returns the caller with its roles, or the reason of the refusal. */
    const call = async (headers: OutgoingHttpHeaders = {}) => {
      const grpc = { ':method': 'POST', ':path': OPEN_PATH, 'content-type': 'application/grpc' };
      const request = session.request({ ...grpc, ...headers }).end(Buffer.alloc(5));
      const [response] = (await once(request, 'response')) as [IncomingHttpHeaders];
      const body = Buffer.concat((await request.toArray()) as Buffer[]);
      return String(response[AUTH_REASON_KEY] ?? body.subarray(5));
    };
    return { call, closed: new Promise((resolve) => session.once('close', resolve)) };
  };
  return { admit, file, journal, open, port, security };
}

const described = (caller: Caller): string =>
  [callerName(caller), ...(caller.kind === 'user' ? [caller.principalType, ...caller.roles] : [])].join(' ');
