/** Runs nginx (Debian: nginx-light) with one worker. It serves a file over HTTP/2, with or without TLS 1.3. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, waitFor } from '../commit/processes.ts';

export interface Tls {
  /** Paths of PEM files. */
  readonly cert: string;
  readonly key: string;
  /** The only cipher of TLS 1.3. */
  readonly cipher: string;
}

export interface Nginx {
  readonly address: string;
  readonly path: string;
  stop(): Promise<void>;
}

export interface NginxProcess {
  readonly pid: number;
  readonly port: number;
  stop(): Promise<void>;
}

export async function startNginx(body: Uint8Array, tls: Tls | undefined): Promise<Nginx> {
  const nginx = await runNginx((folder, port) => {
    mkdirSync(join(folder, 'www'));
    writeFileSync(join(folder, 'www', 'overlay'), body);
    return configuration(folder, port, tls);
  });
  return { address: `127.0.0.1:${nginx.port}`, path: '/overlay', stop: () => nginx.stop() };
}

/** `configure` gets a temporary folder and a free port, and returns the text of nginx.conf. */
export async function runNginx(configure: (folder: string, port: number) => string): Promise<NginxProcess> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-bench-nginx-'));
  const port = await freePorts(1);
  const common = `${process.getuid?.() === 0 ? 'user root;' : ''} daemon off; pid ${folder}/pid;`;
  writeFileSync(join(folder, 'nginx.conf'), common + configure(folder, port));
  const nginx = spawn('nginx', ['-c', join(folder, 'nginx.conf'), '-e', join(folder, 'error.log')], {
    stdio: 'inherit',
  });
  process.once('exit', () => nginx.kill());
  const exited = once(nginx, 'exit');
  await waitFor(`nginx listens on port ${port}`, async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return socket.destroy();
  });
  return {
    pid: nginx.pid ?? 0,
    port,
    stop: async () => {
      nginx.kill('SIGTERM');
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Returns the directives that keep nginx out of the folders of the system. */
export function scratchPaths(folder: string): string {
  return ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path ${folder}/${name};`)
    .join(' ');
}

/** Returns a good configuration for static files. */
function configuration(folder: string, port: number, tls: Tls | undefined): string {
  return `
    worker_processes 1;
    worker_rlimit_nofile 16384;
    events { worker_connections 8192; }
    http {
      access_log off;
      ${scratchPaths(folder)}
      keepalive_requests 1000000000;
      sendfile on; tcp_nopush on; tcp_nodelay on;
      open_file_cache max=16 inactive=1h;
      open_file_cache_valid 1h;
      http2_max_concurrent_streams 1024;
      server { listen 127.0.0.1:${port} ${tls === undefined ? '' : 'ssl'} http2 backlog=4096; ${encryption(tls)} root ${folder}/www; location / { default_type application/octet-stream; } }
    }`;
}

/** A member issues no session tickets, and takes the cipher that the client prefers. */
export const TLS_LIKE_A_MEMBER =
  'ssl_protocols TLSv1.3; ssl_session_tickets off; ssl_session_cache off; ssl_prefer_server_ciphers off;';

function encryption(tls: Tls | undefined): string {
  if (tls === undefined) return '';
  const { cert, key, cipher } = tls;
  return `ssl_certificate ${cert}; ssl_certificate_key ${key}; ${TLS_LIKE_A_MEMBER} ssl_conf_command Ciphersuites ${cipher};`;
}
