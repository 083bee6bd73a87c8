/** The script with which a node compares itself with its configuration: `GET /boot/pact-report.sh`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HttpExchange } from '@pact-journal/rpc-server';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/auth';
import { findPackage } from '../../package-folder.ts';

const NAME = 'pact-report.sh';
export const REPORT_SCRIPT_PATH = `${BOOT_PATHS}${NAME}`;

let script: Buffer | undefined;

/** Sends the script. It contains no secrets, so everyone who can connect can read it. */
export function sendReportScript(exchange: HttpExchange): void {
  script ??= readFileSync(join(findPackage()?.path ?? '.', 'deploy', NAME));
  const headers = { 'content-type': 'text/x-shellscript', 'content-length': String(script.length) };
  exchange.respond(200, headers, [script]);
}
