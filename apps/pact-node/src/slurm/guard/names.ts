/** Lets the trial look up names without a network. A lookup that gets no response would delay its start. */
import { exists, readText } from '../../system/files.ts';
import type { SlurmClient } from '../client.ts';

/**
 * A program for Node: a DNS server that gives every name the address 127.0.0.1. The controller looks up each node at its start, and
 * Debian's build retries each failure for ten seconds. A list in /etc/hosts would lack the dynamic nodes of the saved state.
 */
const DNS_SERVER = `
const socket = require('node:dgram').createSocket('udp4').bind(53, '127.0.0.1');
socket.on('message', (query, { port, address }) => {
  const end = query.indexOf(0, 12) + 5;
  const isAddress = query[end - 4] === 0 && query[end - 3] === 1;
  const header = Buffer.from([query[0], query[1], 0x85, 0x80, 0, 1, 0, Number(isAddress), 0, 0, 0, 0]);
  const record = Buffer.from(isAddress ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1] : []);
  socket.send(Buffer.concat([header, query.subarray(12, end), record]), port, address);
});`;

/** Returns the variables with which the trial replaces the node's name services. */
export async function nameServices(slurm: SlurmClient, user: string): Promise<NodeJS.ProcessEnv> {
  const { root } = slurm.host;
  const sources = (readText(`${root}/etc/nsswitch.conf`) ?? '').replaceAll(/#.*|^\s*hosts\s*:.*/gmu, '');
  // These modules use the network themselves. The others ask a daemon of the node, which the trial can still reach.
  const remote = ['nis', 'nisplus', 'hesiod', ...(exists(`${root}/run/nslcd`) ? [] : ['ldap'])];
  const local = sources
    .replaceAll(new RegExp(String.raw`(?<=[:\s])(?:${remote.join('|')})\b(?:[ \t]*\[.*?\])?`, 'gu'), 'files')
    .replaceAll(/(?<=[:\s])compat\b/gu, 'files');
  const lookUp = async (database: string, key: string): Promise<string> =>
    local === sources ? '' : (await slurm.run(['getent', database, '--', key])).stdout;
  const passwd = await lookUp('passwd', user);
  return {
    TRIAL_NODE: process.execPath,
    TRIAL_DNS_SERVER: DNS_SERVER,
    TRIAL_NSSWITCH: `${local}\nhosts: files dns`,
    TRIAL_PASSWD: passwd,
    TRIAL_GROUP: await lookUp('group', passwd.split(':')[3] ?? user),
    // With this variable, the C library does not ask nscd for hosts.
    LOCALDOMAIN: 'trial',
  };
}
