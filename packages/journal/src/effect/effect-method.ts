/** `ChangeService.DescribeEffect`: reads the request and the rights of the caller. The folder `effect` does the work. */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { changeIn } from '@pact-journal/journal-auth/internal/roles';
import { fromJson, journal, scopeFromWire, toJson } from '@pact-journal/journal-proto';
import { parsePolicy } from '@pact-journal/journal-state';
import { mapKinds, type Proposed, type Steps } from '@pact-journal/journal-state/internal/config';
import type { EntrySeq, JournalState, NewConfigEntry } from '@pact-journal/journal-state';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import { RpcError } from '@pact-journal/rpc-server';
import {
  effectBetween,
  NO_EFFECT,
  proposedEffect,
  storedEffect,
  type Compared,
  type Reader,
} from './describe.ts';
import { nodesAmong } from './findings.ts';
import { unsupportedNotes, type NodeContacts } from './notes.ts';
import type { ContentToStore } from './side.ts';
import { readerFor } from './reader.ts';
import { readableEntryAt } from './readable-part.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { noEntry, invalid, notFound } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { entryInSteps } from './preview.ts';
import { withLimits } from '../rpc/request-limits.ts';
import {
  asksForRolling,
  parseRolloutOptions,
  planWords,
} from '@pact-journal/journal-state/internal/rollouts';
import { checkNotes } from './check-notes.ts';
import { deliveryOf, runningIn } from './delivery.ts';
import { generalNote, rolloutNotes } from './rollout-notes.ts';

const methods = withLimits(journal.ChangeServiceDefinition, { describeEffect: { size: 'largest' } });
/** Each one can keep rendered templates in memory. */
const RUNNING_MAX = 16;
/** A template can take quadratic time. The response must also leave before the deadline of the call. */
const COMPARING_MS_MAX = 20_000;
/** Without the policy `rollout`, the delivery is only a note, so a commit waits at most this long for each part of it. */
const NOTE_MS_MAX = 200;
/** Running nodes have found a member again this long after its start. */
const RECONNECT_MS = 120_000;
const NO_ANSWER: NodeContacts = Object.assign(new Map(), { isPartial: true });
const DEADLINE_SHARE = 0.7;

export function effectMethod(
  context: JournalMember,
  contacts: () => Promise<NodeContacts>,
): ServiceMethods<typeof methods>['describeEffect'] {
  const { rendererFor, rpc } = context;
  let running = 0;
  const createdMs = performance.now();
  return rpc.unary(methods.describeEffect, async (request, { caller, call }) => {
    const state = context.journal();
    if (request.sequence !== undefined) readableEntryAt(request.sequence, caller, context, 'read');
    const { onlyDelivery = false, rolloutOptions } = request;
    const options =
      rolloutOptions && parseRolloutOptions(fromJson(rolloutOptions, 'rollout_options'), 'rollout_options');
    const has_policy =
      state.review.hasRolloutPolicy() ||
      options?.policies?.some(({ rollout }) => rollout !== undefined) === true;
    const isOnlyNote = onlyDelivery && !has_policy && !asksForRolling(options ?? {});
    const askMembers = (): Promise<NodeContacts> =>
      isOnlyNote ? Promise.race([contacts(), sleep(NOTE_MS_MAX, NO_ANSWER, { ref: false })]) : contacts();
    const hasJustStarted = !isOnlyNote && performance.now() - createdMs < RECONNECT_MS;
    if (onlyDelivery && request.changes.length + request.entries.length === 0) {
      const heard = isOnlyNote ? await askMembers() : NO_ANSWER;
      const candidates = isOnlyNote && heard.isPartial === true ? state.inventory.nodes() : heard.keys();
      const matters =
        !isOnlyNote || (await runWithPauses(nodesAmong(candidates, runningIn(state, heard, false)))).size > 0;
      return { effect: toJson({ ...NO_EFFECT, ...(matters && { delivery: { has_policy } }) }) };
    }
    if (running >= RUNNING_MAX)
      throw new RpcError(
        status.RESOURCE_EXHAUSTED,
        'the member describes too many changes at once: try again',
      );
    let isCancelled = false;
    call.onCancel(() => {
      isCancelled = true;
    });
    const startMs = performance.now();
    const endMs =
      startMs +
      Math.min(isOnlyNote ? NOTE_MS_MAX : COMPARING_MS_MAX, (call.deadlineMs - startMs) * DEADLINE_SHARE);
    const comparisons: Compared[] = [];
    const reader: Reader = {
      onCompared: (compared) => void comparisons.push(compared),
      ...readerFor(caller, context),
      reboots: request.reboot,
      rebootNodes: options?.reboot_nodes,
      isQueued: options?.queue,
      renderer: () => rendererFor(state, 'questions'),
      isLate: () => isCancelled || performance.now() > endMs,
    };
    running += 1;
    try {
      const effect = await runWithPauses(stepsOf(reader, request));
      const [compared] = comparisons;
      const mark = compared?.changes[0]?.rollout;
      if (compared === undefined || (compared.findings.needs.size === 0 && !options && !mark))
        return { effect: toJson(effect) };
      const known = await askMembers();
      const delivery =
        options &&
        (await runWithPauses(deliveryOf(reader, compared, options, runningIn(state, known, hasJustStarted))));
      if (onlyDelivery) return { effect: toJson({ ...NO_EFFECT, delivery }) };
      const plan = mark?.step === 'start' ? mark.plan : delivery?.plan;
      const summary = delivery?.plan
        ? `this will be a rollout in ${planWords(delivery.plan)}`
        : delivery?.note;
      const notes = [
        ...(effect.notes ?? []),
        ...(await runWithPauses(unsupportedNotes(compared.findings.needs, known))),
        ...(summary === undefined ? [] : [generalNote(summary)]),
        ...(request.sequence === undefined && (plan ?? options?.waves) !== undefined
          ? await runWithPauses(checkNotes(state, compared, known))
          : []),
        ...(plan?.rolling ? await runWithPauses(rolloutNotes(compared, plan, known)) : []),
      ];
      const hasNotes = notes.length + compared.findings.needs.size > 0;
      return { effect: toJson({ ...effect, ...(hasNotes && { notes }), delivery }) };
    } finally {
      running -= 1;
    }
  });
}

