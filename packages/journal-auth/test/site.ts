/** A journal with two virtual clusters, its callers, and the check of their calls. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { config, type journal } from '@pact-journal/journal-proto';
import type { JournalCommand } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { aDelta, anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { Access, type AccessOptions } from '../src/access.ts';
import type { Caller, User } from '../src/caller.ts';
import { isAuthError } from '../src/errors.ts';
import type { Refusal } from '../src/refusal-log.ts';

const expiresAtMs = Infinity;
export const ORIGIN = { address: '192.0.2.1' };

export const user = (...roles: readonly string[]): User => ({
  kind: 'user',
  principal: 'ada',
  principalType: 'Human',
  roles,
  expiresAtMs,
});
export const computeNode = (nodeId: string): Caller => ({ kind: 'node', nodeId, expiresAtMs });
export const MEMBER: Caller = { kind: 'member', memberId: 2, expiresAtMs };
export const STRANGER: Caller = { kind: 'stranger', ...ORIGIN, expiresAtMs };
export const ADMIN = user('pact-platform-admin');

export interface Call {
  readonly path: string;
  readonly request: unknown;
}

/** The other fields of the request have their defaults. */
export const call = <Request>(
  { path, requestDeserialize }: Pick<MethodDefinition<Request, unknown>, 'path' | 'requestDeserialize'>,
  fields: Partial<NoInfer<Request>> = {},
): Call => ({ path, request: { ...requestDeserialize(Buffer.alloc(0)), ...fields } });

export const GLOBAL: config.Scope = { scope: { $case: 'global', value: true } };
export const inVCluster = (value: string): config.Scope => ({ scope: { $case: 'vclusterId', value } });
export const onNode = (value: string): config.Scope => ({ scope: { $case: 'nodeId', value } });
export const onNodes = (...nodeIds: readonly string[]): config.Scope => ({
  scope: { $case: 'nodes', value: { nodeIds: [...nodeIds] } },
});
export const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

export const entryOf = (
  entryType: config.EntryType,
  scope: config.Scope,
  parent?: number,
): Pick<journal.AppendEntryRequest, 'entry'> => ({
  entry: config.ConfigEntry.create({ entryType, scope, parent }),
});

/** Returns a change that sets a value in each scope. */
export const valuesIn = (...scopes: readonly unknown[]): object => ({
  values: scopes.map((scope) => ({ scope, state_delta: aDelta({ kernel: { 'vm.a': '1' } }) })),
});

/** The least roles with which an operator is allowed to do something. */
export type Needed = 'ml or hpc' | 'ml' | 'hpc' | 'ml and hpc' | 'an administrator';

export function neededFor(isAllowed: (caller: Caller) => boolean): Needed | undefined {
  const alone = (['ml', 'hpc'] as const).filter((id) => isAllowed(user(`pact-ops-${id}`)));
  if (alone.length > 0) return alone.length === 1 ? alone[0] : 'ml or hpc';
  if (isAllowed(user('pact-ops-ml', 'pact-ops-hpc'))) return 'ml and hpc';
  return isAllowed(ADMIN) ? 'an administrator' : undefined;
}

/** `ml` has the compute nodes ml1 and ml2, `hpc` has hpc1, and `spare` has no virtual cluster. */
export class Site extends JournalFixture {
  readonly refusals: Refusal[] = [];
  readonly access: Access;

  constructor(options: Partial<AccessOptions> = {}) {
    super({ rules: 'newest', sha256: nativeSha256 });
    for (const id of ['ml1', 'ml2', 'hpc1']) this.move(id, id.slice(0, -1));
    this.setState('spare', 'Committed');
    this.access = new Access({
      enforced: true,
      view: () => this.journal,
      isRevoked: () => false,
      isRevokedUser: () => false,
      onRefusal: (refusal) => this.refusals.push(refusal),
      ...options,
    });
  }

  /** Returns the sequence of the newest entry. Throws if the command is refused. */
  run(command: JournalCommand): number {
    const { result } = this.try(command);
    if (result.type === 'ValidationError') throw new Error(result.reason);
    return this.journal.entryCount - 1;
  }

  change(change: object): number {
    return this.run({ type: 'CommitChange', author: anIdentity(), change: parseChange(change) });
  }

  group(name: string, nodes: readonly string[] | null): number {
    return this.change({ groups: [{ name, nodes }] });
  }

  /** Returns the reason and the message, or undefined if the call is allowed. */
  refusal(caller: Caller, { path, request }: Call): string | undefined {
    try {
      this.access.authorize(caller, path, request, ORIGIN);
      return undefined;
    } catch (error) {
      if (isAuthError(error)) return `${error.reason}: ${error.message}`;
      throw error;
    }
  }

  allows(caller: Caller, made: Call): boolean {
    return this.refusal(caller, made) === undefined;
  }

  needs(made: Call): Needed | undefined {
    return neededFor((caller) => this.allows(caller, made));
  }
}
