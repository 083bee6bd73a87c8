/** RolloutService: starts, steers and shows staged rollouts. */
import { status as grpcStatus } from '@grpc/grpc-js';
import { identityFromWire, journal, toJson } from '@pact-journal/journal-proto';
import { entrySeq, type Change, type JournalState } from '@pact-journal/journal-state';
import {
  CANNOT_TAKE_PART,
  isOutdated,
  NEEDS_UPGRADE,
  rolloutName,
  UNCHECKED,
  type ActiveRollout,
  type ListedRollout,
} from '@pact-journal/journal-state/internal/rollouts';
import {
  invalid,
  notFound,
  readableBy,
  runWithPauses,
  validationError,
  withLimits,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import type { ChangeWaits } from '../contacts/change-waits.ts';
import type { NodeFacts } from '../contacts/condition.ts';
import type { Contacts } from '../contacts/contacts.ts';
import type { Fleet } from '../contacts/fleet.ts';
import type { News } from '../contacts/news.ts';
import type { FleetHost } from '../host.ts';
import { outputFilter } from '../requests/node-output.ts';
import type { FailureOutputs } from './failure-outputs.ts';
import type { Observations } from './observations.ts';
import { overview } from './overview.ts';
import type { RolloutDriver } from './rollout-driver.ts';
import { ownFollowers } from './sightings.ts';
import { outOfServiceAfter } from './slurm/out-of-service.ts';
import type { SlurmReports } from './slurm/reports.ts';
import { reviewStatus } from './slurm/review.ts';
import type { UndoWatch } from './undo-watch.ts';

const methods = withLimits(journal.RolloutServiceDefinition, {
  steerRollout: { size: 'largest' },
});
const ENDED_MAX = 100;
const STEPS: ReadonlyMap<string, 'pause' | 'resume' | 'undo' | 'acknowledge'> = new Map([
  ['pause', 'pause'],
  ['resume', 'resume'],
  ['abort', 'undo'],
  ['acknowledge', 'acknowledge'],
] as const);

export interface RolloutServiceOptions {
  readonly driver: Pick<RolloutDriver, 'jobsEndOf' | 'reviewWaitOf' | 'verdictOf'>;
  readonly waits: Pick<ChangeWaits, 'contacts'>;
  readonly contacts: Pick<Contacts, 'subscribers'>;
  readonly news: Pick<News, 'revision'>;
  readonly fleet: Pick<Fleet, 'all' | 'byName'>;
  readonly observations: Pick<Observations, 'list'>;
  readonly outputs: FailureOutputs;
  readonly slurm: SlurmReports;
  readonly undos: Pick<UndoWatch, 'statusOf'>;
}

export function rolloutService(
  context: FleetHost,
  { driver, waits, contacts, fleet, news, observations, outputs, slurm, undos }: RolloutServiceOptions,
): ServiceMethods<typeof methods> {
  const { rpc, writer, journal: state } = context;
  return {
    steerRollout: rpc.write(methods.steerRollout, async (request, { requestId, author: proven, caller }) => {
      const { action, message, revision, sequence: id } = request;
      const step = STEPS.get(action);
      if (step === undefined) throw invalid('action: must be pause, resume, abort or acknowledge');
      const author = proven ?? identityFromWire(request.author);
      const site = step === 'acknowledge' ? request.wanted : undefined;
      // A follower can lack the newest revisions of the site.
      const elsewhere = site === undefined ? undefined : context.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
      // The caller's roles were checked against this entry. If it is not applied yet, it could be in any scope.
      if (id >= state().entryCount) {
        const reason = `${rolloutName(id)} does not exist`;
        throw validationError({ type: 'ValidationError', code: 'rolloutChanged', reason });
      }
      // Aborting a revert would skip the canary's test. An abort that was meant for the change can arrive just after its automatic revert.
      const isTesting = ({ id: other, survey }: ActiveRollout): boolean =>
        other === id && survey?.reserves === true && survey.reviews === true;
      if (step === 'undo' && state().rollouts.returning.some(isTesting)) {
        const reason = `${rolloutName(id)} is already being reverted, and its canary stays reserved until the revert is tested: wait for that`;
        throw validationError({ type: 'ValidationError', code: 'rolloutChanged', reason });
      }
      // The response would otherwise confirm a guess about another scope.
      const authorize = (change: Change): void => {
        if (readableBy(caller, context)?.({ change, scope: 'Global' }) === false)
          throw new RpcError(
            grpcStatus.PERMISSION_DENIED,
            'the site has scopes that you are not allowed to read',
          );
      };
      const wanted =
        site === undefined
          ? undefined
          : await runWithPauses(state().review.changes.recordOf(id, author.role, site, authorize));
      if (site !== undefined && wanted === undefined) return { receipt: undefined, sequence: id };
      const reason = `aborted by ${(caller.kind === 'user' ? caller.name : undefined) ?? author.principal}${message ? `: ${message}` : ''}`;
      const words = step === 'acknowledge' && {
        ...(message && { reason: message }),
        ...(revision !== undefined && { revision }),
      };
      const rollout =
        step === 'undo'
          ? { id, reason, step }
          : { id, ...words, step, ...(wanted !== undefined && { wanted }) };
      const {
        index,
        sequence = 0,
        term,
      } = await writer.submit({ author, rollout, type: 'StepRollout' }, requestId);
      return { receipt: { index, term }, sequence };
    }),
    listRollouts: rpc.leader(methods.listRollouts, async ({ sequence, ended }, { caller }) => {
      const elsewhere = context.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
      const { rollouts } = state();
      const isReadable = readableBy(caller, context);
      const found: ListedRollout[] = [];
      let endedLeft = sequence === undefined ? Math.min(ended, ENDED_MAX) : 1;
      for (const id of candidates(state(), sequence, () => endedLeft > 0)) {
        const active = [...rollouts.active, ...rollouts.catchingUp].find((rollout) => rollout.id === id);
        const returning = rollouts.returning.find((rollout) => rollout.id === id);
        const isOver = active === undefined && returning === undefined;
        const start = isOver && endedLeft === 0 ? undefined : state().entry(entrySeq(id));
        if (start === undefined || isReadable?.(start) === false) continue;
        const isShown = (Node: string): boolean => isReadable?.({ scope: { Node } }) !== false;
        const filter = outputFilter(caller, context);
        const outputOf = await outputs.readerOf(id, filter);
        let status = await runWithPauses(
          rollouts.statusSteps(id, active && driver.verdictOf(active), isShown, outputOf),
        );
        if (status?.state === 'complete' && status.nodes.some((each) => each.state === 'off')) {
          const explain = explainOff(await fleet.byName(), rollouts.places(id));
          status = await runWithPauses(
            rollouts.statusSteps(id, active && driver.verdictOf(active), isShown, (nodeId, output) =>
              explain(nodeId, outputOf(nodeId, output)),
            ),
          );
        }
        const undo = status?.state === 'undone' ? await undos.statusOf(id, isShown, filter) : undefined;
        const jobsEnd = returning?.waiting && driver.jobsEndOf([...returning.waiting.keys()].filter(isShown));
        const review =
          undo && reviewStatus(state(), id, isShown, outputOf, (rollout) => driver.reviewWaitOf(rollout));
        const notes = {
          ...(undo && { undo: { ...undo, ...review } }),
          ...outOfServiceAfter(state(), slurm, id, { filter, isShown }),
          ...(jobsEnd !== undefined && { jobs_end_by: jobsEnd }),
        };
        if (status !== undefined) found.push({ ...status, ...notes, ...revisionFacts(state(), status) });
        if (status?.ended_by !== undefined && endedLeft > 0) endedLeft -= 1;
      }
      if (sequence !== undefined && found.length === 0)
        throw notFound(`there is no ${rolloutName(sequence)}`);
      return { rollouts: found.map(toJson) };
    }),
    getOverview: rpc.leader(methods.getOverview, async (_request, { caller }) => {
      const elsewhere = context.whoLeads();
      if (elsewhere !== undefined) throw elsewhere;
      return { overview: toJson(await overview(context, { driver, fleet }, caller)) };
    }),
    listFollowers: rpc.unary(methods.listFollowers, (request) => ({
      ...ownFollowers({ waits, contacts, news, observations }, request),
      ...(request.withSlurm === true && { slurmReports: { texts: slurm.own } }),
    })),
  };
}

/** Yields the named rollout, or else all of them, the newest first. It skips the ended ones as soon as no more are wanted. */
function* candidates(
  { rollouts }: JournalState,
  named: number | undefined,
  wantsEnded: () => boolean,
): Generator<number, void, undefined> {
  if (named !== undefined) return yield* rollouts.isListed(named) ? [named] : [];
  for (const id of rollouts.newestIds()) {
    if (!wantsEnded()) return yield* rollouts.openIds.filter((each) => each <= id);
    yield id;
  }
}

/** If a newer change has ended the rollout, that command has already reported the access that it gives back. */
function revisionFacts(
  state: JournalState,
  { ended_by, sequence }: ListedRollout,
): Pick<ListedRollout, 'restores_access' | 'revised_by'> {
  const { change, sequence: revised_by } = state.review.revisionOf(sequence);
  const end = ended_by === undefined ? undefined : state.entry(entrySeq(ended_by))?.rollout;
  const restores_access =
    change && end?.step === 'undo' && end.by === undefined
      ? state.review.accessChangeBy(change, { at: ended_by }).removed
      : [];
  return {
    ...(revised_by !== sequence && { revised_by }),
    ...(restores_access.length > 0 && { restores_access }),
  };
}

/** The journal lists subscribers and outdated nodes as off. The returned function names that cause, unless a subscriber has booted since its wave. */
function explainOff(
  nodes: ReadonlyMap<string, NodeFacts>,
  places: ActiveRollout['reached'],
): (nodeId: string, output: string) => string {
  return (nodeId, output) => {
    const [place, contact] = [places.get(nodeId), nodes.get(nodeId)?.contact];
    if (output === UNCHECKED.output && isOutdated(contact?.lastPoll)) return NEEDS_UPGRADE;
    const lacksChange = place?.wasOff === true && (contact?.entryCount ?? 0) <= place.wave;
    return lacksChange && contact?.subscribes === true ? CANNOT_TAKE_PART : output;
  };
}
