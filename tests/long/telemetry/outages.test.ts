/** Tests a member while its bucket, Loki and its collector fail in the same way. */
import { once } from 'node:events';
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { usePlaces, verified, WAIT } from '../../system/backup/exporting-cluster.ts';
import { LocalCluster } from '../../system/backup/local-cluster.ts';
import { CollectorStandIn } from '../../support/server/collector.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';

const places = usePlaces();

type Fault = (response: ServerResponse, passOn: () => void) => unknown;

/** The words that each alarm must contain, and the fault. */
const FAULTS: readonly (readonly [string, Fault])[] = [
  ['no response', () => undefined],
  // The service stores the data, but the member no longer waits for the response.
  ['no response', (response, passOn) => response.once('close', passOn)],
  ['no response', (response) => response.writeHead(200, { 'content-length': 9 }).write('<')],
  ['connection broke', (response) => response.write('<', () => response.destroy())],
  ['Refused', (response) => response.writeHead(400).end('<Error><Message>Refused</Message></Error>')],
];

let fault: Fault | undefined;

/** Returns the URL of a gateway to a service. It has the present fault. */
async function gatewayTo(service: string): Promise<string> {
  const server = createServer((request, response) => {
    const pieces: Buffer[] = [];
    const passOn = (): void => {
      const { method, headers, url = '' } = request;
      const answer = (answered: IncomingMessage): unknown =>
        answered.pipe(response.writeHead(answered.statusCode ?? 500, answered.headers));
      forward(service + url, { method, headers, agent: false }, answer)
        .on('error', () => response.destroy())
        .end(Buffer.concat(pieces));
    };
    request.on('data', (piece: Buffer) => pieces.push(piece));
    request.on('end', () => (fault === undefined ? passOn() : fault(response, passOn)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

test('commits and boots continue, alarms name the services, and nothing is missing afterward', async () => {
  const [loki, collector] = await Promise.all([LokiReceiver.start(), CollectorStandIn.start()]);
  onTestFinished(() => (collector.close(), loki.close()));
  const direct = places.s3.url('outages', '&timeout=1');
  const bucket = encodeURIComponent(await gatewayTo(places.s3.endpoint));
  const cluster = await LocalCluster.start(1, direct.replace(/(?<=endpoint=)[^&]+/u, bucket), {
    'backup-interval': '10ms',
    'loki-url': await gatewayTo(loki.url),
    'loki-batch-wait': '10ms',
    'loki-timeout': '300ms',
    'tracing-otlp-url': await gatewayTo(collector.url),
    'tracing-timeout': '300ms',
  });
  const alarms = async (): Promise<Record<string, string>> => {
    const raised = (await cluster.journal.status()).alarms.filter(({ code }) => code.endsWith('Failing'));
    return Object.fromEntries(raised.map(({ code, message }) => [code, message]));
  };
  const matching = (pattern: string): unknown => expect.stringMatching(new RegExp(pattern, 'u'));
  const tracedCommits = (): number => {
    const roots = collector.spans.filter(({ requestId, parentSpanId }) => requestId && !parentSpanId);
    return new Set(roots.map(({ traceId }) => traceId)).size;
  };
  await cluster.exported();

  for (const [round, [words, next]] of FAULTS.entries()) {
    fault = next;
    await cluster.commit(2);
    const boot = await runHere([
      'boot',
      '--node',
      'n1',
      '--vcluster',
      'ml',
      '--endpoint',
      cluster.address(1),
    ]);
    expect(boot.code, boot.stderr).toBe(0);
    await expect.poll(alarms, { ...WAIT, interval: 200 }).toEqual({
      backupFailing: matching(`s3://backups/outages/.*(${words}|Unknown)`),
      lokiFailing: matching(`^Loki .*${words}`),
      tracesFailing: matching(`^the collector .*${words}`),
    });
    fault = undefined;
    await expect.poll(alarms, { ...WAIT, interval: 200 }).toEqual({});
    await expect.poll(() => [loki.stored, tracedCommits()], WAIT).toEqual([2 * round + 2, 2 * round + 2]);
    await cluster.exported();
  }
  expect(loki.violations).toEqual([]);
  expect(await verified(direct)).toMatchObject({ findings: [], gaps: 0, state: { entryCount: 10 } });

  const resend = (...range: readonly string[]) =>
    runHere(['loki', 'resend', '--endpoint', cluster.address(1), '--from', ...range]);
  loki.forget();
  const refusals = [{ kind: 'status', status: 260 } as const];
  loki.fault = () => refusals.pop();
  expect(await resend('2', '--to', '8')).toMatchObject({ code: 0, stdout: 'Loki has confirmed 7 entries\n' });
  expect(loki.sequences()).toEqual([2, 3, 4, 5, 6, 7, 8]);
  expect((await resend('10')).stderr).toContain('the range contains no entries');
  loki.fault = () => ({ kind: 'status', status: 400, text: 'timestamp too old' });
  expect(await resend('9')).toMatchObject({ code: 1, stderr: matching('skipped 1 entry') });
});
