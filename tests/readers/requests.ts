/** The requests of compute nodes. A secured member runs in this process, so the fuzzer sees its coverage. */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, type ClientHttp2Session, type OutgoingHttpHeaders } from 'node:http2';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '../../apps/journal-server/src/server/lifecycle/log.ts';
import { manualChangesIn } from '../../packages/fleet/src/reports/nodes/manual-changes.ts';
import { BOOT_FORMATS } from '../../packages/fleet/src/delivery/formats.ts';
import { signingRequest } from '../../apps/pact-node/src/identity/signing-request.ts';
import { initCerts } from '../../packages/journal-auth/src/index.ts';
import type * as Cli from '../../packages/journal-cli/test/run-cli.ts';
import { JournalState } from '../../packages/journal-state/src/index.ts';
import { localSocketPath } from '../../packages/utilities/src/directories.ts';
import { placeAt } from '../launcher/flags.ts';
import { startHere } from '../launcher/in-process.ts';
import { freePorts } from '../launcher/ports.ts';
import { once, unbundled, type Target } from './target.ts';

/** A long poll gets no answer. */
const POLL_MS = 100;
const MAC = '02:00:00:00:00:01';
const SITE = [
  `node register n1 --mac ${MAC}`,
  'node register n2 --mac 02:00:00:00:00:02',
  'set kernel vm.swappiness 10 --vcluster ml --create',
  'node assign n1 ml',
  'set network eth0 ip=127.0.0.1/8 --node n1 --force',
  'set mounts /home nas:/home --type nfs --vcluster ml',
  'set files /etc/motd --content hello --vcluster ml',
];

interface Member {
  readonly session: () => ClientHttp2Session;
  readonly plainPort: number;
  /** The logged errors. A member logs each error that has no type. */
  readonly errors: string[];
  readonly stop: () => Promise<void>;
}

