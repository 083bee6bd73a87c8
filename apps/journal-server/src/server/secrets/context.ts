import type { ServiceContext } from '../services/context.ts';
import type { Secrets } from './secrets.ts';

/** For the services that read or store secret contents. */
export interface SecretsContext extends ServiceContext {
  readonly secrets: Secrets;
}
