import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadConfig } from '../../src/config/index.ts';
import { SPANS_MAX } from '../../src/server/traces/span-queue.ts';
import { Tracing } from '../../src/server/traces/tracing.ts';
import { CollectorStandIn } from '../../../../tests/support/server/collector.ts';

test('spans wait for a collector that refuses, and the log counts those beyond the limit', async () => {
  const collector = await CollectorStandIn.start();
  onTestFinished(() => (vi.unstubAllEnvs(), collector.close()));
  vi.stubEnv('OTEL_EXPORTER_OTLP_HEADERS', 'Authorization=Bearer%20a=b, tenant=hpc');
  const flags = { 'data-dir': '/unused', 'tracing-otlp-url': collector.url };
  const { config } = await loadConfig({ environment: {}, flags });
  const lines: string[] = [];
  const tracing = new Tracing(
    config,
    '1',
    pino({ level: 'warn' }, { write: (line) => void lines.push(line) }),
  );
  collector.status = 401;
  for (let span = 0; span < SPANS_MAX + 7; span += 1) tracing.ended('boot', 1, undefined, {});
  await expect.poll(() => lines.join()).toContain('HTTP 401');
  collector.status = 200;
  await expect.poll(() => collector.spans.length, { timeout: 60_000 }).toBe(SPANS_MAX);
  await tracing.close();
  expect(lines).toEqual([
    expect.stringContaining('the collector does not accept spans'),
    expect.stringContaining('"spans":7,"msg":"the buffer for spans was full'),
  ]);
  expect(collector.lastHeaders).toMatchObject({ authorization: 'Bearer a=b', tenant: 'hpc' });
});
