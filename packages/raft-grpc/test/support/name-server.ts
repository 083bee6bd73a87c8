/** A DNS server on loopback, and the settings of a pod that uses it. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { DirectDns } from '../../src/names/direct-dns.ts';
import { PeerNames } from '../../src/names/peer-names.ts';

/** Resolves names through `direct` alone, which also stands in for the system's resolver. */
export const namesFrom = (direct: DirectDns): PeerNames =>
  new PeerNames(direct, async (host) => (await direct.find(host)).addresses);

const POD = {
  'resolv.conf': 'search shop.svc.cluster.test cluster.test\noptions ndots:5\n',
  'nsswitch.conf': 'hosts: files dns\n',
};

/** Each record is an IPv4 address, `fails` or `silent`. Other names do not exist. IPv6 queries for an address get no response. */
export async function startNameServer(
  records: Readonly<Record<string, string>>,
  files: Readonly<Record<string, string>> = {},
): Promise<{ readonly direct: DirectDns; readonly asked: readonly string[] }> {
  const asked: string[] = [];
  const server = createSocket('udp4', (query, from) => {
    const end = query.indexOf(0, 12);
    const name = query
      .toString('latin1', 13, end)
      .replaceAll(/[^\w-]/gu, '.')
      .toLowerCase();
    const record = records[name];
    const code = record === undefined ? 3 : record === 'fails' ? 2 : 0;
    asked.push(name);
    if (record === 'silent' || (code === 0 && query[end + 2] !== 1)) return;
    const answer =
      code === 0 ? [192, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...String(record).split('.').map(Number)] : [];
    const header = [...query.subarray(0, 2), 0x85, 0x80 | code, 0, 1, 0, Number(code === 0), 0, 0, 0, 0];
    server.send(Buffer.from([...header, ...query.subarray(12, end + 5), ...answer]), from.port, from.address);
  });
  await once(server.bind(0, '127.0.0.1'), 'listening');
  const directory = mkdtempSync(join(tmpdir(), 'pact-names-'));
  for (const [name, text] of Object.entries({ ...POD, ...files })) writeFileSync(join(directory, name), text);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { direct: new DirectDns(directory, [`127.0.0.1:${server.address().port}`]), asked };
}
