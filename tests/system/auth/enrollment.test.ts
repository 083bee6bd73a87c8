/** Compute nodes get certificates from a secured cluster of three members. */
import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { Metadata, status } from '@grpc/grpc-js';
import { newEntryToWire, journal, stream, type enrollment } from '@pact-journal/journal-proto';
import type { Scope } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { nodeUri } from '@pact-journal/journal-auth/internal/tls';
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { all, endOf } from '../../support/server/calls.ts';
import {
  EnrollmentClient,
  hardware,
  newKeyRequest,
  type KeyRequest,
} from '../../support/server/enrolling.ts';
import { CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';

let cluster: SecuredCluster;
let admin: Metadata;
/** Members apply a change a few milliseconds after the leader, or later on a busy machine. */
const eventually = (check: () => Promise<void>): Promise<void> =>
  vi.waitFor(check, { timeout: 60_000, interval: 50 });
const clients: { close(): void }[] = [];

beforeAll(async () => {
  cluster = await SecuredCluster.start({ nodes: 3, computeNodes: ['n1', 'site-1'] });
  admin = await cluster.as('pact-platform-admin');
  await commit({ VCluster: 'ml' }, { 'vm.swappiness': '10' });
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

async function commit(scope: Scope, kernel: Readonly<Record<string, string>>): Promise<void> {
  const config = new journal.ConfigServiceClient(cluster.node(1).grpc, cluster.channel());
  const entry = newEntryToWire(aCommit(scope, { kernel }));
  await new Promise<void>((resolve, reject) => {
    config.appendEntry({ entry }, admin, (error) => {
      if (error === null) resolve();
      else reject(error);
    });
  });
  config.close();
}

interface Identity {
  readonly cert: string;
  readonly key: string;
}

function clientOf(member: number, identity?: Identity, metadata?: Metadata): EnrollmentClient {
  const client = new EnrollmentClient(cluster.node(member).grpc, cluster.channel(identity), metadata);
  clients.push(client);
  return client;
}
const asAdmin = (member = 1): EnrollmentClient => clientOf(member, undefined, admin);

/** Boots a node, and returns the end of the call. */
async function boot(member: number, nodeId: string, identity?: Identity): Promise<string> {
  const client = new stream.BootConfigServiceClient(cluster.node(member).grpc, cluster.channel(identity));
  clients.push(client);
  const request = { nodeId, vclusterId: '', lastKnownVersion: undefined };
  return status[await endOf(client.streamBootConfig(request))];
}

/** Opens a subscription. */
function subscribe(member: number, nodeId: string, identity: Identity): { readonly end: Promise<status> } {
  const client = new stream.BootConfigServiceClient(cluster.node(member).grpc, cluster.channel(identity));
  clients.push(client);
  return { end: endOf(client.subscribeConfigUpdates({ nodeId, vclusterId: '', fromSequence: 0 })) };
}

const identityOf = ({ signedCert }: { readonly signedCert: Uint8Array }, { key }: KeyRequest): Identity => ({
  cert: Buffer.from(signedCert).toString(),
  key,
});

/** Registers, assigns and enrolls a node. */
async function enrolled(
  nodeId: string,
  macAddress: string,
  member = 2,
): Promise<{ readonly identity: Identity; readonly response: enrollment.EnrollResponse }> {
  await asAdmin().call('registerNode', { nodeId, hardwareIdentity: hardware(macAddress) });
  await asAdmin().call('assignNode', { nodeId, vclusterId: 'ml' });
  const request = await newKeyRequest();
  const response = await clientOf(member).call('enroll', {
    hardwareIdentity: hardware(macAddress, 'board-7'),
    csr: request.csr,
  });
  return { identity: identityOf(response, request), response };
}

describe('a registered node', () => {
  it('enrolls at one member without credentials, and boots and subscribes at all', async () => {
    const { identity, response } = await enrolled('e1', 'aa:00:01', 2);
    expect(response).toMatchObject({ nodeId: 'e1', domainId: CLUSTER_ID, vclusterId: 'ml' });
    const certificate = new X509Certificate(response.signedCert);
    expect(certificate.subject).toBe(`CN=pact-service-agent/e1@${CLUSTER_ID}`);
    expect(certificate.verify(new X509Certificate(response.caChain).publicKey)).toBe(true);
    expect(certificate.serialNumber.toLowerCase()).toBe(response.certSerial);
    const days = (Date.parse(response.certExpiresAt) - Date.now()) / 86_400_000;
    expect(days).toBeCloseTo(3, 1);
    for (const member of [3, 1, 2]) expect(await boot(member, 'e1', identity)).toBe('OK');
    expect(await boot(3, 'site-1', identity)).toBe('PERMISSION_DENIED');
  });

  it('cannot be replaced by a program with the key of a member', async () => {
    const { identity, response } = await enrolled('e7', 'aa:00:07', 2);
    const dataDir = cluster.localSocket(2).slice('unix:'.length, -'local/socket'.length);
    const file = join(dataDir, 'node-authority.pem');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const stolen = readFileSync(file, 'utf8');
    const keyAt = stolen.indexOf('-----BEGIN PRIVATE KEY');
    const request = await newKeyRequest();
    const forged = issueNodeCertificate(
      openIssuer({ cert: stolen.slice(0, keyAt), key: stolen.slice(keyAt) }),
      {
        commonName: 'x',
        uri: nodeUri(CLUSTER_ID, 'e7'),
        serial: response.certSerial,
        notBeforeMs: Date.now() - 60_000,
        notAfterMs: Date.now() + 60_000,
        publicKey: requestedKey(request.csr),
      },
    );
    expect(await boot(3, 'e7', identity)).toBe('OK');
    expect(await boot(3, 'e7', { cert: forged, key: request.key })).toBe('UNAUTHENTICATED');
  });

  it('renews its certificate, although the agent sends a meaningless token', async () => {
    const { identity, response } = await enrolled('e2', 'aa:00:02', 1);
    const token = new Metadata();
    token.set('authorization', 'Bearer renewal-token');
    const request = await newKeyRequest();
    const self = clientOf(3, identity, token);
    expect(await self.refusal('renewCert', { currentCertSerial: 'other', csr: request.csr })).toMatch(
      /^NOT_FOUND/,
    );
    const renewed = await self.call('renewCert', {
      currentCertSerial: response.certSerial,
      csr: request.csr,
    });
    expect(renewed.certSerial).not.toBe(response.certSerial);
    expect(await boot(2, 'e2', identityOf(renewed, request))).toBe('OK');
    const { csr } = await newKeyRequest();
    expect(await self.refusal('renewCert', { currentCertSerial: response.certSerial, csr })).toMatch(
      /^NOT_FOUND/,
    );
    const withoutCertificate = clientOf(1, undefined, admin);
    const again = { currentCertSerial: renewed.certSerial, csr: request.csr };
    expect(await withoutCertificate.refusal('renewCert', again)).toMatch(/^UNAUTHENTICATED/);
  });

  it('loses its connections and all of its certificates when it is decommissioned', async () => {
    const { identity, response } = await enrolled('e3', 'aa:00:03');
    const subscription = subscribe(3, 'e3', identity);
    const inspected = (): Promise<enrollment.InspectNodeResponse> =>
      asAdmin(2).call('inspectNode', { nodeId: 'e3' });
    await eventually(async () => expect(await inspected()).toMatchObject({ activeSessions: 1 }));
    const refusal = await asAdmin(2).refusal('decommissionNode', { nodeId: 'e3', force: false });
    expect(refusal).toMatch(/^FAILED_PRECONDITION .*1 open session/);
    expect(await asAdmin(2).call('decommissionNode', { nodeId: 'e3', force: true })).toEqual({
      nodeId: 'e3',
      enrollmentState: 'Revoked',
      sessionsTerminated: 1,
      certSerialRevoked: response.certSerial,
    });
    expect(await subscription.end).not.toBe(status.OK);
    await eventually(async () => {
      for (const member of [1, 2, 3]) expect(await boot(member, 'e3', identity)).toBe('PERMISSION_DENIED');
    });
    const csr = (await newKeyRequest()).csr;
    const again = { hardwareIdentity: hardware('aa:00:03'), csr };
    expect(await clientOf(1).refusal('enroll', again)).toMatch(/^PERMISSION_DENIED NODE_REVOKED/);
    await asAdmin().call('registerNode', { nodeId: 'e3', hardwareIdentity: hardware('aa:00:03') });
    expect(await boot(1, 'e3', identity)).toBe('UNAUTHENTICATED');
    expect(await clientOf(1).call('enroll', again)).toMatchObject({ nodeId: 'e3' });
  });
});

it('an enrolled node without a virtual cluster boots with the global configuration', async () => {
  await asAdmin().call('registerNode', { nodeId: 'e4', hardwareIdentity: hardware('aa:00:44') });
  const request = await newKeyRequest();
  const enrolling = { hardwareIdentity: hardware('aa:00:44'), csr: request.csr };
  const response = await clientOf(3).call('enroll', enrolling);
  expect(response.vclusterId).toBe('');
  const identity = identityOf(response, request);
  const client = new stream.BootConfigServiceClient(cluster.node(2).grpc, cluster.channel(identity));
  clients.push(client);
  for (const value of ['1', '2']) {
    await commit('Global', { 'vm.everywhere': value });
    for (const vclusterId of ['', 'default']) {
      await eventually(async () => {
        const chunks = await all(
          client.streamBootConfig({ nodeId: 'e4', vclusterId, lastKnownVersion: undefined }),
        );
        const data = chunks.map(({ chunk }) =>
          chunk?.$case === 'baseOverlay' ? chunk.value.data : Buffer.alloc(0),
        );
        const overlay = String(zstdDecompressSync(Buffer.concat(data)));
        expect(overlay).toContain(`"key":"vm.everywhere","previous":null,"value":"${value}"`);
        expect(overlay).not.toContain('vm.swappiness');
      });
    }
  }
});

it('a decommissioned node cannot use an older certificate of the site, until it is registered', async () => {
  await asAdmin()
    .call('assignNode', { nodeId: 'n1', vclusterId: 'ml' })
    .catch(() => undefined);
  const identity = cluster.identity('node-n1/client');
  await asAdmin().call('registerNode', { nodeId: 'n1', hardwareIdentity: hardware('aa:00:04') });
  await asAdmin().call('assignNode', { nodeId: 'n1', vclusterId: 'ml' });
  expect(await boot(3, 'n1', identity)).toBe('OK');
  await asAdmin().call('decommissionNode', { nodeId: 'n1', force: false });
  await eventually(async () => expect(await boot(3, 'n1', identity)).toBe('PERMISSION_DENIED'));
  await asAdmin().call('registerNode', { nodeId: 'n1', hardwareIdentity: hardware('aa:00:04') });
  expect(await boot(3, 'n1', identity)).toBe('OK');
});

it('certificates stay valid when all members restart, and members can issue new ones', async () => {
  const { identity } = await enrolled('e5', 'aa:00:05');
  for (const member of [1, 2, 3]) await cluster.restart(member);
  for (const member of [1, 2, 3]) expect(await boot(member, 'e5', identity)).toBe('OK');
  const { identity: other } = await enrolled('e6', 'aa:00:06');
  expect(await boot(1, 'e6', other)).toBe('OK');
});
