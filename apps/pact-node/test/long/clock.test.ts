/** A clock in the past excuses only the start of a certificate. Each chain gets the verdict of OpenSSL with a right clock. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { openSocket, UntrustedError } from '../../src/journal/sockets.ts';
import { folderWith } from '../scratch.ts';

const CA = 'basicConstraints=critical,CA:true';
const NAMES = 'subjectAltName=IP:127.0.0.1,DNS:m.example.org';
const GOOD = { root: CA, middle: CA, leaf: NAMES, trusted: 'root', digest: 'sha256', age: 0 };

async function isAccepted(chain: typeof GOOD, daysAhead: number): Promise<boolean> {
  const cwd = folderWith({ root: chain.root, middle: chain.middle, leaf: chain.leaf, twin: CA });
  const read = (name: string): string => readFileSync(`${cwd}/${name}`, 'utf8');
  for (const [name, issuer] of Object.entries({ root: '', twin: '', middle: 'root', leaf: 'middle' })) {
    const days = daysAhead - (name === 'middle' ? chain.age : 0);
    const signer = issuer === '' ? `-signkey ${name}.key` : `-CA ${issuer}.pem -CAkey ${issuer}.key`;
    for (const command of [
      `req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -subj /CN=below-${issuer} -out csr`,
      `x509 -req -in csr ${signer} -set_serial 1 -${chain.digest} -days 5 -extfile ${name} -out ${name}.pem`,
    ])
      execFileSync('faketime', [`${String(days * 24)} hours`, 'openssl', ...command.split(' ')], {
        cwd,
        stdio: 'pipe',
      });
  }
  const pair = { cert: read('leaf.pem') + read('middle.pem'), key: read('leaf.key') };
  const server = createServer({ ...pair, ciphers: 'DEFAULT@SECLEVEL=0' }, (socket) =>
    socket.on('error', () => undefined),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`https://127.0.0.1:${String((server.address() as AddressInfo).port)}`);
  try {
    (await openSocket(url, { ca: read(`${chain.trusted}.pem`), connectSeconds: 30 })).destroy();
    return true;
  } catch (error) {
    if (error instanceof UntrustedError) return false;
    throw error;
  }
}

it.for<readonly [Partial<typeof GOOD>, boolean]>([
  [{}, true],
  [{ trusted: 'middle' }, true],
  [{ middle: `${CA}\nnameConstraints=permitted;DNS:example.org,permitted;IP:127.0.0.0/255.0.0.0` }, true],
  [{ middle: `${CA}\nnameConstraints=permitted;DNS:ample.org` }, false],
  [{ root: `${CA}\nnameConstraints=excluded;IP:127.0.0.0/255.0.0.0` }, false],
  [{ trusted: 'twin' }, false],
  [{ age: 10 }, false],
  [{ age: -0.5 }, true],
  [{ age: -10 }, false],
  [{ digest: 'sha1' }, false],
  [{ root: `${CA},pathlen:0` }, false],
  [{ middle: 'basicConstraints=CA:false' }, false],
  [{ middle: `${CA}\nkeyUsage=digitalSignature` }, false],
  [{ leaf: 'subjectAltName=IP:127.0.0.2' }, false],
  [{ leaf: `${NAMES}\nextendedKeyUsage=clientAuth` }, false],
  [{ leaf: `${NAMES}\n1.2.3.4=critical,ASN1:NULL` }, false],
])('a chain with %j is valid: %s', async ([change, isValid], context) => {
  needs(context, 'faketime', 'openssl');
  for (const daysAhead of [-1, 100])
    expect(await isAccepted({ ...GOOD, ...change }, daysAhead)).toBe(isValid);
});
