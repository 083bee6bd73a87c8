/** Opens verified connections. Each one resolves its name again, and none uses a proxy of the environment. */
import { once } from 'node:events';
import { connect, isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import tls from 'node:tls';

/** In PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface LocalEnd {
  readonly address?: string | undefined;
  readonly hasPrivilegedPort: boolean;
}

export interface SocketOptions {
  /** In PEM. Default: the authorities of the system. */
  readonly ca?: string;
  readonly pair?: KeyPair | undefined;
  readonly source?: LocalEnd | undefined;
  /** Includes the handshake. */
  readonly connectSeconds: number;
  /** Called if that time ends during the handshake. */
  readonly onUnserved?: () => void;
  readonly signal?: AbortSignal | undefined;
  /** Called when the peer has accepted the TCP connection. */
  readonly onAccepted?: () => void;
}

/** The peer has answered, but not with a valid certificate. */
export class UntrustedError extends Error {}

/** A BMC that shares the interface takes the ports 623 and 664. */
const [FIRST_PORT, PORTS] = [665, 359];

const codeOf = (error: unknown): string => String((error as NodeJS.ErrnoException).code);

export async function openSocket(url: URL, options: SocketOptions): Promise<Socket> {
  const { connectSeconds, signal, source } = options;
  signal?.throwIfAborted();
  const name = url.hostname.replace(/[[\]]/gu, '');
  const isSecure = url.protocol === 'https:';
  const port = Number(url.port) || (isSecure ? 443 : 80);
  // RFC 6761 reserves these names, but not every resolver knows them.
  const host = name.endsWith('.localhost') ? 'localhost' : name;
  let socket: Socket | undefined;
  let failure: Error | undefined;
  const giveUp = (): void => {
    failure = new Error(`no connection after ${String(connectSeconds)} s`);
    socket?.destroy(failure);
  };
  const dial = async (more: Partial<TcpNetConnectOpts>): Promise<Socket> => {
    if (failure !== undefined) throw failure;
    socket = connect({ host, port, noDelay: true, autoSelectFamilyAttemptTimeout: 1_200, ...more });
    await once(socket, 'connect');
    return socket.on('error', () => undefined);
  };
  let isAccepted = false;
  const timer = setTimeout(() => {
    if (isAccepted) options.onUnserved?.();
    giveUp();
  }, connectSeconds * 1_000);
  signal?.addEventListener('abort', giveUp);
  try {
    const plain = await (source === undefined ? dial({}) : dialFrom(source, host, dial));
    isAccepted = true;
    options.onAccepted?.();
    if (!isSecure) return plain;
    const secure = (socket = startTls(plain, name, options));
    await once(secure, 'secureConnect');
    if (!secure.authorized) await excuseClock(secure, name, options.ca);
    return secure;
  } catch (error) {
    socket?.destroy();
    if (codeOf(error).startsWith('ERR_SSL_')) throw new UntrustedError(`TLS has failed: ${codeOf(error)}`);
    throw error instanceof AggregateError ? (error.errors.at(-1) as Error) : error;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', giveUp);
  }
}

/** With a local port or address, Node would try only the first address of a name. */
async function dialFrom(
  { address, hasPrivilegedPort }: LocalEnd,
  host: string,
  dial: (options: Partial<TcpNetConnectOpts>) => Promise<Socket>,
): Promise<Socket> {
  if (address === undefined && !hasPrivilegedPort) return dial({});
  const { lookup } = await import('node:dns/promises');
  const start = Math.floor(Math.random() * PORTS);
  let failure: unknown;
  for (const peer of await lookup(host, { all: true, family: isIP(address ?? '') })) {
    for (let step = 0; step < PORTS; step += 1) {
      const localPort = hasPrivilegedPort ? FIRST_PORT + ((start + step) % PORTS) : undefined;
      try {
        return await dial({ host: peer.address, localAddress: address, localPort });
      } catch (error) {
        failure = error;
        if (!['EADDRINUSE', 'EADDRNOTAVAIL'].includes(codeOf(error))) break;
      }
    }
  }
  throw failure;
}

/** The members know the authority of an enrolled node. Reading it again would only cost them time. */
const withoutKnownAuthority = (chain: string): string =>
  /^issued to /mu.test(chain) ? chain.replace(/(?<=-----END CERTIFICATE-----).*/su, '\n') : chain;

/** The caller must check `authorized`. */
function startTls(socket: Socket, host: string, { ca, pair }: SocketOptions): tls.TLSSocket {
  return tls
    .connect({
      socket,
      host,
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(pair && { key: pair.key, cert: withoutKnownAuthority(pair.cert) }),
      ca: ca ?? [...tls.getCACertificates('system'), ...tls.getCACertificates()],
      allowPartialTrustChain: true,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2', 'http/1.1'],
    })
    .on('error', () => undefined);
}

async function excuseClock(socket: tls.TLSSocket, host: string, ca: string | undefined): Promise<void> {
  const code = String(socket.authorizationError);
  if (code === 'CERT_NOT_YET_VALID' && ca !== undefined) {
    const { isValidInFuture } = await import('./clock.ts');
    if (isValidInFuture(socket, host, ca)) return;
  }
  const why = code === 'ERR_TLS_CERT_ALTNAME_INVALID' ? `it lacks the name ${host}` : code;
  throw new UntrustedError(`cannot verify its certificate: ${why}`);
}
