/** Runs nginx with one worker per core and mutual TLS. It answers the requests of a boot with recorded bodies. */
import { runNginx, scratchPaths, TLS_LIKE_A_MEMBER, type NginxProcess } from '../boot/nginx.ts';

/** `certs` is a folder of `certs init`. `bodies` has a file for each path, and the files can change. */
export function startReplay(certs: string, bodies: string): Promise<NginxProcess> {
  return runNginx(
    (folder, port) => `
    worker_processes auto;
    worker_rlimit_nofile 16384;
    events { worker_connections 16384; }
    http {
      access_log off;
      ${scratchPaths(folder)}
      server {
        listen 127.0.0.1:${port} ssl http2 reuseport backlog=65535;
        ssl_certificate ${certs}/member-1/server.pem;
        ssl_certificate_key ${certs}/member-1/server.key;
        ssl_client_certificate ${certs}/client-ca.pem;
        ssl_verify_client optional;
        ${TLS_LIKE_A_MEMBER}
        root ${bodies};
        # A file is also the response to a POST.
        error_page 405 =200 $uri;
        location = /boot/enroll { }
        # A node fetches its bundle on the connection of its enrollment.
        location = /boot/self/bundle { }
        location / {
          if ($ssl_client_verify != SUCCESS) { return 401; }
          if ($uri ~ ^/boot/self/(report|changes)$) { return 204; }
        }
      }
    }`,
  );
}
