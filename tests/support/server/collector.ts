/** Simulates an OpenTelemetry collector that receives spans as JSON over HTTP. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

interface Attributed {
  readonly attributes: readonly { readonly key: string; readonly value: { readonly stringValue?: string } }[];
}

interface OtlpSpan extends Attributed {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
}

interface OtlpRequest {
  readonly resourceSpans: readonly {
    readonly resource: Attributed;
    readonly scopeSpans: readonly { readonly spans: readonly OtlpSpan[] }[];
  }[];
}

export interface ReceivedSpan extends OtlpSpan {
  readonly instance: string | undefined;
  readonly requestId: string | undefined;
}

export class CollectorStandIn {
  readonly spans: ReceivedSpan[] = [];
  /** Any other status than 200 refuses the spans. */
  status = 200;
  lastHeaders: IncomingHttpHeaders = {};
  readonly #server: Server = createServer((request, response) => {
    this.lastHeaders = request.headers;
    const status = request.url === '/v1/traces' ? this.status : 404;
    json(request).then(
      (body) => {
        if (status === 200) this.#store(body as OtlpRequest);
        response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
      },
      () => response.destroy(),
    );
  });

  static async start(): Promise<CollectorStandIn> {
    const collector = new CollectorStandIn();
    await once(collector.#server.listen(0, '127.0.0.1'), 'listening');
    return collector;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #store({ resourceSpans }: OtlpRequest): void {
    for (const { resource, scopeSpans } of resourceSpans) {
      const instance = valueOf(resource, 'service.instance.id');
      for (const span of scopeSpans.flatMap(({ spans }) => spans))
        this.spans.push({ ...span, instance, requestId: valueOf(span, 'pact.request_id') });
    }
  }
}

function valueOf({ attributes }: Attributed, key: string): string | undefined {
  return attributes.find((attribute) => attribute.key === key)?.value.stringValue;
}
