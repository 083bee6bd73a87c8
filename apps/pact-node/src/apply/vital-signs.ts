/** Connects a run with the vital signs: the reading before its first step, and the losses in its outcome. */
import {
  isFailure,
  isOfKind,
  parseItem,
  signName,
  uncheckedLine,
} from '@pact-journal/boot-files/internal/protocol';
import { shellWord } from '@pact-journal/utilities/internal/text';
import { kindOf } from '../kinds/table.ts';
import { failedWith, messageOf, say } from '../messages.ts';
import { groupedBy, type Scene } from '../scene.ts';
import { checkSigns, type SignCheck, type SignVerdict } from '../signs/after.ts';
import { hasSigns, recordSigns } from '../signs/before.ts';
import { SIGNS } from '../signs/table.ts';
import { isCommand, type Origin } from '../state/records.ts';
import { bestEffort } from '../system/files.ts';
import type { ItemFinding } from './observe.ts';
import type { Difference, RunOutcome } from './outcome.ts';
import type { PlannedStep } from './plan.ts';
import { originOf } from './versions.ts';

/** A node that cannot read its signs must still follow the journal, because that brings the undo. */
function complain(error: unknown): string {
  const text = `cannot check the vital signs: ${messageOf(error)}`;
  say(text);
  return text;
}

/** The last reading that could not be stored. It stays in memory, because the node could write to no file. */
const unstored = new WeakMap<
  Scene['host'],
  { readonly rollout: number | undefined; readonly reason: string }
>();

/** Returns the unknown checks of the current rollout. Without a reading from before the change, all kinds are unknown. */
function uncheckedOf(
  { host, bundle: { header } }: Pick<Scene, 'host' | 'bundle'>,
  found: SignVerdict['unchecked'] = [],
): Pick<RunOutcome, 'unchecked' | 'uncheckedSigns'> {
  if (header.rollout === undefined) return {};
  const failed = unstored.get(host);
  const obstacle = host.isLive && !host.hasSystemd ? 'the node does not run systemd' : undefined;
  const reason = failed?.rollout === header.rollout.id ? failed.reason : obstacle;
  const kinds = Object.keys(SIGNS).filter((kind) => header.ignoredSigns?.includes(kind) !== true);
  const unchecked = reason === undefined ? found : kinds.map((check) => ({ check, reason }));
  return { unchecked, uncheckedSigns: unchecked.map((each) => uncheckedLine(each.check, each.reason)) };
}

/** Call this before steps run. The repair of a manual change and a rescue are no new change. */
export async function beforeSteps(
  scene: Scene,
  steps: readonly PlannedStep[],
  findings: readonly ItemFinding[],
  undoneRollout: number | undefined,
): Promise<void> {
  if (scene.isRescue || !hasSigns(scene.host)) return;
  const { sequence } = scene.bundle.header;
  const fresh = steps.filter(
    ({ action, finding, jobs, inverse: { record } }) =>
      (action === 'accept' ? jobs.length > 0 : action !== 'wait') &&
      finding.item.name !== '' &&
      record.origin.since === sequence,
  );
  // A command that has failed runs again without a step.
  const retried = [...scene.state.jobs.values()].filter(
    (job) => isCommand(job) && job.failure !== undefined && job.origin.since === sequence,
  );
  const items = [
    ...fresh.map(({ finding }) => finding.item),
    ...retried.flatMap(({ itemId }) => scene.bundle.items.filter(({ id }) => id === itemId)),
  ];
  if (items.length === 0) return;
  const origins = [...fresh.map(({ inverse }) => inverse.record), ...retried].map(({ origin }) => origin);
  const undone = origins.flatMap(({ undoes }) => undoes ?? []);
  const changing = new Set(items.map(({ id }) => id));
  // The end of one item does not take back the other items of its entry.
  const staying = new Set(
    [...scene.state.records].flatMap(([id, { line, origin: own }]) =>
      changing.has(id) || parseItem(line).name === '' ? [] : own.since,
    ),
  );
  const takenBack =
    undone.length === origins.length ? [...new Set(undone)].filter((entry) => !staying.has(entry)) : [];
  const origin: Origin = {
    since: sequence,
    rollout: origins.find(({ rollout }) => rollout !== undefined)?.rollout,
    undoes: undoneRollout ?? takenBack[0],
  };
  await recordSigns(SIGNS, scene, {
    origin,
    takenBack,
    undoneRollout,
    isRetry: retried.length > 0 || fresh.some(({ inverse }) => inverse.record.progress === 'failed'),
    changed: items.map((item) => `${item.type} ${item.key}`),
    differing: findings.flatMap(({ item, difference }) =>
      difference === undefined || changing.has(item.id) ? [] : item.name,
    ),
  }).catch((error: unknown) =>
    unstored.set(scene.host, { rollout: origin.rollout, reason: complain(error) }),
  );
}

/** Returns the name under which an administrator accepts that an item differs. */
const lossOf = (name: string): string =>
  signName(isOfKind(name, 'services') ? 'unit' : 'item', name.slice(name.indexOf(' ') + 1));

