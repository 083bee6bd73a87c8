/** The settings for Loki and for traces. */
import { setting } from './setting.ts';
import { duration, integer, optionalText, optionalUrl, size } from './value-types.ts';

/** `[loki]` */
export const lokiSettings = {
  url: setting(
    optionalText('URL'),
    'loki-url',
    '',
    'URL of Loki, without /loki/api/v1/push; the leader sends every journal entry to it; empty: no Loki',
  ),
  tenant: setting(
    optionalText('ID'),
    'loki-tenant',
    '',
    'tenant in Loki, sent as X-Scope-OrgID; empty: no tenant',
  ),
  username: setting(optionalText('NAME'), 'loki-username', '', 'user for basic authentication'),
  passwordFile: setting(
    optionalText('FILE'),
    'loki-password-file',
    '',
    'file with the password for basic authentication',
  ),
  tokenFile: setting(optionalText('FILE'), 'loki-token-file', '', 'file with a bearer token'),
  ca: setting(
    optionalText('FILE'),
    'loki-ca',
    '',
    'PEM file with the CA of Loki, if the system does not trust it',
  ),
  batchSize: setting(
    size(2 ** 10, 4 * 2 ** 20),
    'loki-batch-size',
    2 ** 20,
    'size of the entries in one request',
  ),
  batchWait: setting(
    duration(0, 60_000),
    'loki-batch-wait',
    1_000,
    'how long entries are collected before they are sent together',
  ),
  timeout: setting(
    duration(100, 600_000),
    'loki-timeout',
    10_000,
    'time limit for a request; after it, the request is repeated',
  ),
  maxLineSize: setting(
    size(2 ** 14, 2 ** 24),
    'loki-max-line-size',
    256 * 2 ** 10,
    'longer entries are sent without their content; use at most the max_line_size of Loki',
  ),
  maxEntryAge: setting(
    duration(0, 36_500 * 86_400_000),
    'loki-max-entry-age',
    7 * 86_400_000,
    'older entries are not sent; use the reject_old_samples_max_age of Loki; 0ms sends all entries',
  ),
};

/** `[tracing]` */
export const tracingSettings = {
  otlpUrl: setting(
    optionalUrl(),
    'tracing-otlp-url',
    '',
    'URL of an OpenTelemetry collector (OTLP over HTTP), without /v1/traces; empty: no traces',
  ),
  ca: setting(
    optionalText('FILE'),
    'tracing-ca',
    '',
    'PEM file with the CA of the collector, if the system does not trust it',
  ),
  timeout: setting(
    duration(100, 600_000),
    'tracing-timeout',
    10_000,
    'time limit for a request; after it, the request is repeated',
  ),
  samplePercent: setting(
    integer(1, 100),
    'tracing-sample-percent',
    100,
    'percentage of traces that are sent; all members select the same ones',
  ),
};
