/** The connections that the vital signs open themselves. */
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';

export type DnsQuestion = readonly [name: string, type: 'A' | 'SOA'];

export interface NodeNetwork {
  /** Returns the first IPv4 address that other machines can use, or else the loopback address. */
  ownAddress(): string;
  /** Sends `greeting`, and returns the response as Latin-1 once it is complete or ends. Returns undefined after a refusal or a timeout. */
  exchange(
    target: { readonly host: string; readonly port: number; readonly timeout: number },
    greeting: string,
    isComplete: (received: string) => boolean,
  ): Promise<string | undefined>;
  /** Resolves after a response, even that the name does not exist. Rejects if the server fails, refuses or times out. */
  askDns(server: string, question: DnsQuestion, timeoutMs: number): Promise<void>;
}

const RESPONSE_LENGTH_MAX = 65_536;

export const SYSTEM_NETWORK: NodeNetwork = {
  ownAddress: () =>
    Object.values(networkInterfaces())
      .flat()
      .find((each) => each?.family === 'IPv4' && !each.internal)?.address ?? '127.0.0.1',

  exchange: (target, greeting, isComplete) =>
    new Promise((resolve) => {
      let received: string | undefined;
      const socket = connect(target, () => (received = ''));
      socket.setEncoding('latin1').write(greeting);
      socket.on('data', (text: string) => {
        received = (received ?? '') + text;
        if (isComplete(received) || received.length > RESPONSE_LENGTH_MAX) socket.destroy();
      });
      socket.on('timeout', () => {
        received = undefined;
        socket.destroy();
      });
      socket.on('error', () => undefined).on('close', () => resolve(received));
    }),

  async askDns(server, [name, type], timeout) {
    const resolver = new (process.getBuiltinModule('node:dns/promises').Resolver)({ timeout, tries: 1 });
    resolver.setServers([server]);
    try {
      await resolver.resolve(name, type);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENODATA' && code !== 'ENOTFOUND') throw error;
    }
  },
};
