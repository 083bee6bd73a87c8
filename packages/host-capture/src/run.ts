/** Runs programs of the machine. */
import { execFile } from 'node:child_process';
import type { CommandRunner } from './types.ts';

/** Maximum size of the output, in bytes. */
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/** Runs the program without a shell in the C locale. Kills it after the time limit. */
export const runHostCommand: CommandRunner = (file, args, timeoutMs) =>
  new Promise((resolve) => {
    const options = {
      timeout: timeoutMs,
      killSignal: 'SIGKILL' as const,
      maxBuffer: MAX_OUTPUT_BYTES,
      env: { ...process.env, LC_ALL: 'C', SYSTEMD_COLORS: '0' },
    };
    const child = execFile(file, [...args], options, (error, stdout) => {
      resolve(error === null ? stdout : undefined);
    });
    child.stdin?.end();
  });