/** Ends the message about a loss with the option that accepts it, quoted for a shell. */
function withRemedy(text: string, sign: string): string {
  const word = shellWord(sign);
  const logs = sign.startsWith('unit:')
    ? `; for the cause, see the unit's log on the node: journalctl -u ${word.replace('unit:', '')}`
    : '';
  return `${text}${logs}; if you intend this, pass --accept-loss ${word}`;
}

/** Decides which change has caused each difference. What a user can change never fails a rollout that has not touched it. */
function attributed(
  { host, bundle }: Pick<Scene, 'host' | 'bundle'>,
  differences: readonly Difference[],
  { missing, changed, wave, retiredAt, isAccepted }: SignVerdict,
): readonly Difference[] {
  const { rollout } = bundle.header;
  const byName = groupedBy(differences.length === 0 ? [] : bundle.items, ({ name }) => name);
  return differences.map((difference): Difference => {
    const { name, reason, isOnlyCompared = false } = difference;
    const items = byName.get(name) ?? [];
    // The sign of a unit tells a failure from a stop by hand.
    const isHarmed =
      !isOnlyCompared && !isOfKind(name, 'services') && wave?.differed.includes(name) === false;
    const origin = difference.origin ?? (isHarmed ? wave.origin : undefined);
    if (origin === undefined) return difference;
    // A retired node is about to be turned off, so nothing waits for its reboot.
    if (reason.code === 'needsReboot' && origin.since === retiredAt)
      return { ...difference, origin: undefined };
    const isTouched =
      rollout?.names === undefined
        ? difference.origin !== undefined || items.some(({ type, key }) => changed.includes(`${type} ${key}`))
        : items.some((item) => originOf(item, bundle).rollout !== undefined);
    const isSideEffect = !isTouched && origin.rollout === rollout?.id;
    const isManual =
      isSideEffect && items.some((item) => bestEffort(() => kindOf(item).canUserCause?.(item, reason, host)));
    // An item that the node cannot apply is no loss.
    const isLoss = reason.code === 'differs' || reason.code === 'unitFailed';
    const sign = lossOf(name);
    if (isManual || (isLoss && isAccepted(sign, origin))) return { ...difference, origin: undefined };
    const hasWorked =
      isSideEffect || difference.origin === undefined || missing.some((each) => each.name === sign);
    return isLoss && hasWorked && !isOnlyCompared
      ? { ...difference, origin, reason: { ...reason, detail: withRemedy(reason.detail ?? '', sign) } }
      : { ...difference, origin };
  });
}

/** Adds the lost signs, and takes the blame for accepted losses from their change. */
export async function withSigns(
  node: Pick<Scene, 'host' | 'bundle'>,
  outcome: RunOutcome,
  check: SignCheck,
): Promise<RunOutcome> {
  const isUnsettled =
    outcome.isSettling || outcome.differences.some(({ reason }) => reason.code === 'mounting');
  const verdict = hasSigns(node.host)
    ? await checkSigns(SIGNS, node, { ...check, isUnsettled }).catch(complain)
    : undefined;
  if (verdict === undefined) return { ...outcome, ...uncheckedOf(node) };
  if (typeof verdict === 'string') {
    const { sequence, rollout } = node.bundle.header;
    const failure = {
      name: 'services pact-node.service',
      reason: failedWith(verdict),
      origin: { since: sequence, rollout: rollout?.id },
    };
    return { ...outcome, differences: [...outcome.differences, failure], isPending: true };
  }
  const { missing, changed, isAccepted } = verdict;
  const items = attributed(node, outcome.differences, verdict);
  const reported = new Set(
    items.flatMap(({ name, origin }) => (origin ? `${lossOf(name)} ${String(origin.since)}` : [])),
  );
  const signs = missing
    .filter(({ name, origin }) => !reported.has(`${name} ${String(origin.since)}`))
    .map(({ name, origin, sentence }): Difference => ({
      name,
      origin,
      ...(sentence === undefined
        ? { reason: { code: 'starting' }, isOnlyCompared: true }
        : { reason: failedWith(withRemedy(sentence, name)) }),
    }));
  const isWatched = (unit: string): boolean =>
    !isAccepted(signName('unit', unit), { since: node.bundle.header.rollout?.id ?? 0 });
  // A report begins with the most likely cause: an item of the change or a unit that has failed, and then a lost sign.
  const isCause = ({ name, reason }: Difference): boolean =>
    isFailure(reason) &&
    (isOfKind(name, 'services') || changed.some((each) => name.endsWith(each.slice(each.indexOf(' ') + 1))));
  const { started, named } = outcome.rolloutUnits;
  return {
    ...outcome,
    differences: [...items.filter(isCause), ...signs, ...items.filter((each) => !isCause(each))],
    ...uncheckedOf(node, verdict.unchecked),
    isPending: outcome.isPending || missing.length > 0,
    rolloutUnits: { started: started.filter(isWatched), named: named.filter(isWatched) },
  };
}
