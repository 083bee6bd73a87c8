/** Sends spans to a collector as JSON. See https://opentelemetry.io/docs/specs/otlp/#otlphttp. */
import { unescape } from 'node:querystring';
import { excerptOf, isWebPage, retryAfterMs, send } from '@pact-journal/outgoing-http/internal/requests';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { ServerConfig } from '../../config/index.ts';

export type SpanAttributes = Readonly<Record<string, string | number>>;

export interface Span {
  readonly name: string;
  /** The ids are hexadecimal. */
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly requestId: string | undefined;
  /** Milliseconds since 1970. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly attributes: SpanAttributes;
}

export interface Collector {
  readonly url: string;
  readonly caFile: string;
  readonly timeoutMs: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly resource: SpanAttributes;
}

export type SpansOutcome =
  /** The collector can accept a request and discard some of its spans. They must not be sent again. */
  | { readonly kind: 'accepted'; readonly rejection: string | undefined }
  /** Try again, but not before `waitMs`. */
  | { readonly kind: 'later'; readonly reason: string; readonly waitMs: number };

const CONFIRMATIONS = [200, 202, 204];
const SPAN_KIND_INTERNAL = 1;

export function collectorOf({ tracing, cluster, node }: ServerConfig, version: string): Collector {
  const { env } = process;
  return {
    url: `${tracing.otlpUrl.replace(/\/+$/u, '')}/v1/traces`,
    caFile: tracing.ca,
    timeoutMs: tracing.timeout,
    headers: {
      ...pairsOf(env['OTEL_EXPORTER_OTLP_HEADERS']),
      ...pairsOf(env['OTEL_EXPORTER_OTLP_TRACES_HEADERS']),
      'content-type': 'application/json',
    },
    resource: {
      'service.name': 'pact-journal',
      'service.version': version,
      'service.instance.id': `${cluster.id}/${String(node.id)}`,
    },
  };
}

/** Parses `NAME=VALUE,NAME=VALUE`, with percent-encoded values. */
function pairsOf(text = ''): Record<string, string> {
  const pairs = [...text.matchAll(/([^\s,=]+)\s*=([^,]*)/gu)];
  return Object.fromEntries(
    pairs.map(([, name = '', value = '']) => [name.toLowerCase(), unescape(value.trim())]),
  );
}

/** Never rejects. */
export async function sendSpans(
  { url, caFile, timeoutMs, headers, resource }: Collector,
  spans: readonly Span[],
  signal?: AbortSignal,
): Promise<SpansOutcome> {
  const scopeSpans = [{ scope: { name: 'pact-journal' }, spans: spans.map(encodeSpan) }];
  try {
    const response = await send({
      url,
      method: 'POST',
      headers,
      body: JSON.stringify({
        resourceSpans: [{ resource: { attributes: encodeAttributes(resource) }, scopeSpans }],
      }),
      authority: { file: caFile, setting: 'tracing.ca' },
      timeoutMs,
      maxResponseBytes: 4_096,
      signal,
    });
    if (!CONFIRMATIONS.includes(response.status) || isWebPage(response))
      return { kind: 'later', reason: excerptOf(response), waitMs: retryAfterMs(response) };
    const isPartial = /"rejectedSpans"\s*:\s*"?[1-9]/u.test(response.body.toString());
    return { kind: 'accepted', rejection: isPartial ? excerptOf(response) : undefined };
  } catch (error) {
    return { kind: 'later', reason: reasonOf(error), waitMs: 0 };
  }
}

function encodeSpan({ requestId, endMs, durationMs, attributes, ...identity }: Span): object {
  const endNs = BigInt(Math.round(endMs)) * 1_000_000n;
  return {
    ...identity,
    kind: SPAN_KIND_INTERNAL,
    startTimeUnixNano: String(endNs - BigInt(Math.round(durationMs * 1_000_000))),
    endTimeUnixNano: String(endNs),
    attributes: encodeAttributes({
      ...attributes,
      ...(requestId !== undefined && { 'pact.request_id': requestId }),
    }),
  };
}

/** All numbers in the attributes are integers. */
function encodeAttributes(attributes: SpanAttributes): readonly object[] {
  return Object.entries(attributes).map(([key, value]) => ({
    key,
    value: typeof value === 'string' ? { stringValue: value } : { intValue: value },
  }));
}
