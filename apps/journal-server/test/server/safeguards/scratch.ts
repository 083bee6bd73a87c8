import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { loadConfig, type ServerConfig } from '../../../src/config/index.ts';

export const log = pino({ enabled: false });

/** Returns an empty directory, which lasts until the end of the test. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'pact-safeguards-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

export function addFile(path: string, content = '{}\n'): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/** Returns the configuration of member 1 of the cluster `site`, whose data directory does not exist yet. */
export async function aConfig(backupUrl = ''): Promise<ServerConfig> {
  const { config } = await loadConfig({ environment: {}, flags: {} });
  return {
    ...config,
    node: { ...config.node, id: 1, dataDir: join(scratchDirectory(), 'data') },
    cluster: { ...config.cluster, id: 'site' },
    backup: { ...config.backup, url: backupUrl },
  };
}
