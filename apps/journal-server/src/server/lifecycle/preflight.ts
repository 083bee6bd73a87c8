/** Checks before the server opens a port or the data directory. */
import { Materials } from '@pact-journal/journal-auth/internal/auth';
import type { ServerConfig } from '../../config/index.ts';
import { openTracing } from '../metrics/tracing.ts';

/** Reads the certificates and loads the optional packages. Throws the error that would prevent a start. */
export async function checkFiles(config: ServerConfig, version: string): Promise<void> {
  const materials = await Materials.load({ config, onFailure: () => undefined });
  materials.close();
  const tracing = await openTracing(config, version);
  await tracing?.close();
}