export const member = once(async (): Promise<Member> => {
  const { runHere } = await unbundled<typeof Cli>('packages/journal-cli/test/run-cli.ts');
  const folder = mkdtempSync(join(tmpdir(), 'pact-readers-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  await initCerts({ folder, clusterId: 'pact', members: [1], hosts: [], nodes: ['n1'], days: 30 });
  const port = await freePorts(4);
  const files = {
    'tls-cert': 'member-1/server.pem',
    'tls-key': 'member-1/server.key',
    'tls-client-ca': 'client-ca.pem',
  };
  const flags = {
    ...Object.fromEntries(Object.entries(files).map(([flag, name]) => [flag, join(folder, name)])),
    ...{ 'listen-boot-http': `127.0.0.1:${port + 3}`, 'cluster-id': 'pact', 'max-workers': '0' },
    ...{ 'log-level': 'error', 'log-format': 'json' },
  };
  const errors: string[] = [];
  const server = await startHere(placeAt(1, join(folder, 'data'), port), flags, (config) =>
    createLogger(config, { write: (line) => void (line.includes('"stack"') && errors.push(line)) }),
  );
  for (const line of SITE) {
    const { code, stderr } = await runHere(line.split(' '), {
      env: { PACT_ENDPOINT: `unix:${localSocketPath(join(folder, 'data'))}` },
    });
    if (code !== 0) throw new Error(`${line}: ${stderr}`);
  }
  const [ca, cert, key] = ['server-ca.pem', 'node-n1/client.pem', 'node-n1/client.key'].map((name) =>
    readFileSync(join(folder, name)),
  );
  let open: ClientHttp2Session | undefined;
  return {
    errors,
    plainPort: port + 3,
    session: () =>
      (open =
        open?.closed === false && !open.destroyed
          ? open
          : connect(`https://127.0.0.1:${port}`, { ca, cert, key }).on('error', () => undefined)),
    async stop() {
      open?.destroy();
      await server.stop();
    },
  };
});

/** Sends a request with the certificate of the node n1. The status is 0 without an answer. */
export async function ask(
  headers: OutgoingHttpHeaders,
  body = '',
): Promise<readonly [status: number, body: Buffer]> {
  const stream = (await member()).session().request(headers, { endStream: false });
  const pieces: Buffer[] = [];
  let status = 0;
  stream
    .on('response', (answer) => (status = answer[':status'] ?? 0))
    .on('data', (piece: Buffer) => pieces.push(piece));
  if (String(headers[':path']).includes('/changes')) stream.setTimeout(POLL_MS, () => stream.close());
  await new Promise((resolve) => stream.on('error', resolve).on('close', resolve).end(body, 'latin1'));
  return [status, Buffer.concat(pieces)];
}

const csr = once(() => signingRequest(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey, 'n1'));

/** The text is like a request in HTTP/1. With a version, it goes to the plain boot port as it is. */
async function send(text: string): Promise<string> {
  const [head = '', ...body] = text.split('\n\n');
  const [first = '', ...lines] = head.split('\n');
  if (first.includes(' HTTP')) {
    const socket = createConnection((await member()).plainPort, '127.0.0.1');
    socket.write(text, 'latin1');
    // A request without its end would get no answer.
    if (!text.includes('\r\n\r\n')) socket.end();
    const answer = new Promise((resolve) =>
      socket.on('data', resolve).on('error', resolve).on('close', resolve),
    );
    const found = String(await answer);
    socket.destroy();
    return found.slice('HTTP/1.1 '.length);
  }
  const fields = lines.flatMap((line): [string, string][] => {
    const [, name, value = ''] =
      /^((?:pact|if|mac|board|tpm|accept|x)-[\w-]+|authorization|range): (.*)/u.exec(line) ?? [];
    return name === undefined ? [] : [[name.toLowerCase(), value]];
  });
  const headers = {
    ...Object.fromEntries(fields),
    ':method': first.startsWith('P') ? 'POST' : 'GET',
    ':path': `/${first.replace(/^[^/]*\//u, '')}`,
  };
  return (await ask(headers, body.join('\n\n').replace('CSR', csr))).join(' ');
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const record = {
  at: '2026-01-01T00:00:00.000Z',
  detail: 'ls',
  exit_code: 0,
  person: 'ann',
  session: 'pts/0',
  type: 'command',
};
const FACTS =
  'cpus=2 sockets=1 cores_per_socket=2 threads_per_core=1 memory_mib=900 gpus=0 cpu_model=a gpu_models=b interfaces=c kernel=d image=e';

const requests: Target = {
  errors: ['RpcError', 'JournalStateError'],
  seeds: () => [
    ...[...BOOT_FORMATS.keys()].map(
      (ending) => `GET /boot/self${ending}\nif-none-match: "a"\npact-applied: 1`,
    ),
    ...['self.tar', `${MAC}/cmdline`, 'n1/user-data'].map(
      (path) => `GET /boot/${path} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n`,
    ),
    'GET /boot/n1/bundle\npact-level: 10\npact-parts: a b\npact-cache: yes\npact-patches: zstd\npact-pieces: AAAAAAAA',
    'GET /boot/self/changes\nif-match: "a.b"\npact-applied: 1\npact-booted: 1\npact-boot: ab\npact-rollout: 1 ok\npact-problems: 1 a|2 b',
    `POST /boot/self/report\npact-facts: ${FACTS}\n\nversion 1\nfiles /etc/motd\nkernel vm.swappiness\n`,
    'POST /boot/self/updates\n\n{"system":"a","installed":"b 1","pending":[{"name":"b","version":"2"}],"marksSecurity":true,"awaitsRestart":[],"awaitsReboot":[],"broken":[]}',
    `POST /boot/self/records\n\n${JSON.stringify({ first: 0, stream: '0123456789abcdef', records: [record] })}`,
    `POST /boot/enroll\nmac-address: ${MAC}\nboard-serial: s\n\nCSR`,
    'POST /boot/enroll\nmac-address: 02:00:00:00:00:02, 02:00:00:00:00:03\ntpm-key: MFkw\ntpm-signature: MEQ=\n\nCSR',
    'POST /boot/renew\nauthorization: Bearer a.b.c\n\nCSR',
    `commit auto aGk=\nfile ${base64('/etc/a')} 644 root:root aGk=\nlink ${base64('/etc/b')} 777 0:0 aGk=\nfile ${base64('/proc/sys/vm/a')} 644 0:0 MQ==`,
  ],
  async read(input) {
    const text = input.toString('latin1');
    // Only administrators reach this reader.
    if (text.startsWith('commit ')) return manualChangesIn(text, 'n1', new JournalState());
    const answer = await send(text);
    const [logged] = (await member()).errors.splice(0);
    if (logged !== undefined)
      throw Object.assign(new Error(logged), { stack: logged.replaceAll('\\n', '\n') });
    if (answer.startsWith('500')) throw new Error(answer);
    if (!/^[23]/u.test(answer)) throw Object.assign(new Error(answer), { name: 'RpcError' });
    return answer;
  },
};

export const TARGETS: Readonly<Record<string, Target>> = { requests };
