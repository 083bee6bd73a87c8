/** Tries the services that the configuration names. A service that fails now can work later, so it gets a warning. */
import { isBackupError } from '@pact-journal/journal-backup';
import {
  CHECK_SIZES,
  checkStore,
  holdsJournal,
  parseStoreUrl,
  within,
  Repository,
  type ObjectStore,
  openStore,
} from '@pact-journal/journal-backup/internal/backup';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { ServerConfig } from '../../config/index.ts';
import { push } from '../../loki/index.ts';
import { collectorOf, sendSpans } from '../../server/traces/otlp.ts';
import { readVersion } from '../version.ts';
import type { Finding } from './finding.ts';
import { checkProvider } from './machine.ts';

const TIMEOUT_MS = 10_000;
/** The check of a store that has responded uploads 5 MiB. */
const WRITE_TIMEOUT_MS = 60_000;

/** Tries all services at the same time. */
export async function checkServices(config: ServerConfig): Promise<readonly Finding[]> {
  const checks = [checkProvider, checkBackup, checkLoki, checkCollector];
  return (await Promise.all(checks.map((check) => check(config)))).flat();
}

/** Returns a problem for a `backup.url` that works on no machine. */
export function checkBackupUrl({ backup }: ServerConfig): readonly Finding[] {
  try {
    if (backup.url !== '') parseStoreUrl(backup.url);
    return [];
  } catch (error) {
    return [{ check: 'backup store', status: 'problem', message: `backup.url: ${reasonOf(error)}` }];
  }
}

async function checkBackup(config: ServerConfig): Promise<readonly Finding[]> {
  const { backup, cluster } = config;
  const problems = checkBackupUrl(config);
  if (backup.url === '' || problems.length > 0) return problems;
  const check = 'backup store';
  let store: ObjectStore | undefined;
  try {
    store = await openStore(backup.url, CHECK_SIZES);
    const contents = await within(TIMEOUT_MS, store.url, contentsOf(new Repository(store), cluster.id));
    await within(WRITE_TIMEOUT_MS, store.url, checkStore(store));
    return [{ check, status: 'ok', message: `${store.url} is writable, and contains ${contents}` }];
  } catch (error) {
    const message = `backup.url: ${reasonOf(error)}; the backup fails until this works`;
    return [{ check, status: isBackupError(error, 'unusable') ? 'problem' : 'warning', message }];
  } finally {
    store?.close();
  }
}

async function contentsOf(repository: Repository, clusterId: string): Promise<string> {
  const hasJournal = await holdsJournal(repository, clusterId);
  const identity = await repository.ownIdentity(clusterId);
  if (identity !== undefined) return 'a backup of this cluster';
  return hasJournal ? 'a backup without its backup.json' : 'no backup';
}

/** Sends a request without entries, which passes the same authentication as the others. */
async function checkLoki({ loki }: ServerConfig): Promise<readonly Finding[]> {
  if (loki.url === '') return [];
  const check = 'Loki';
  const { kind, reason } = await push({ ...loki, timeoutMs: TIMEOUT_MS }, '{"streams":[]}');
  // Some versions of Loki refuse an empty request, but only after they have accepted the sender.
  if (kind === 'accepted' || reason.includes('at least one valid stream'))
    return [{ check, status: 'ok', message: `${loki.url} responds` }];
  const message = `loki.url: cannot send to ${loki.url} (${reason}): Loki gets no entries until this works`;
  return [{ check, status: 'warning', message }];
}

/** Sends a request without spans. */
async function checkCollector(config: ServerConfig): Promise<readonly Finding[]> {
  const { otlpUrl } = config.tracing;
  if (otlpUrl === '') return [];
  const check = 'collector';
  const outcome = await sendSpans({ ...collectorOf(config, readVersion()), timeoutMs: TIMEOUT_MS }, []);
  if (outcome.kind === 'accepted') return [{ check, status: 'ok', message: `${otlpUrl} responds` }];
  const message = `tracing.otlp_url: cannot send to ${otlpUrl} (${outcome.reason}): there are no traces until this works`;
  return [{ check, status: 'warning', message }];
}
