/** Reads journald. The kernel provides the fields that begin with `_`, and anyone can write the others. */
import { isUtf8 } from 'node:buffer';
import type { Host } from '../system/host.ts';
import { IDENTIFIER } from './script.ts';

const SUPPRESSED = 'a596d6fe7bfa4994828e72309e95d61e';
const STOPPED = 'd93fb3c9c24d451a97cea615ce59c00b';
const STARTED = 'f77379a8490b408bbe5f6940505a777b';
const MATCHES = [
  ...[
    '_TRANSPORT=syslog',
    '_UID=0',
    '_GID=0',
    'SYSLOG_IDENTIFIER=sshd',
    'SYSLOG_IDENTIFIER=sshd-session',
    '+',
  ],
  ...['_TRANSPORT=journal', `SYSLOG_IDENTIFIER=${IDENTIFIER}`, '+'],
  ...['_TRANSPORT=driver', ...[SUPPRESSED, STOPPED, STARTED].map((id) => `MESSAGE_ID=${id}`)],
];

export interface LogLine {
  readonly cursor: string;
  readonly timeMs: number;
  readonly boot: string;
  readonly source: 'sshd' | 'note' | 'journald' | 'other';
  readonly uid: string;
  readonly pid: string;
  /** One character per byte. */
  readonly bytes: string;
}

/** Decodes UTF-8, and shows other bytes as `\xff`. */
export const textOf = (bytes: string): string =>
  bytes.replaceAll(
    /[\xC2-\xDF][\x80-\xBF]|[\xE0-\xEF][\x80-\xBF]{2}|[\xF0-\xF4][\x80-\xBF]{3}|[\x80-\xFF]/gu,
    (sequence) => {
      const buffer = Buffer.from(sequence, 'latin1');
      return isUtf8(buffer) ? buffer.toString() : buffer.toString('hex').replaceAll(/../gu, String.raw`\x$&`);
    },
  );

export function parseLine(json: string): LogLine {
  const fields = JSON.parse(json) as Readonly<Record<string, string | number[] | null>>;
  const field = (name: string): string => Buffer.from(fields[name] ?? '').toString('latin1');
  const transport = field('_TRANSPORT');
  // journald cannot name the program of a process that has ended.
  const isSshd = /^$|\/sshd(?:-session)?(?: \(deleted\))?$/u.test(field('_EXE'));
  return {
    cursor: field('__CURSOR'),
    timeMs: Math.floor(Number(field('_SOURCE_REALTIME_TIMESTAMP') || field('__REALTIME_TIMESTAMP')) / 1_000),
    boot: field('_BOOT_ID'),
    source:
      transport === 'journal' ? 'note' : transport === 'driver' ? 'journald' : isSshd ? 'sshd' : 'other',
    uid: field('_UID'),
    pid: field('_PID'),
    bytes: field(transport === 'journal' ? 'PACT_NOTE' : 'MESSAGE'),
  };
}

/** Returns the time of the oldest message that journald still has. */
export async function oldestMessageMs(host: Host): Promise<number> {
  const { stdout } = await host.programs.run('sh', [
    '-c',
    'journalctl --system --quiet --output=short-unix | head -n 1',
  ]);
  return Number.parseFloat(stdout) * 1_000;
}

/** Yields the lines after the cursor, or else since the time. With a signal, it waits for new lines until the abort. */
export async function* followLog(
  host: Host,
  cursor: string | undefined,
  sinceMs: number,
  signal?: AbortSignal,
): AsyncGenerator<LogLine> {
  const options = [
    ...(signal === undefined ? [] : ['--follow', '--no-tail']),
    ...['--quiet', '--output=json'],
    '--output-fields=MESSAGE,PACT_NOTE,_TRANSPORT,_EXE,_UID,_PID,_SOURCE_REALTIME_TIMESTAMP',
    // --after-cursor can skip a line if the cursor's own one is gone.
    cursor === undefined ? `--since=@${(sinceMs / 1_000).toFixed(3)}` : `--cursor=${cursor}`,
  ];
  const child = host.programs.start('journalctl', [...options, ...MATCHES], {
    stdio: ['ignore', 'pipe', 'inherit'],
    signal,
  });
  child.on('error', () => undefined);
  let rest = '';
  try {
    for await (const chunk of child.stdout?.setEncoding('utf8') ?? []) {
      const lines = (rest + String(chunk)).split('\n');
      rest = lines.pop() ?? '';
      yield* lines.map(parseLine).filter((line) => line.cursor !== cursor);
    }
  } finally {
    child.kill();
  }
}

/**
 * Returns a function that lists the logins after a line. A busy journald takes turns between its sockets, so a note can overtake
 * its login. One search serves all lines that were written before it.
 */
export function loginsAhead(host: Host): (line: LogLine) => Promise<readonly LogLine[]> {
  let searchedMs = 0;
  let logins: LogLine[] = [];
  return async ({ cursor, timeMs }) => {
    if (timeMs < searchedMs) return logins;
    [searchedMs, logins] = [host.clock.nowMs(), []];
    await host.programs.run('journalctl', ['--sync'], { timeoutMs: 10_000 });
    for await (const line of followLog(host, cursor, timeMs))
      if (line.source === 'sshd' && line.bytes.startsWith('Accepted ')) logins.push(line);
    return logins;
  };
}
