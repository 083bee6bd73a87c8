/** A journal with the server's TLS and authentication, whose clock and rollouts the test controls. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { initCerts } from '@pact-journal/journal-auth';
import { Security } from '@pact-journal/journal-auth/internal/tls';
import { JournalClient } from '@pact-journal/journal-client';
import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { protection } from '../../launcher/flags.ts';
import { loadConfig } from '../../../apps/journal-server/src/config/index.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { memoryJournal } from '../../support/memory-journal.ts';
import { OpenIdProvider } from '../../support/server/openid-provider.ts';
import { clientOf } from '../../support/server/raw-call.ts';
import { bearer, CLUSTER_ID } from '../../support/server/secured-cluster.ts';

const ROLES = { admin: 'pact-platform-admin', approver: 'pact-platform-admin', tenant: 'pact-viewer-lab' };
export type Person = keyof typeof ROLES;

export type SecuredJournal = Awaited<ReturnType<typeof securedJournal>>;

/** It stops at the end of the test. */
export async function securedJournal(running: readonly string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'pact-replayed-'));
  const folder = join(directory, 'certs');
  const provider = await OpenIdProvider.start();
  await initCerts({ folder, clusterId: CLUSTER_ID, members: [1], hosts: [], nodes: [], days: 2 });
  const flags = { 'cluster-id': CLUSTER_ID, 'node-id': '1', 'auth-issuer': provider.issuer };
  const { config } = await loadConfig({ environment: {}, flags: { ...flags, ...protection(folder, 1) } });
  const security = await Security.open({ config, log: pino({ enabled: false }) });
  const journal = await memoryJournal(running, security);
  const { endpoint } = journal;
  const tokenOf = (subject: Person) => provider.token({ pact_role: [ROLES[subject]] }, { subject });
  const tokens = {
    admin: await tokenOf('admin'),
    approver: await tokenOf('approver'),
    tenant: await tokenOf('tenant'),
  };
  const caFile = join(folder, 'server-ca.pem');
  const tls = credentials.createSsl(readFileSync(caFile));
  const admin = new JournalClient({ endpoints: [endpoint], credentials: tls, token: tokens.admin });
  const client = clientOf(endpoint, tls);
  onTestFinished(async () => {
    admin.close();
    client.close();
    await journal.stop();
    security.close();
    await provider.stop();
    rmSync(directory, { recursive: true });
  });
  const envOf = (who: Person) => ({ PACT_ENDPOINT: endpoint, PACT_CA: caFile, PACT_TOKEN: tokens[who] });
  return {
    ...journal,
    admin,
    directory,
    run: (line: string, who: Person = 'admin') => runHere(line.trim().split(/ +/u), { env: envOf(who) }),
    target: (who: Person) => ({ address: endpoint, env: envOf(who) }),
    caller: (who: Person) => ({ client, metadata: bearer(tokens[who]) }),
  };
}