function* stepsOf(reader: Reader, request: journal.DescribeEffectRequest): Steps<Effect> {
  const { state } = reader;
  const { sequence, between } = request;
  const changes = yield* proposedIn(state, request);
  if ([sequence, between, changes[0]].filter((each) => each !== undefined).length !== 1)
    throw invalid('expected one of these: sequence, between, or a proposed change');
  if (between !== undefined)
    return yield* effectBetween(
      reader,
      { scope: scopeFromWire(between.leftScope, 'left_scope'), asOf: between.leftAsOf },
      { scope: scopeFromWire(between.rightScope, 'right_scope'), asOf: between.rightAsOf },
    );
  if (sequence === undefined)
    return yield* proposedEffect(reader, changes, new Map(request.contents.map(contentOf)));
  const entry = state.entry(sequence as EntrySeq);
  if (entry === undefined) throw notFound(noEntry(sequence, state.entryCount));
  return yield* storedEffect(reader, entry);
}

function* proposedIn(
  state: JournalState,
  request: journal.DescribeEffectRequest,
): Steps<readonly Proposed[]> {
  const { changes, entries, policy, replace, vclusterId } = request;
  const plain = { entry_type: 'Commit', parent: null, scope: 'Global', state_delta: null } as const;
  const proposed: Proposed[] = changes.map((change) => ({ ...plain, change: changeIn({ change }) }));
  for (const json of entries) {
    const entry = yield* entryInSteps(json, 'entries');
    proposed.push(asComplete(state.wholeEntry(replace ? state.replacingEntry(entry) : entry)));
  }
  if (policy !== undefined)
    proposed.push({ ...plain, policy: parsePolicy(fromJson(policy, 'policy'), vclusterId) });
  for (const { change, entry_type, parent } of proposed) {
    const restored = entry_type === 'Rollback' ? (parent ?? Infinity) : (change?.undoes ?? -1);
    if (restored >= state.entryCount) throw invalid('the entry to go back to does not exist');
  }
  return proposed;
}

/** A whole `Modify` must not be completed again, because its empty attributes would get the present values. */
function asComplete(entry: NewConfigEntry): NewConfigEntry {
  const { state_delta: delta } = entry;
  if (delta === null) return entry;
  const state_delta = mapKinds((kind) =>
    delta[kind].map((item) => (item.action === 'Modify' ? { ...item, action: 'Add' as const } : item)),
  );
  return { ...entry, state_delta };
}

function contentOf({ hash, content, secret }: journal.ProposedContent): readonly [string, ContentToStore] {
  if (content !== undefined && `sha256:${String(nativeSha256(content))}` !== hash)
    throw invalid('contents: a content does not match its hash');
  return [hash, { content, secret }];
}
