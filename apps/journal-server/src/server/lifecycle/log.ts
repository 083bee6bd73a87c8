import { pino, type DestinationStream, type Logger as PinoLogger } from 'pino';
import { visibleJson, visibleLogLine } from '@pact-journal/site-config/internal/text';
import type { ServerConfig } from '../../config/index.ts';

export type Logger = PinoLogger;

/** Fields that are removed from every logged object. */
const SECRETS = ['token', '*.token', 'authorization', '*.authorization', 'metadata', '*.metadata'];

/** Creates a logger that writes JSON or readable lines to a file descriptor or a stream. 1 is stdout. */
export async function createLogger(
  config: ServerConfig,
  destination: number | DestinationStream,
): Promise<Logger> {
  const options = {
    level: config.log.level,
    base: { component: 'pact-journal', node_id: config.node.id },
    timestamp: pino.stdTimeFunctions.isoTime,
    redact: { paths: SECRETS, remove: true },
    formatters: { level: (label: string) => ({ level: label }) },
    hooks: { streamWrite: config.log.format === 'json' ? visibleJson : visibleLogLine },
  };
  if (config.log.format === 'json') {
    return pino(options, typeof destination === 'number' ? unblocking(destination) : destination);
  }
  const { default: pretty } = await import('pino-pretty');
  const colorize =
    typeof destination === 'number' && (destination === 1 ? process.stdout : process.stderr).isTTY;
  return pino(
    options,
    pretty({
      destination,
      sync: true,
      colorize,
      ignore: 'component,node_id,pid,hostname',
      translateTime: 'SYS:HH:MM:ss.l',
    }),
  );
}

/** Each SIGUSR2 selects the next level, and then the configured one again. */
const STEPS = ['debug', 'trace'] as const;

/**
 * Changes the log level at each SIGUSR2: to debug, to trace, and back to the configured level. Returns a function that
 * stops this. All parts of the server use this logger, so the level is valid for the whole process.
 */
export function changeLevelOnSignal(log: Logger): () => void {
  const configured = log.level;
  const more = STEPS.filter((level) => (pino.levels.values[level] ?? 0) < log.levelVal);
  const levels = [configured, ...more];
  const step = (): void => {
    log.level = levels[(levels.indexOf(log.level) + 1) % levels.length] ?? configured;
    // Use a level that is always logged, so that the operator sees the effect of the signal.
    log[log.isLevelEnabled('info') ? 'info' : 'error']({ log_level: log.level }, 'log level changed');
  };
  process.on('SIGUSR2', step);
  return () => process.off('SIGUSR2', step);
}

/** Maximum size of lines that wait for a slow reader. More lines are dropped, because they must not delay consensus. */
const BACKLOG_SIZE_BYTES_MAX = 4 * 1024 * 1024;

/** Writes lines in the background, and writes the rest before the process exits. */
function unblocking(fd: number): DestinationStream {
  const stream = pino.destination({ fd, sync: false, maxLength: BACKLOG_SIZE_BYTES_MAX });
  process.once('exit', () => {
    try {
      stream.flushSync();
    } catch {
      // The reader has ended.
    }
  });
  return stream;
}
