/** Tries the services that the configuration names. A service that fails now can work later, so it gets a warning. */
import { randomUUID } from 'node:crypto';
import {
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

/** Tries all services at the same time. */
export async function checkServices(config: ServerConfig): Promise<readonly Finding[]> {
  const checks = [checkProvider, checkBackup, checkLoki, checkCollector];
  return (await Promise.all(checks.map((check) => check(config)))).flat();
}

async function checkBackup({ backup, cluster }: ServerConfig): Promise<readonly Finding[]> {
  if (backup.url === '') return [];
  const check = 'backup store';
  let store: ObjectStore | undefined;
  try {
    store = await openStore(backup.url);
    return [
      { check, status: 'ok', message: await within(TIMEOUT_MS, store.url, tryStore(store, cluster.id)) },
    ];
  } catch (error) {
    const message = `backup.url: ${reasonOf(error)}; the backup fails until this works`;
    return [{ check, status: 'warning', message }];
  } finally {
    store?.close();
  }
}

/** Lists, reads, creates and deletes, as the export does. Returns a description of the store. */
async function tryStore(store: ObjectStore, clusterId: string): Promise<string> {
  const repository = new Repository(store);
  await repository.latestWriter();
  const identity = await repository.ownIdentity(clusterId);
  const probe = `probe-${randomUUID()}`;
  await store.create(probe, Buffer.from('writable\n'));
  await store.remove([probe]);
  return `${store.url} is writable, and contains ${identity === undefined ? 'no backup' : 'a backup of this cluster'}`;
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
