/** What compute nodes and the Rust programs send. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { signingRequest } from '../../../apps/pact-node/src/identity/signing-request.ts';
import { NODES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { observe, observeRegistry } from '../promises/observe.ts';
import { checkPublic } from '../promises/secrecy.ts';
import { grpc, type Message } from './grpc.ts';
import type { Outcome, Step } from './step.ts';

const FACTS =
  'sockets=1 cores_per_socket=32 threads_per_core=1 memory_mib=9000 gpus=0 cpu_model= gpu_models= interfaces= kernel= image=';

const INVENTORY = {
  system: 'debian-12-x64',
  pending: [],
  marksSecurity: true,
  awaitsRestart: [],
  awaitsReboot: [],
  broken: [],
};

const outcomeOf = (status: number): Outcome =>
  status === 200 || status === 204 ? 'done' : status >= 400 && status < 500 ? 'refused' : 'unknown';

/** `report NODE MEMBER CPUS [PATH]`: the node reports its hardware, its packages, and a file that differs or none. */
export const report: Step = async (run, [node = '', position, cpus = '', path]) => {
  const { ledger, site } = run;
  const archive = await site.https.send(site.address(site.witness), '/boot/self.tar', { node });
  const at = archive.body.indexOf('etc/pact/version\0');
  if (at < 0) return 'skipped';
  const version = parseInt(archive.body.toString('latin1', at + 512, at + 532));
  const body = `version ${version}\n${path === undefined ? '' : `files ${path}\n`}`;
  const { status } = await site.https.send(site.address(site.memberAt(position)), '/boot/self/report', {
    node,
    body,
    headers: { 'pact-facts': `cpus=${cpus} ${FACTS}` },
  });
  // A member can commit such a report after a later one.
  if (outcomeOf(status) === 'unknown') ledger.heldReports.add(node);
  if (status !== 204 || ledger.heldReports.has(node)) return outcomeOf(status);
  const listed = (await site.must<{ node_id: string; drift?: { first: string[] } }>(['node', 'list'])).find(
    ({ node_id }) => node_id === node,
  );
  if (listed === undefined) return 'done';
  demand(
    (listed.drift?.first.join() ?? '') === (path === undefined ? '' : `files ${path}`),
    `an acknowledged report is lost: ${JSON.stringify(listed)}`,
  );
  const inventory = { node, body: JSON.stringify({ ...INVENTORY, installed: `ssl ${cpus}\n` }) };
  const sent = await site.https.send(site.address(site.memberAt(position)), '/boot/self/updates', inventory);
  demand(sent.status !== 400, `an inventory is refused: ${String(sent.body)}`);
  ledger.count('reports');
  await observe(run);
  return 'done';
};

/** `records NODE MEMBER BATCHES BYTES`: the node sends commands of a session. It repeats each batch at the next member. */
export const records: Step = async ({ ledger, line, site }, [node = '', position, batches, bytes]) => {
  for (let batch = 0; batch < Number(batches); batch += 1) {
    const names = [0, 1, 2].map((at) => `record-${line}-${batch}-${at}`);
    const at = new Date(Date.now() + site.sleptMs).toISOString();
    const body = JSON.stringify({
      stream: String(line).padStart(16, '0'),
      first: 3 * batch,
      records: names.map((name) => ({
        type: 'command',
        at,
        person: 'ann',
        session: `s${line}/1`,
        detail: name.padEnd(Number(bytes), ' -'),
      })),
    });
    for (const next of batch === 0 ? [0, 1] : [0]) {
      const { status, body: answer } = await site.https.send(
        site.address(site.memberAt(Number(position) + next)),
        '/boot/self/records',
        { node, body },
      );
      site.note(`  status ${status}: ${answer.toString()}`);
      if (status !== 204) return outcomeOf(status);
    }
    await observe({ ledger, line, site });
    for (const name of names) ledger.records.set(name, ledger.length);
  }
  return 'done';
};

/** `call PERSON METHOD JSON`: a method that the command line does not use. */
export const call: Step = async (run, [person = '', method = '', json = '']) => {
  const outcome = await grpc(run, method, JSON.parse(json) as Message, {
    headers: { authorization: `Bearer ${run.site.token(person)}` },
  });
  if (method.includes('Register')) run.ledger.decommissioned.clear();
  await (method.includes('Register') ? observeRegistry(run, false) : observe(run));
  return outcome;
};

/** `certify NODE MAC enroll|renew http|grpc`: the node gets a certificate, unless it is revoked. */
export const certify: Step = async (run, [node = '', mac = '', action = '', protocol]) => {
  const { ledger, site } = run;
  const folder = site.path('certs', `node-${node}`);
  if (action === 'renew' && !existsSync(folder)) return 'skipped';
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const body = signingRequest(privateKey, 'node');
  const caller = action === 'renew' ? { node } : {};
  let outcome: Outcome;
  if (protocol === 'grpc') {
    const der = Buffer.from(body.replaceAll(/-----.*-----/gu, ''), 'base64');
    const [method, first] =
      action === 'renew'
        ? ['RenewCert', new X509Certificate(readFileSync(`${folder}/client.pem`)).serialNumber.toLowerCase()]
        : ['Enroll', { 1: mac }];
    outcome = await grpc(run, `enrollment.EnrollmentService/${method}`, { 1: first, 2: der }, caller);
  } else {
    const answer = await site.https.send(site.address(site.witness), `/boot/${action}`, {
      ...caller,
      body,
      headers: { 'mac-address': mac },
    });
    site.note(`  status ${answer.status}: ${answer.body.toString('utf8', 0, 200)}`);
    outcome = outcomeOf(answer.status);
    if (outcome === 'done') {
      mkdirSync(folder, { recursive: true });
      writeFileSync(`${folder}/client.pem`, answer.body);
      writeFileSync(`${folder}/client.key`, privateKey.export({ type: 'pkcs8', format: 'pem' }));
      site.https.close();
    }
  }
  demand(
    outcome !== 'done' || !ledger.decommissioned.has(node),
    `a decommissioned node gets a certificate: ${node}`,
  );
  return outcome;
};

/** `fetch PERSON|NODE PATH`: a caller without the right to secrets reads from the client port or the console. */
export const fetchPath: Step = async ({ ledger, site }, [who = '', template = '']) => {
  const path = template.replace('$entry', String(ledger.length - 1));
  const caller = NODES.includes(who)
    ? { node: who }
    : { headers: { authorization: `Bearer ${site.token(who)}` } };
  const answer = path.startsWith('/boot/')
    ? (await site.https.send(site.address(site.witness), path, caller)).body
    : await site.page(site.witness, path, who).catch(() => '');
  site.note(`  ${JSON.stringify(answer.toString().slice(0, 150))}`);
  checkPublic(ledger, 'an answer to a caller without the right', answer);
  return 'checked';
};
