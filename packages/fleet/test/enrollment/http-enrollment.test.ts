/** Which requests over HTTP get a certificate. */
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { RENEW_PATH } from '@pact-journal/journal-auth/internal/wire';
import { aCommit } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { asNode } from '../requests/http.ts';
import { ADMIN } from '../site.ts';
import {
  certificateIn,
  certificateRequest,
  enrolledSite,
  MAC,
  OTHER_MAC,
  outcomeOf,
  registeredSite,
  REGISTRY,
  serialIn,
  STRANGER,
  type Application,
  type Enrolled,
} from './machines.ts';

const DAY_SECONDS = 86_400;

describe('the first enrollment', () => {
  test('returns a certificate for the name of the node, for three days, and its authority', async () => {
    const { enroll, inspect, site } = await registeredSite();
    const response = await enroll();
    const certificate = certificateIn(response);
    const authority = new X509Certificate(response.text.slice(response.text.lastIndexOf('-----BEGIN')));
    expect(certificate.subject).toBe('CN=pact-service-agent/n1@memory');
    expect(certificate.subjectAltName).toMatch(/^URI:.*memory.*\/n1$/u);
    expect(certificate.verify(authority.publicKey)).toBe(true);
    expect(site.state.registry.authorities.map((each) => each.certificate)).toEqual([authority.toString()]);
    const seconds = [certificate.validFrom, certificate.validTo].map(
      (time) => (Date.parse(time) - site.timers.wallMs()) / 1000,
    );
    expect(seconds).toEqual([-300, 3 * DAY_SECONDS]);
    expect(await inspect()).toMatchObject({
      enrollmentState: 'Active',
      certSerial: serialIn(response),
      certExpiresAt: new Date(certificate.validTo).toISOString(),
    });
  });

  const pem = `-----BEGIN CERTIFICATE REQUEST-----\n${certificateRequest().toString('base64')}\n-----END CERTIFICATE REQUEST-----\n`;
  test.each<[string, Application, string]>([
    ['the serial in lower case', { headers: { 'board-serial': ' sn1 ' } }, '200'],
    ['an unknown interface before its own', { headers: { 'mac-address': `${OTHER_MAC}, ${MAC}` } }, '200'],
    ['a request as PEM', { body: pem }, '200'],
    ['another serial', { headers: { 'board-serial': 'SN2' } }, '404 NODE_NOT_ENROLLED'],
    ['no serial', { headers: { 'board-serial': undefined } }, '404 NODE_NOT_ENROLLED'],
    ['another interface', { headers: { 'mac-address': OTHER_MAC } }, '404 NODE_NOT_ENROLLED'],
    [
      'its own interface after 64 others',
      { headers: { 'mac-address': `${OTHER_MAC} `.repeat(64) + MAC } },
      '404 NODE_NOT_ENROLLED',
    ],
    ['no interface', { headers: { 'mac-address': '' } }, '400'],
    ['a malformed request', { body: 'hello' }, '400'],
  ])('with %s', async (_, application, outcome) => {
    const { enroll, inspect } = await registeredSite({ bmcSerial: 'SN1' });
    const headers = { 'board-serial': 'SN1', ...application.headers };
    expect(outcomeOf(await enroll({ ...application, headers }))).toBe(outcome);
    expect((await inspect()).enrollmentState).toBe(outcome === '200' ? 'Active' : 'Registered');
  });

  test('of two machines at once gives only one of them a certificate', async () => {
    const { accepted, enroll } = await registeredSite();
    const responses = await Promise.all([enroll(STRANGER), enroll(STRANGER)]);
    expect(responses.map(outcomeOf).sort()).toEqual(['200', '409 ALREADY_ACTIVE']);
    expect(accepted()).toEqual(responses.filter(({ status }) => status === 200).map(serialIn));
  });

  test('over gRPC pins no address, because every user can send it', async () => {
    const { audited, call, site } = await registeredSite();
    await site.assign('n1');
    const hardwareIdentity = { macAddress: '0200.0000.0001', bmcSerial: '', extra: {} };
    const response = await call(REGISTRY.enroll, { hardwareIdentity, csr: certificateRequest() });
    expect(response).toMatchObject({ nodeId: 'n1', domainId: 'memory', vclusterId: 'lab' });
    expect(audited('enrolled')).toEqual([`enrolled, certificate ${response.certSerial}`]);
  });

  test.each([
    ['its own connection continues on it', {}, ['n1']],
    ['another connection gives this one no identity', { binding: 'b'.repeat(64) }, []],
  ])('that was signed for %s', async (_, application, expected) => {
    const { enroll, site } = await registeredSite();
    const bound: string[] = [];
    site.group.leader.host.security.bind = (_socket, { nodeId }) => bound.push(nodeId) > 0;
    const { headers } = await enroll(application);
    expect(bound).toEqual(expected);
    expect(HEADERS.bound in headers).toBe(expected.length > 0);
  });
});

