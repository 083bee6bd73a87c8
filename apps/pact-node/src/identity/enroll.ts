/** Gets a certificate for the hardware of this machine. */
import { existsSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import type { MemberRefusal } from '@pact-journal/boot-files/internal/protocol';
import { storedBundlePath } from '../bundle/store.ts';
import { JournalError, refusalIn, type MemberRequest } from '../journal/members.ts';
import { openSocket, type KeyPair } from '../journal/sockets.ts';
import { messageOf, say } from '../messages.ts';
import type { Host } from '../system/host.ts';
import { mustRun, type ProgramResult } from '../system/programs.ts';
import { boardSerial, macAddresses } from './hardware.ts';
import { closeTpmKey, hasTpm, openTpmKey, signWithTpm } from './tpm.ts';

export interface Enrolled {
  readonly pair: KeyPair;
  /** Ends the use of a borrowed address. Until then, the connection of the enrollment works. */
  readonly giveBack?: () => Promise<void>;
}

type Send = (fromAddress?: string) => Promise<Enrolled>;

/** A borrowed address also ends if this program is killed. */
const BORROWED_SECONDS = 60;
const BORROWED = ['valid_lft', String(BORROWED_SECONDS), 'preferred_lft', String(BORROWED_SECONDS)];
const EXTEND_SECONDS = 20;
const PROBE_LINK = 'pact-probe';

const ip = (host: Host, ...args: readonly string[]): Promise<ProgramResult> => host.programs.run('ip', args);

/** `ask` adds the key to the request, and installs the certificate. */
export async function enroll(
  host: Host,
  ask: (request: MemberRequest) => Promise<KeyPair>,
): Promise<Enrolled> {
  const macs = macAddresses(host).join(' ');
  if (macs === '')
    throw new JournalError(`cannot enroll: ${host.root}/sys/class/net has no network interface`);
  const headers = { 'mac-address': macs, 'board-serial': boardSerial(host), 'tpm-key': '' };
  try {
    if (hasTpm(host)) headers['tpm-key'] = await openTpmKey(host);
  } catch (error) {
    say(messageOf(error));
  }
  const send: Send = async (address) => {
    // A privileged port shows the member that no user of this node is asking.
    const request = { path: '/boot/enroll', headers, source: { address, hasPrivilegedPort: host.isRoot } };
    const pair = await ask(request).catch(async (error: unknown) => {
      const refusal = refusalIn(error);
      if (refusal?.code !== 'TPM_CHALLENGE') throw error;
      const signature = await signWithTpm(host, refusal.challenge);
      return ask({ ...request, headers: { ...headers, 'tpm-signature': signature } });
    });
    return { pair };
  };
  try {
    return await send();
  } catch (error) {
    const [reason, refusal] = [messageOf(error), refusalIn(error)];
    if (refusal?.code === 'WRONG_ADDRESS' && host.root === '' && host.programs.has('ip'))
      return await sendFromDeclaredAddress(host, refusal, reason, send);
    if (refusal?.code !== 'NODE_NOT_ENROLLED') throw error;
    const kept = existsSync(storedBundlePath(host))
      ? '. It keeps its configuration: if it was not removed from the journal, that has lost its data, and needs a restore'
      : '';
    throw new JournalError(`${reason}: this machine has the MAC addresses ${macs}${kept}`);
  } finally {
    closeTpmKey(host);
  }
}

const linkWith = async (host: Host, address: string): Promise<string | undefined> =>
  /^\d+: (\S+)/u.exec((await ip(host, '-o', 'address', 'show', 'to', address)).stdout)?.[1];

/** DHCP can offer another address than the declared one, and the network is configured only after the enrollment. */
async function sendFromDeclaredAddress(
  host: Host,
  { declared, source }: Extract<MemberRefusal, { code: 'WRONG_ADDRESS' }>,
  refusal: string,
  send: Send,
): Promise<Enrolled> {
  const link = await linkWith(host, source);
  let reason = refusal;
  for (const network of declared) {
    const address = network.replace(/\/.*/u, '');
    try {
      if ((await linkWith(host, address)) !== undefined) return await send(address);
      if (link === undefined) continue;
      if (!(await isTaken(host, address, link)))
        return await withBorrowed(host, network, link, () => send(address));
      reason = `${refusal}, and another machine has ${address}`;
    } catch (error) {
      reason = messageOf(error);
    }
  }
  throw new JournalError(reason);
}

/** A switch delivers no answer from a clone with the same MAC address, so the probe has another one if the link allows it. */
async function isTaken(host: Host, address: string, link: string): Promise<boolean> {
  await ip(host, 'link', 'delete', PROBE_LINK);
  const added = await ip(host, 'link', 'add', PROBE_LINK, 'link', link, 'up', 'type', 'macvlan');
  const target = [address, 'dev', added.status === 0 ? PROBE_LINK : link];
  await ip(host, 'neighbour', 'flush', 'to', ...target);
  await ip(host, 'route', 'add', ...target, 'metric', '7');
  try {
    // This makes the kernel ask for the owner of the address.
    const url = new URL(`http://${isIPv6(address) ? `[${address}]` : address}:9`);
    (await openSocket(url, { connectSeconds: 3.5 })).destroy();
  } catch {
    // The table of neighbors has the result.
  }
  const { stdout } = await ip(host, 'neighbour', 'show', 'to', ...target);
  await ip(host, 'route', 'delete', ...target, 'metric', '7');
  if (added.status === 0) await ip(host, 'link', 'delete', PROBE_LINK);
  return stdout.includes('lladdr');
}

async function withBorrowed(host: Host, network: string, link: string, send: Send): Promise<Enrolled> {
  const options = [network, 'dev', link, ...BORROWED, ...(network.includes(':') ? ['nodad'] : [])];
  await mustRun(host, 'ip', ['address', 'add', ...options]);
  // A network manager can configure the same address in the meantime.
  const ifBorrowed = async (...command: readonly string[]): Promise<void> => {
    const { stdout } = await ip(
      host,
      '-o',
      'address',
      'show',
      'dev',
      link,
      'to',
      network.replace(/\/.*/u, ''),
    );
    if (Number(/valid_lft (\d+)/u.exec(stdout)?.[1]) <= BORROWED_SECONDS)
      await ip(host, 'address', ...command);
  };
  let extension: Promise<unknown> | undefined;
  const stop = host.clock.every(EXTEND_SECONDS, () => (extension = ifBorrowed('change', ...options)));
  const giveBack = async (): Promise<void> => {
    stop();
    await extension;
    await ifBorrowed('del', network, 'dev', link);
    // The next request then corrects the neighbors, which have learned the MAC address of the probe.
    await ip(host, 'neighbour', 'flush', 'dev', link);
  };
  try {
    return { ...(await send()), giveBack };
  } catch (error) {
    await giveBack();
    throw error;
  }
}
