/** Which requests for a certificate prove that they come from the node. */
import { generateKeyPairSync, sign } from 'node:crypto';
import type { RegisteredNode } from '@pact-journal/journal-state';
import { describe, expect, it } from 'vitest';
import { weighEvidence, type Applicant, type Verdict } from '../../src/enrollment/evidence.ts';

const hardware = { mac_address: 'aa:01', bmc_serial: '' };
const certificates = (serial: string): RegisteredNode['certificates'] => [
  { serial, expires_at: '', key_hash: '' },
];

function weigh(applicant: Partial<Applicant>, own: Partial<RegisteredNode>, ...declared: string[]): Verdict {
  const registered = { hardware, last_seen: null, registered_at: '', registered_by: '' };
  const node = {
    ...registered,
    node_id: 'n1',
    state: 'Active',
    certificates: certificates('c1'),
    ...own,
  } as const;
  return weighEvidence(
    { hardware: [hardware], csr: Buffer.from('csr'), address: '10.0.0.5', isRoot: true, ...applicant },
    { clusterId: 'c', node, declared },
  );
}

const from = (value: string): Pick<RegisteredNode, 'pin'> => ({ pin: { kind: 'Address', value } });

describe('without a TPM', () => {
  it.each([
    ['10.0.0.5', '10.0.0.5/24'],
    ['::ffff:10.0.0.5', '10.0.0.5/24'],
    ['fd00::5', 'FD00:0:0::5/64'],
  ])('root at the declared address is the node: %s', (address, declared) => {
    expect(weigh({ address }, from('10.9.9.9'), '10.1.0.5/16', declared).isProven).toBe(true);
  });

  it('another user at that address is not', () => {
    expect(weigh({ isRoot: false }, from('10.0.0.5'), '10.0.0.5/24').isProven).toBe(false);
    expect(weigh({ isRoot: false }, from('10.0.0.5')).isProven).toBe(false);
  });

  it('another address of the network is refused from the start, with the address to use', () => {
    expect(() =>
      weigh({ address: '10.0.0.99' }, { state: 'Registered' }, '10.0.0.5/24', '10.1.0.5/24'),
    ).toThrow(
      'WRONG_ADDRESS: node n1 enrolls only from its declared address 10.0.0.5/24, not from 10.0.0.99',
    );
  });

  it.each([true, false])(
    'once the declared address was used, a silent node cannot be taken: root %s',
    (isRoot) => {
      const { pin } = weigh({ isRoot }, { state: 'Registered' }, '10.0.0.5/24');
      const silent = { state: 'Inactive', ...(pin && { pin }) } as const;
      expect(() => weigh({ address: '192.168.0.9', isRoot }, silent, '10.0.0.5/24')).toThrow('WRONG_ADDRESS');
    },
  );

  it('a client that cannot choose its address, and never had the declared one, is not refused', () => {
    expect(weigh({ address: '10.0.0.99', isRoot: false }, {}, '10.0.0.5/24')).toEqual({ isProven: false });
  });

  it('a node that declares no address on this network is known by its last one', () => {
    expect(weigh({}, { state: 'Registered' }, '10.1.0.5/24')).toMatchObject(from('10.0.0.5'));
    expect(weigh({}, from('10.0.0.5'), '10.1.0.5/24').isProven).toBe(true);
    expect(weigh({ address: '10.0.0.6' }, from('10.0.0.5'), '10.1.0.5/24').isProven).toBe(false);
  });
});

describe('with a TPM', () => {
  type Tpm = NonNullable<Applicant['tpm']>;

  /** Returns the answer of a new key to the challenge. */
  function answer(own: Partial<RegisteredNode>): Tpm {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = publicKey.export({ format: 'der', type: 'spki' });
    try {
      weigh({ tpm: { key, signature: Buffer.alloc(0) } }, own);
    } catch (error) {
      const [, challenge = ''] = String(error).split('TPM_CHALLENGE: sign ');
      return { key, signature: sign('sha256', Buffer.from(challenge), privateKey) };
    }
    return expect.fail('no challenge');
  }

  const tpm = answer({});
  const { pin } = weigh({ tpm }, {});
  const pinned = { ...(pin && { pin }) };

  it('the key proves the node from any address, and nothing else does', () => {
    expect(weigh({ tpm, address: '10.7.7.7', isRoot: false }, pinned, '10.0.0.5/24').isProven).toBe(true);
    expect(() => weigh({}, pinned, '10.0.0.5/24')).toThrow('WRONG_TPM');
    expect(() => weigh({ tpm: answer({}) }, pinned, '10.0.0.5/24')).toThrow('WRONG_TPM');
  });

  it('a signature is valid for one request, and only once', () => {
    expect(() => weigh({ tpm, csr: Buffer.from('other') }, pinned)).toThrow('TPM_CHALLENGE');
    expect(() => weigh({ tpm }, { ...pinned, certificates: certificates('c2') })).toThrow('TPM_CHALLENGE');
  });

  it('a new key neither proves a node, nor can a user of the node pin it', () => {
    expect(weigh({ tpm }, from('10.0.0.6')).isProven).toBe(false);
    expect(weigh({ tpm, isRoot: false }, {}, '10.0.0.5/24')).toMatchObject(from('10.0.0.5'));
  });

  it('a malformed key is refused', () => {
    expect(() => weigh({ tpm: { ...tpm, key: Buffer.from('x') } }, {})).toThrow('tpm-key must be');
  });
});
