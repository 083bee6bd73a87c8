/** The readers of bundles and of requests for certificates. */
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import {
  configAt,
  configOf,
  decodeBundle,
  encodeBundle,
  filesOf,
} from '../../apps/journal-server/src/cli/setup/bundle.ts';
import { applyPatches, patchWishes } from '../../apps/pact-node/src/bundle/patches.ts';
import {
  envelopeOf,
  openEnvelope,
  unpack,
  type Envelope,
  type Unpacked,
} from '../../apps/pact-node/src/bundle/read.ts';
import { readTar, tarEntry } from '../../apps/pact-node/src/bundle/tar.ts';
import { signingRequest } from '../../apps/pact-node/src/identity/signing-request.ts';
import { checksumsOfPieces, makeOwnPatch } from '../../packages/boot-files/src/bundle/own-patch.ts';
import { der, TAG } from '../../packages/journal-auth/src/certs/der.ts';
import {
  issueNodeCertificate,
  requestedKey,
} from '../../packages/journal-auth/src/certs/node-certificate.ts';
import type * as Requests from './requests.ts';
import { once, unbundled, type Target } from './target.ts';

/** An input has `NAME=CONTENT` and a mark per entry, and a part has its entries with another mark. The target adds the headers. */
const MARKS = ['\f', '\v'] as const;

function textOf(tar: Buffer, mark: string = MARKS[0]): string {
  let text = '';
  readTar(tar, (name, content) => {
    text += `${name}=${name.startsWith('parts/') ? textOf(content, MARKS[1]) : content.toString('latin1')}${mark}`;
  });
  return text;
}

function tarOf(text: string, mark: string = MARKS[0]): Buffer {
  const entries = text.split(mark).flatMap((entry) => {
    const [, name, content = ''] = /^([^=]{1,99})=(.*)/su.exec(entry) ?? [];
    // An entry without a name goes into the archive as it is.
    if (name === undefined) return Buffer.from(entry, 'latin1');
    return tarEntry(
      name,
      name.startsWith('parts/') && mark === MARKS[0]
        ? tarOf(content, MARKS[1])
        : Buffer.from(content, 'latin1'),
    );
  });
  return Buffer.concat([...entries, Buffer.alloc(1024)]);
}

const SMALL = `header=format 1\nrollout 7 60\nchanges a%20b\nreboot 1 wait ab\ngpus [["0",1,"a"]]\n\flists/0-a.n=${'an item with a long line\n'.repeat(9)}\fcontent/x=1\fjoins/n=y x x\n\f`;

/** After any error, `pact-node` asks for the bundle without patches. */
function patched(answer: Unpacked): Envelope {
  try {
    return applyPatches(answer, envelopeOf(unpack(tarOf(SMALL))));
  } catch (cause) {
    throw new Error('a patch has failed', { cause });
  }
}

const bundles: Target = {
  // `pact-node` gives these errors an exit code.
  errors: ['Error', 'SyntaxError', 'URIError', 'CliError'],
  async seeds() {
    const { ask } = await unbundled<typeof Requests>('tests/readers/requests.ts');
    const [, body] = await ask({ ':path': '/boot/self/bundle', 'pact-level': '10' });
    const patch =
      makeOwnPatch(tarOf(`${SMALL}a=b`), checksumsOfPieces(tarOf(SMALL)))?.toString('latin1') ?? '';
    const config = configOf({ id: 1, host: 'a' }, { clusterId: 'pact', members: [], join: [] });
    const files = Object.fromEntries(filesOf(1).map((name) => [name, 'PEM']));
    const texts = [
      textOf(gunzipSync(body)),
      SMALL,
      `patches/own=${patch}`,
      encodeBundle({ memberId: 1, config, files }),
    ];
    return texts.map((text) => Buffer.from(text, 'latin1'));
  },
  read(input) {
    if (input[0] === 0x7b) return configAt(decodeBundle(String(input), 'file'), '/certs', '/data');
    const answer = unpack(tarOf(input.toString('latin1')));
    const envelope = answer.patches.length > 0 ? patched(answer) : envelopeOf(answer);
    return [openEnvelope(envelope), patchWishes(envelope)];
  },
};

const keys = once(() => generateKeyPairSync('ec', { namedCurve: 'P-256' }));

/** An input that begins with `+` is the signed part of a request, with `KEY` for the public key. The target signs it. */
const csr: Target = {
  // The member answers these errors with INVALID_ARGUMENT.
  errors: ['Error'],
  seeds: () => [
    Buffer.from(signingRequest(keys().privateKey, 'n1').replaceAll(/-+[A-Z ]+-+/gu, ''), 'base64'),
    Buffer.from('+\x02\x01\x00\x30\x00KEY\xa0\x00', 'latin1'),
  ],
  read(input) {
    const { privateKey: key, publicKey: own } = keys();
    const spki = own.export({ type: 'spki', format: 'der' }).toString('latin1');
    const info = der(
      TAG.sequence,
      Buffer.from(
        input.toString('latin1', 1).replace('KEY', () => spki),
        'latin1',
      ),
    );
    const algorithm = Buffer.from('300a06082a8648ce3d040302', 'hex');
    const request =
      input[0] === 0x2b
        ? der(TAG.sequence, info, algorithm, der(TAG.bitString, Buffer.of(0), sign('sha256', info, key)))
        : input;
    const publicKey = requestedKey(request);
    try {
      const issuer = {
        cert: '',
        pems: { cert: '', key: '' },
        expiresAtMs: 0,
        key,
        name: der(TAG.sequence),
        keyId: Buffer.of(1),
      };
      const subject = {
        commonName: 'n1',
        uri: 'a:b',
        serial: '41',
        notBeforeMs: 0,
        notAfterMs: 0,
        publicKey,
      };
      return new X509Certificate(issueNodeCertificate(issuer, subject)).publicKey;
    } catch (cause) {
      throw new TypeError('an accepted request gives no certificate', { cause });
    }
  },
};

export const TARGETS: Readonly<Record<string, Target>> = { bundles, csr };
