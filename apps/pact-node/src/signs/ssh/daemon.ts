/** Tests that the running sshd responds. This needs no client program and names no user. */
import { settingsFor, type SshdSettings } from '../../kinds/accounts/sshd.ts';
import { messageOf } from '../../messages.ts';
import { cached } from '../../scene.ts';
import type { SignReading } from '../sign.ts';
import { clientsOfTcpWrappers, listenersIn } from './clients.ts';

export interface RunningSshd {
  readonly settings: SshdSettings;
  /** It closes connections from the node itself, and TCP wrappers can admit other clients. */
  readonly refusesNode: boolean;
}

/**
 * sshd offers its algorithms only after it has loaded its host keys and dropped its privileges. That message has the number 20,
 * after the length of the packet and of its padding.
 */
const hasOffer = (received: string): boolean =>
  /^SSH-.*\r\n[^]{5}([^])/mu.exec(received)?.[1]?.codePointAt(0) === 20;

/** Returns the reason as a string if no login can work. */
export const askSshd = cached(async (reading: SignReading): Promise<RunningSshd | string> => {
  const { network } = reading.host;
  try {
    const settings = await settingsFor(reading.host, 'root');
    let hasClosed = false;
    for (const [address, port] of listenersIn(settings))
      for (const host of { '0.0.0.0': ['127.0.0.1', network.ownAddress()], '::': ['::1'] }[address] ?? [
        address,
      ]) {
        const target = { host, port: Number(port), timeout: reading.timeoutMs };
        const received = await network.exchange(target, 'SSH-2.0-pact-node\r\n', hasOffer);
        if (hasOffer(received ?? '')) return { settings, refusesNode: false };
        hasClosed ||= received === '';
      }
    return hasClosed && clientsOfTcpWrappers(reading).length > 0
      ? { settings, refusesNode: true }
      : `sshd does not answer on port ${settings.get('port')?.join(' or ') ?? '22'}`;
  } catch (error) {
    return messageOf(error);
  }
});
