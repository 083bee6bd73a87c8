import { readFile } from 'node:fs/promises';
import { REQUEST_NUMBERS_MAX } from '@pact-journal/journal-proto';
import { defaultTimings } from '@pact-journal/raft-grpc';
import { CALLER_MEMORY_BYTES, MESSAGE_TIMEOUT_MS } from '@pact-journal/rpc-server';
import { expect, test } from 'vitest';
import { loadConfig } from '../../../src/config/index.ts';
import { limitsByMemory } from '../../../src/config/limit-settings.ts';
import { plainPlaces, portLimits, limitsOf } from '../../../src/server/rpc/port-limits.ts';
import { addressLimits } from '../../../src/server/wiring/client-port.ts';
import {
  CONNECTION_REQUESTS_MAX,
  REQUEST_HEADERS_BYTES_MAX,
  REQUEST_TIMEOUT_MS,
} from '../../../src/server/health/http.ts';
import {
  requestBytesMax,
  SMALL_REQUEST_NUMBERS_MAX,
  policyMethods,
  configMethods,
} from '@pact-journal/journal/internal/member';

const PAGE = new URL('../../../../../docs/reference/limits.md', import.meta.url);

/** Returns the limits of each row of both tables by the first cell, with the values of the settings that they name. */
async function documented(
  settings: Readonly<Record<string, string>>,
): Promise<Readonly<Record<string, readonly string[]>>> {
  const text = await readFile(PAGE, 'utf8');
  const [, section = ''] = text.split('\n## Limits on connections and messages\n');
  const [tables = ''] = section.split('\n## ');
  const rows = [...tables.matchAll(/^\| (.+) \|$/gmu)].map(([, row = '']) => row.split(/ +\| +/u));
  return Object.fromEntries(
    rows
      .filter(([what = '']) => what !== 'limit' && !what.startsWith('--'))
      .map(([what = '', ...limits]) => [what, limits.map((limit) => settings[limit.trim()] ?? limit.trim())]),
  );
}

const count = (value = 0): string => value.toLocaleString('en-US');
const mib = (bytes: number): string => `${count(bytes / 2 ** 20)} MiB`;
const kib = (bytes: number): string => `${count(bytes / 2 ** 10)} KiB`;
const seconds = (ms: number): string => `${String(ms / 1_000)} s`;

test('the page of limits contains the current limits on connections and messages', async () => {
  // The table is for a machine with little memory.
  const flags = {
    'listen-boot-http': '127.0.0.1:9480',
    'max-subscribers': String(limitsByMemory({ maxSubscribers: 0, maxConnections: 0 }, 0).maxSubscribers),
  };
  const { config } = await loadConfig({ environment: {}, flags });
  const { limits } = config;
  const many = portLimits(limits.maxConnections, 65_536);
  const few = portLimits(limits.maxConnections, 1_024);
  const ofAddress = addressLimits(limits, many.clients);
  const rates = limitsOf(many.raft).rates;
  expect(rates?.connectionsPerSecond).toBe(ofAddress.connectionsPerSecond);
  const size = (method: { readonly path: string }): number => requestBytesMax(method, limits.maxMessageSize);
  const handshakes = [limits.handshakeTimeout, defaultTimings.handshakeTimeoutMs];
  expect(size(configMethods.appendEntry)).toBe(limits.maxMessageSize);
  const settings = {
    '`max_connections`': count(limits.maxConnections),
    '`max_connections_per_address`': count(limits.maxConnectionsPerAddress),
    '`connection_rate_per_address`': count(limits.connectionRatePerAddress),
    '`handshake_timeout`': seconds(limits.handshakeTimeout),
  };
  expect(await documented(settings)).toEqual({
    connections: [many.clients, many.raft, many.metrics, plainPlaces(config, 65_536)].map(count),
    'connections if the process may open 1,024 files': [
      few.clients,
      few.raft,
      few.metrics,
      plainPlaces(config, 1_024),
    ].map(count),
    'connections per address': [
      ofAddress.maxConnections,
      ...[many.raft, many.metrics, plainPlaces(config, 65_536)].map(
        (places) => limitsOf(places).maxConnectionsPerAddress,
      ),
    ].map(count),
    'new connections per address at once': [
      ofAddress.connectionsBurst,
      ...Array.from({ length: 3 }, () => rates?.connectionsBurst),
    ].map(count),
    'new connections per address and second': Array.from({ length: 4 }, () =>
      count(ofAddress.connectionsPerSecond),
    ),
    'time for the handshake or the request': [...handshakes, REQUEST_TIMEOUT_MS, REQUEST_TIMEOUT_MS].map(
      seconds,
    ),
    'unfinished requests and unread responses per caller': [mib(CALLER_MEMORY_BYTES)],
    'message with a policy, an operation, a host list, or a query about an entry': [
      mib(size(policyMethods.evaluate)),
    ],
    'other messages': [kib(size(configMethods.getEntry))],
    'tags, lengths and numbers in a message with an entry or a host list': [count(REQUEST_NUMBERS_MAX)],
    'tags, lengths and numbers in other messages': [count(SMALL_REQUEST_NUMBERS_MAX)],
    'time for a message to arrive': [seconds(MESSAGE_TIMEOUT_MS)],
  });
  const text = await readFile(PAGE, 'utf8');
  expect(text).toContain(`headers of at most ${kib(REQUEST_HEADERS_BYTES_MAX)}`);
  expect(CONNECTION_REQUESTS_MAX).toBe(1);
});
