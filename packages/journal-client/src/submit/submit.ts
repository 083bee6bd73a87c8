/** Sends a change with `SubmitChange`. */
import { fromJson, identityToWire, journal, toJson } from '@pact-journal/journal-proto';
import { parseNewEntry, type ConfigEntry } from '@pact-journal/journal-state';
import type { Calls } from '../calls.ts';
import { LONG_CALL } from '../changes.ts';
import { JournalClientError } from '../errors.ts';
import { asClientError } from '../failures.ts';
import { receiptFromWire } from '../mapping.ts';
import { policyRequest } from '../policies.ts';
import { timeoutsFor } from '../rollouts.ts';
import type { ChangeRequest, SubmitOptions, SubmitResult } from './types.ts';

const { submitChange } = journal.ChangeServiceDefinition;

function entryToWire(entry: unknown): Uint8Array {
  const parsed = parseNewEntry(entry, 'entry');
  // The parser drops the fields that the journal adds, but without this one the entry would mean something else.
  if ((entry as Partial<ConfigEntry>).change)
    throw new JournalClientError(
      'malformed',
      'entry.change: only the journal sets this: submit it as a change',
    );
  return toJson(parsed);
}

function subjectOf(request: ChangeRequest): NonNullable<journal.SubmitChangeRequest['subject']> {
  if ('entry' in request) return { $case: 'entry', value: entryToWire(request.entry) };
  const { author, message } = request;
  const words = { author: identityToWire(author), message };
  if ('change' in request)
    return {
      $case: 'change',
      value: { ...words, change: toJson(request.change), policyRef: request.policyRef },
    };
  if ('move' in request)
    return {
      $case: 'move',
      value: {
        ...words,
        nodeIds: [...request.move],
        vclusterId: request.to ?? undefined,
        remove: request.remove,
      },
    };
  if ('group' in request)
    return { $case: 'group', value: { ...words, name: request.group, nodeIds: [...request.nodes] } };
  const { fields, policy } = request;
  return { $case: 'policy', value: policyRequest(policy.vcluster_id, policy, author, message ?? '', fields) };
}

const resultOf = ({ receipt, refusal, result }: journal.SubmitChangeResponse): SubmitResult => ({
  ...fromJson<SubmitResult>(result, 'result'),
  ...(receipt && receiptFromWire(receipt)),
  ...(refusal !== '' && { refusal }),
});

async function send(
  calls: Calls,
  doing: string,
  request: ChangeRequest,
  options: SubmitOptions,
): Promise<SubmitResult> {
  const { contents = [], delivery = {}, dryRun = false, force = false, withEffect = false } = options;
  const subject = subjectOf(request);
  const replace = 'entry' in request && request.replace === true;
  const wire = {
    subject,
    replace,
    options: toJson(delivery),
    dryRun,
    force,
    withEffect,
    contents: [...contents],
  };
  if (dryRun) return await calls.read(doing, submitChange, wire, { ...LONG_CALL, ...options }, resultOf);
  const json = subject.$case === 'change' ? subject.value.change : subject.$case === 'entry' && subject.value;
  return await calls.write(
    doing,
    submitChange,
    wire,
    { ...(json && timeoutsFor(json)), ...options },
    resultOf,
  );
}

export async function submit(
  calls: Calls,
  request: ChangeRequest,
  options: SubmitOptions,
): Promise<SubmitResult> {
  const doing = options.dryRun === true ? 'checking a change' : 'submitting a change';
  try {
    const result = await send(calls, doing, request, options);
    if (!result.refusal || options.withRefusal === true) return result;
    throw new JournalClientError('refused', `the journal would refuse this: ${result.refusal}`);
  } catch (error) {
    throw asClientError(error, doing);
  }
}
