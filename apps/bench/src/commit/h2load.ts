/** Runs h2load (Debian: nghttp2-client), which sends the same gRPC request repeatedly. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { framed } from '@pact-journal/rpc-server';
import { percentile } from '../report.ts';

export interface H2LoadRun {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Requests that did not end with an HTTP 2xx. */
  readonly failed: number;
}

export interface H2LoadOptions {
  /** `127.0.0.1:9443` */
  readonly address: string;
  /** `/package.Service/Method` */
  readonly path: string;
  /** The encoded protobuf message. Undefined for a GET request. */
  readonly message?: Uint8Array | undefined;
  readonly connections: number;
  readonly streams: number;
  readonly requests: number;
  /** The cipher for TLS 1.3. Undefined for a connection without TLS. */
  readonly tlsCipher?: string | undefined;
}

/** Sends `requests` requests. Returns the throughput and the latency. */
export async function h2load(options: H2LoadOptions): Promise<H2LoadRun> {
  const scratch = mkdtempSync(join(tmpdir(), 'pact-bench-h2load-'));
  const body = join(scratch, 'body');
  const log = join(scratch, 'log');
  const { message } = options;
  if (message !== undefined) writeFileSync(body, framed(message));
  const grpc = [`--data=${body}`, '--header=content-type: application/grpc', '--header=te: trailers'];
  try {
    const { stdout } = await promisify(execFile)(
      'h2load',
      [
        `--requests=${options.requests}`,
        `--clients=${options.connections}`,
        `--max-concurrent-streams=${options.streams}`,
        '--threads=1',
        ...(message === undefined ? [] : grpc),
        `--log-file=${log}`,
        ...(options.tlsCipher === undefined ? [] : [`--tls13-ciphers=${options.tlsCipher}`]),
        `${options.tlsCipher === undefined ? 'http' : 'https'}://${options.address}${options.path}`,
      ],
      { maxBuffer: 16 * 1024 * 1024 },
    );
    const rate = /finished in [^,]+, ([\d.]+) req\/s/.exec(stdout)?.[1];
    const succeeded = /(\d+) succeeded/.exec(stdout)?.[1];
    if (rate === undefined || succeeded === undefined)
      throw new Error(`h2load printed no summary:\n${stdout}`);
    // One line per request: start in microseconds, HTTP status, duration in microseconds.
    const lines = readFileSync(log, 'utf8').trimEnd().split('\n');
    const durations = lines.map((line) => Number(line.split('\t')[2]));
    return {
      requestsPerSecond: Number(rate),
      p50Ms: percentile(durations, 0.5) / 1000,
      p99Ms: percentile(durations, 0.99) / 1000,
      failed: options.requests - Number(succeeded),
    };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
