/** Checks the parts of a transaction, and waits for what it needs. */
import { RaftError } from '@pact-journal/raft-core';
import { TIMEOUT_MS, waitFor } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { checkInteger, checkNames, refuse } from '../checks.ts';
import type { Group } from './group.ts';
import { findJsonLoss } from './json-loss.ts';
import type { SessionKeeper } from './session-keeper.ts';
import type { JsonValue, TransactCommand } from './state/commands.ts';
import { DEPTH_MAX, isDeeperThan, TOO_DEEP } from './state/json-text.ts';

/** A part of a transaction. With neither `value` nor `delete`, it is only a condition. */
export interface MapChange<Value> {
  readonly key: string;
  readonly value?: Value;
  readonly delete?: boolean;
  /** The key must still have this version; 0 if there must be no value. */
  readonly ifVersion?: number;
}

export function checkKey(key: unknown): void {
  if (typeof key !== 'string') refuse('key', `it must be a string, not a ${typeof key}`);
}

export function jsonOf(value: unknown): string {
  let json: string | undefined;
  try {
    json = JSON.stringify(value);
  } catch (error) {
    // The error comes from another realm in Jest.
    if (/call stack/u.test(String(error))) refuse('value', TOO_DEEP);
    throw error;
  }
  if (json === undefined)
    refuse('value', 'it must be a value that JSON can express; use delete to remove the old one');
  if (isDeeperThan(json, DEPTH_MAX)) refuse('value', TOO_DEEP);
  const loss = findJsonLoss(value);
  if (loss === undefined) return json;
  return refuse(
    'value',
    `JSON cannot store the ${loss.what} at value${loss.path}; convert it to plain objects, arrays, strings or finite numbers`,
  );
}

export function transactionOf(map: string, changes: readonly MapChange<unknown>[]): TransactCommand {
  const given: unknown = changes;
  if (!Array.isArray(given)) refuse('changes', 'it must be an array such as [{ key, value, ifVersion }]');
  const keys = new Set<string>();
  for (const change of changes) {
    checkNames('a change of a transaction', change, {
      key: true,
      value: true,
      delete: true,
      ifVersion: true,
    });
    checkKey(change.key);
    if (keys.has(change.key)) refuse('changes', `the key ${JSON.stringify(change.key)} occurs twice`);
    keys.add(change.key);
    if (change.ifVersion !== undefined) checkInteger('ifVersion', change.ifVersion, 0);
    if ('value' in change) jsonOf(change.value);
    if (
      change.delete === true
        ? 'value' in change
        : (change.ifVersion === undefined && !('value' in change)) || (change.delete ?? false) !== false
    )
      refuse(
        'changes',
        `the key ${JSON.stringify(change.key)} needs either a value, delete: true, or only ifVersion`,
      );
  }
  return {
    type: 'transact',
    map,
    versions: changes.flatMap(({ key, ifVersion }) =>
      ifVersion === undefined ? [] : [[key, ifVersion] as const],
    ),
    writes: changes
      .filter((each) => each.delete === true || 'value' in each)
      .map(({ key, value }) => ({ key, value: value as JsonValue })),
  };
}

/** Waits for the session of this process, with which ephemeral keys end. */
export async function waitForSession(
  group: Group,
  sessions: SessionKeeper,
  options: WaitingOptions,
): Promise<Pick<TransactCommand, 'session'>> {
  const limit = AbortSignal.timeout(TIMEOUT_MS);
  const why = (): string => `waiting for a session; ${group.explain()}`;
  const prepare = async (): Promise<Pick<TransactCommand, 'session'>> => {
    sessions.leases.stopping.throwIfAborted();
    return { session: (await sessions.get(limit)).name };
  };
  return await waitFor(prepare(), options, why).catch((error: unknown) => {
    throw limit.aborted ? new RaftError('notCommitted', why()) : error;
  });
}
