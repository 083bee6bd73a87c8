/** Starts a server on the loopback address, and lists its metrics and its HTTP routes. */
import { mkdirSync } from 'node:fs';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freeAddress } from '../../../tests/launcher/ports.ts';
import type { Application } from './application.ts';

interface Metric {
  readonly name: string;
  readonly type: string;
  readonly labelNames: readonly string[];
}

interface Registry {
  registerMetric: (this: Registry, metric: Metric) => void;
}

/** Returns the status and the body of a response, as one text. */
type Ask = (method: string, path: string) => Promise<string>;

const NO_SUCH_PATH = '/no-such-path';

/** `candidates` are the texts in the sources that look like paths. The server keeps running. */
export async function serverLines(
  application: Application,
  scratch: string,
  candidates: readonly string[],
): Promise<string[]> {
  const metrics = watchMetrics(application);
  const [client, raft, monitoring] = await Promise.all([freeAddress(), freeAddress(), freeAddress()]);
  mkdirSync(join(scratch, 'backup'), { recursive: true });
  await serve(application, [
    ...['--data-dir', join(scratch, 'data'), '--backup-url', `file://${join(scratch, 'backup')}`],
    ...['--listen-grpc', client, '--listen-raft', raft, '--listen-metrics', monitoring],
  ]);
  return [
    ...metrics.filter(({ name }) => !/^(?:nodejs|process)_/u.test(name)).flatMap(metricLines),
    ...(await monitoringRoutes(monitoring, candidates)),
    ...(await bootRoutes(client, candidates)),
  ];
}

/** Collects the metrics when they are registered, because a scrape shows no labels before the first sample. */
function watchMetrics(application: Application): readonly Metric[] {
  const metrics: Metric[] = [];
  const { prototype } = (application.dependency('prom-client') as { Registry: { prototype: Registry } })
    .Registry;
  const { registerMetric } = prototype;
  prototype.registerMetric = function (metric) {
    metrics.push(metric);
    registerMetric.call(this, metric);
  };
  return metrics;
}

function metricLines({ name, type, labelNames }: Metric): string[] {
  return [`metric ${name} ${type}`, ...labelNames.map((label) => `metric ${name} label ${label}`)];
}

/** Resolves when the server has printed its ready line. */
async function serve(application: Application, flags: readonly string[]): Promise<void> {
  const { run } = await application.load('cli/program.ts');
  const { SERVER_COMMANDS } = await application.load('cli/registry.ts');
  await new Promise((resolve, reject) => {
    const streams = { stdin: process.stdin, stdout: { write: resolve }, stderr: process.stderr };
    run(['serve', '--json', ...flags], streams, {}, SERVER_COMMANDS).then(
      () => reject(new Error('the server has ended')),
      reject,
    );
  });
}

async function monitoringRoutes(address: string, candidates: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  for (const path of candidates) {
    // `fetch` compiles its parser before it sends the first request. On a busy host, the server does not wait that long.
    const request = get(`http://${address}${path}`, { agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const body = await text(response);
    if (response.statusCode === 404) continue;
    lines.push(`route monitoring GET ${path}`);
    // Only the console's own page reads the responses below /api/.
    if (response.headers['content-type'] === 'application/json' && !path.startsWith('/api/'))
      lines.push(...fieldsOf(JSON.parse(body), '').map((field) => `route monitoring GET ${path} ${field}`));
  }
  return lines;
}

function fieldsOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => [
    `${path}.${key}`,
    ...fieldsOf(item, `${path}.${key}`),
  ]);
}

/** The client port lists its GET routes in an error. A POST route exists if it answers unlike an unknown path. */
async function bootRoutes(address: string, candidates: readonly string[]): Promise<string[]> {
  const session = connect(`http://${address}`);
  const ask: Ask = async (method, path) => {
    const stream = session.request({ ':method': method, ':path': path }).end();
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    return `${String(headers[':status'])} ${(await text(stream)).replaceAll(path, '')}`;
  };
  const listed = (await ask('GET', `/boot${NO_SUCH_PATH}`)).match(/\/boot\/[\w./-]+/gu) ?? [];
  const lines = listed.map((path) => `route client GET ${path}`);
  const unknown = await ask('POST', `/boot/NODE${NO_SUCH_PATH}`);
  // The server would take the first parts of a longer ending for the name of the node.
  const endings = candidates.filter((each) => /^(?:\/boot(?:\/.*)?)?\/[^/]+$/u.test(each));
  for (const path of endings.map((each) => (each.startsWith('/boot/') ? each : `/boot/NODE${each}`)))
    if ((await ask('POST', path)) !== unknown) lines.push(`route client POST ${path}`);
  session.close();
  return lines;
}
