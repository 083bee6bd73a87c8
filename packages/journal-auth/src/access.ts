/** Checks the permissions of calls for the services. */
import type { BootCall } from '@pact-journal/boot-stream';
import type { JournalView } from '@pact-journal/journal-state';
import { authorize, canRead, mayApprove, rowOf, type Grant, type ReadingAction } from './authorizer.ts';
import { UNAUTHENTICATED, callerName, type Caller } from './caller.ts';
import { AuthError, isAuthError, revokedNode, revokedUser, type AuthReason } from './errors.ts';
import type { Refusal } from './refusal-log.ts';
import { BOOT_ROW, SUBSCRIBE_ROW, type Row } from './roles.ts';
import type { CallTarget } from './targets.ts';

export interface AccessOptions {
  /** If false, everyone can do everything, and the authors in requests are trusted. */
  readonly enforced: boolean;
  readonly view: () => JournalView;
  /** Returns true if a compute node was decommissioned. */
  readonly isRevoked: (nodeId: string) => boolean;
  /** Returns true if the certificates of a principal were revoked. */
  readonly isRevokedUser: (principal: string) => boolean;
  /** Called with every refusal. Must not throw. */
  readonly onRefusal: (refusal: Refusal) => void;
  /** Called for each allowed call of a user who has a readable name. */
  readonly onName?: (principal: string, name: string) => void;
}

const BOOT_ROWS: Readonly<Record<BootCall['method'], Row>> = {
  StreamBootConfig: BOOT_ROW,
  SubscribeConfigUpdates: SUBSCRIBE_ROW,
};

/** The source of a call. */
interface Origin {
  readonly address: string | undefined;
}

export class Access {
  readonly #options: AccessOptions;
  #quiet: Access | undefined;

  constructor(options: AccessOptions) {
    this.#options = options;
  }

  /** Returns the caller. Throws if authentication is on, but the call has no caller. */
  callerOf(identity: Caller | undefined): Caller {
    if (!this.#options.enforced) return UNAUTHENTICATED;
    if (identity === undefined) throw new AuthError('missingCredentials', 'who calls is not known');
    return identity;
  }

  /** Returns the result of a check, or undefined if it refuses. That refusal is not recorded, because it is not final. */
  ifAllowed<Result>(check: (quiet: Access) => Result): Result | undefined {
    try {
      return check((this.#quiet ??= new Access({ ...this.#options, onRefusal: () => undefined })));
    } catch (error) {
      if (isAuthError(error)) return undefined;
      throw error;
    }
  }

  /** Throws {@link AuthError} if the table of roles does not allow the call. */
  authorize(caller: Caller, path: string, request: unknown, call: Origin): Grant {
    const row = rowOf(path);
    if (row !== undefined) return this.authorizeBy(row, caller, request, call);
    throw this.#counted(new AuthError('methodUnknown', `${path} is not served`), path, caller, call);
  }

  /** Returns true if the caller can read all of these targets. For responses that contain only what the caller can read. */
  canRead(caller: Caller, targets: readonly CallTarget[], action?: ReadingAction): boolean {
    return canRead(caller, targets, this.#options.view(), action);
  }

  /** Returns true if the caller is a person whose role allows to approve this pending change. */
  mayApprove(caller: Caller, entry: Parameters<typeof mayApprove>[1]): boolean {
    return mayApprove(caller, entry, this.#options.view());
  }

  /** Like {@link authorize}, for boots and subscriptions. */
  authorizeBoot({ method, identity, address, ...call }: BootCall<Caller>): Grant {
    const request = { fromSequence: -1, ...call };
    const [row, caller] = [BOOT_ROWS[method], this.callerOf(identity)];
    // Users can still read the configuration of a decommissioned node.
    if (caller.kind !== 'user' && this.#options.isRevoked(call.nodeId))
      throw this.#counted(revokedNode(call.nodeId), row.path, caller, { address });
    return this.authorizeBy(row, caller, request, { address });
  }

  authorizeBy(row: Row, caller: Caller, request: unknown, call: Origin): Grant {
    try {
      if (caller.kind === 'node' && this.#options.isRevoked(caller.nodeId)) throw revokedNode(caller.nodeId);
      if (caller.kind === 'user' && this.#options.isRevokedUser(caller.principal))
        throw revokedUser(caller.principal);
      const grant = authorize(caller, row, request, this.#options.view());
      if (caller.kind === 'user' && caller.name !== undefined)
        this.#options.onName?.(caller.principal, caller.name);
      return grant;
    } catch (error) {
      throw this.#counted(error, row.path, caller, call);
    }
  }

  #counted(error: unknown, method: string, caller: Caller, call: Origin): unknown {
    if (isAuthError(error)) this.refused(error.reason, method, caller, call);
    return error;
  }

  /** Records a refusal for another reason than the table of roles. */
  refused(reason: AuthReason, method: string, caller: Caller | undefined, { address }: Origin): void {
    this.#options.onRefusal({ reason, method, caller: caller && callerName(caller), address });
  }
}