describe('a node that has enrolled', () => {
  test('gets a new certificate at once for root, for example after a reboot', async () => {
    const { accepted, audited, enroll, first, inspect, site } = await enrolledSite();
    const second = serialIn(await enroll());
    expect(accepted()).toEqual([second]);
    await site.pass(1);
    expect((await inspect()).certSerial).toBe(second);
    expect(audited('enrolled')).toEqual(
      [first, second].map((serial) => `enrolled, certificate ${serial}, address 10.0.0.5`),
    );
  });

  test.each<[string, Application, number]>([
    ['that was signed for another connection', { binding: 'b'.repeat(64) }, 409],
    ['from a port that any user can open', { port: 1024 }, 409],
    ['from an unknown port', { port: undefined }, 409],
    ['from another address', { address: '10.0.0.6' }, 409],
    ['for a renewal without a certificate', { path: RENEW_PATH }, 401],
    ['for a renewal by an administrator', { path: RENEW_PATH, identity: ADMIN }, 401],
    [
      'for a renewal with a certificate of another authority',
      { path: RENEW_PATH, identity: asNode('n1') },
      401,
    ],
  ])('keeps its certificate after a request %s', async (_, application, status) => {
    const { accepted, enroll, first } = await enrolledSite();
    expect((await enroll(application)).status).toBe(status);
    expect(accepted()).toEqual([first]);
  });

  test('gets the same certificate for a repeated request, which pins no other address', async () => {
    const { accepted, enroll, first, inspect, request, site } = await enrolledSite();
    await site.pass(60);
    const repeated = await enroll({ address: '10.0.0.6', body: request });
    expect([serialIn(repeated), accepted()]).toEqual([first, [first]]);
    expect(new Date(certificateIn(repeated).validTo).toISOString()).toBe((await inspect()).certExpiresAt);
    expect(outcomeOf(await enroll({ address: '10.0.0.6' }))).toBe('409 ALREADY_ACTIVE');
  });

  const deactivate = ({ site }: Enrolled) =>
    site.commit({
      type: 'MarkNodes',
      state: 'Inactive',
      nodes: [{ node_id: 'n1', last_seen: site.group.leader.host.now() }],
    });
  const connect = async ({ site }: Enrolled) => (await site.assign('n1')).follow();
  const expire = ({ site }: Enrolled) => site.pass(3 * DAY_SECONDS - 1);
  test.each<[string, ((registry: Enrolled) => Promise<unknown>)[], string]>([
    ['is inactive', [deactivate], '200'],
    ['is inactive, but has just connected', [deactivate, connect], '409 ALREADY_ACTIVE'],
    ['is inactive, but has just enrolled', [deactivate, ({ enroll }) => enroll()], '409 ALREADY_ACTIVE'],
    [
      'has a certificate for one more second',
      [({ site }) => site.pass(3 * DAY_SECONDS - 2)],
      '409 ALREADY_ACTIVE',
    ],
    ['has an expired certificate', [expire], '200'],
    ['has an expired certificate, but is connected', [expire, connect], '409 ALREADY_ACTIVE'],
    ['was decommissioned', [({ decommission }) => decommission()], '403 NODE_REVOKED'],
  ])('and %s: a request without a proof', async (_, steps, outcome) => {
    const registry = await enrolledSite();
    for (const step of steps) await step(registry);
    expect(outcomeOf(await registry.enroll(STRANGER))).toBe(outcome);
  });

  test('gives its free identity to a machine without a proof only after a commit', async () => {
    const registry = await enrolledSite();
    await deactivate(registry);
    const serial = serialIn(await registry.enroll(STRANGER));
    expect((await registry.inspect()).certSerial).toBe(serial);
  });

  test('can enroll only from its declared address', async () => {
    const { enroll, site } = await enrolledSite();
    await site.assign('n1');
    await site.commit({
      type: 'AppendEntry',
      entry: aCommit({ Node: 'n1' }, { network: { eth0: 'ip=10.0.0.9/24' } }),
    });
    expect(outcomeOf(await enroll())).toBe('403 WRONG_ADDRESS');
    expect(outcomeOf(await enroll({ address: '::ffff:10.0.0.9' }))).toBe('200');
  });

  test('can pin the key in its TPM, and then enrolls only with that key, from any address', async () => {
    const { enroll } = await enrolledSite();
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = { 'tpm-key': publicKey.export({ format: 'der', type: 'spki' }).toString('base64') };
    const withTpm = async (application: Application) => {
      const body = certificateRequest();
      const { text } = await enroll({ ...application, body, headers: key });
      const challenge = Buffer.from(text.replace('TPM_CHALLENGE: sign ', '').trim());
      const headers = { ...key, 'tpm-signature': sign('sha256', challenge, privateKey).toString('base64') };
      return outcomeOf(await enroll({ ...application, body, headers }));
    };
    expect(await withTpm({ binding: 'b'.repeat(64) })).toBe('200');
    expect(outcomeOf(await enroll())).toBe('403 WRONG_TPM');
    expect(await withTpm(STRANGER)).toBe('200');
  });
});

test('a decommissioned node is refused with that reason on any interface, until it is registered again', async () => {
  const { accepted, decommission, enroll, register } = await enrolledSite();
  await decommission();
  for (const interfaces of [MAC, `${MAC} ${OTHER_MAC}`, `${OTHER_MAC} ${MAC}`])
    expect(outcomeOf(await enroll({ headers: { 'mac-address': interfaces } }))).toBe('403 NODE_REVOKED');
  await register('n1', MAC);
  const serial = serialIn(await enroll(STRANGER));
  expect(accepted()).toEqual([serial]);
});
