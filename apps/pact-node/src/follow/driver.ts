/** Carries out the actions of `decide` on the node, and passes their results back. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { UNIT } from '@pact-journal/boot-files/internal/protocol';
import { runOwnJobs } from '../apply/system-jobs.ts';
import type { Download } from '../bundle/read.ts';
import { loadStored } from '../bundle/store.ts';
import type { Invocation } from '../invocation.ts';
import { patiently } from '../journal/patience.ts';
import { KINDS_BY_STAGE } from '../kinds/table.ts';
import { messageOf, say } from '../messages.ts';
import { readJson, readLines, statOf, syncPath, writeDurably } from '../system/files.ts';
import { hasHook, runHook, slurmHooksOf } from '../hooks.ts';
import { bootId, type Host } from '../system/host.ts';
import { makeOwnFolders, withLock } from '../system/lock.ts';
import { bootsWithChanges, noteForBoot } from './boot-guard.ts';
import { appliedRollout, applyDownload, firstEntry, numberIn, runBundle } from './configuration.ts';
import { JournalContact } from './contact.ts';
import { decide, firstState } from './decide/decide.ts';
import {
  known,
  type ActionType,
  type FollowAction,
  type FollowEvent,
  type FollowState,
  type ResultOf,
  type Surroundings,
  type WaveMemory,
} from './decide/model.ts';
import { askJobs, IdleHook, inPhase, noteDueHook, resumeNode } from './hooks.ts';
import { noteCutOff, restoreNetwork } from './network/snapshot.ts';
import { impossibleChecks } from './required-checks.ts';
import { loadTrials, saveTrials } from './trial.ts';
import { checkUnits } from './wave-units.ts';

type Done<Type extends ActionType> = Promise<ResultOf<Type>>;
/** Only `guard` gets these actions. */
type BootAction = 'beginBoot' | 'lookAtBoot' | 'confirmBoot' | 'takeBackBoot' | 'rebootNow';
type Handlers<Types extends ActionType> = {
  readonly [Type in Types]: (
    action: FollowAction<Type>,
  ) => keyof ResultOf<Type> extends never ? unknown : Done<Type>;
};
export type BootHandlers = Handlers<BootAction>;

/** It has a method for each action. `watch` overrides some. */
export class Driver implements Handlers<Exclude<ActionType, BootAction>> {
  protected readonly host: Host;
  protected readonly contact: JournalContact;
  readonly #canReboot: boolean;
  readonly #accepts: Invocation['accepts'];
  #idle: IdleHook | undefined;
  /** From `fetch` until `wait`. */
  protected fetched: { readonly download: Download; readonly stored: Download | undefined } | undefined;

  constructor(invocation: Invocation) {
    this.host = invocation.host;
    this.contact = new JournalContact(invocation);
    this.#accepts = invocation.accepts;
    this.#canReboot = this.host.hasSystemd && invocation.hasRootOption !== true;
  }

  /** Returns the last state. */
  async run(task: FollowState['task']): Promise<FollowState> {
    let decision = decide(firstState(task), { type: 'start', facts: this.#facts() });
    while (decision.actions.length > 0) {
      let event: object = {};
      for (const action of decision.actions) {
        const result = await (this[action.type as keyof Driver] as (action: FollowAction) => unknown)(action);
        event = { ...(result as object), type: action.type };
      }
      decision = decide(decision.state, { ...event, facts: this.#facts() } as FollowEvent);
    }
    return decision.state;
  }

  #facts(): Surroundings {
    const [{ host }, idle] = [this, this.#idle];
    return {
      now: host.clock.uptime(),
      random: Math.random(),
      boot: bootId(host),
      trials: loadTrials(host),
      wave: readJson(`${host.run}/wave.json`) as WaveMemory | undefined,
      firstEntry: firstEntry(host),
      bootsWithChanges: bootsWithChanges(host),
      appliedRollout: appliedRollout(host),
      isDrained: existsSync(`${host.state}/drained`),
      hasRunIdle: statOf(`${host.state}/drained`)?.size === 0,
      rebootDue: numberIn(`${host.state}/reboot`),
      rebootedFrom: readLines(`${host.run}/rebooted`)[0],
      hasIdleHook: hasHook(host, 'idle'),
      undoneAt: numberIn(`${host.run}/undone`),
      idle: idle && { ...idle.cause, hasEnded: idle.ended.aborted, failure: idle.failure },
    };
  }

  /** Throws if no member answers. `isCurrent` can accept the stored bundle. */
  async fetch(
    { patience }: FollowAction<'fetch'>,
    isCurrent?: (stored: Download | undefined) => Promise<boolean>,
  ): Done<'fetch'> {
    const { journal } = await this.contact.open();
    const stored = loadStored(this.host);
    const current = (await isCurrent?.(stored)) === true ? stored : undefined;
    const download =
      current ?? (await patiently(this.host.clock, patience, () => journal.fetchBundle(stored)));
    this.fetched = { download, stored };
    return { header: download.bundle.header, stored: stored?.bundle.header };
  }

  async checkWayBack(): Done<'checkWayBack'> {
    const { download, stored } = known(this.fetched);
    if (stored === undefined) return { refusal: undefined };
    return withLock(this.host, 'lock', async () => {
      const losses: string[] = [];
      for (const kind of KINDS_BY_STAGE)
        losses.push(...((await kind.findLosses?.(this.host, stored.bundle, download.bundle)) ?? []));
      return { refusal: losses.length === 0 ? undefined : losses.join('\n') };
    }).catch((error: unknown) => ({ refusal: `cannot check the way back: ${messageOf(error)}` }));
  }

  async apply({ task }: FollowAction<'apply'>): Done<'apply'> {
    const [{ download, stored }, { askJournal }] = [known(this.fetched), this.contact];
    const { confirmSeconds } = (await this.contact.open()).settings;
    return {
      outcome: await applyDownload(this.host, download, {
        task,
        confirmSeconds,
        stored,
        askJournal,
        accepts: this.#accepts,
      }),
    };
  }

  runStored({ undoes, isRescue }: FollowAction<'runStored'>): Done<'runStored'> {
    const { host, contact } = this;
    // A question to the journal must not delay the way back.
    const askJournal =
      undoes === undefined ? contact.askJournal : () => Promise.reject(new Error('no member answers'));
    return withLock(host, 'lock', async () => {
      const bundle = loadStored(host)?.bundle;
      if (bundle === undefined || bundle.header.mode === 'emergency') return { outcome: undefined };
      return { outcome: await runBundle(host, bundle, { task: 'follow', undoes, isRescue, askJournal }) };
    });
  }

  runOwnJobs(): Promise<void> {
    return runOwnJobs(this.host);
  }

  async probe({ seconds, isLight }: FollowAction<'probe'>): Done<'probe'> {
    return { reach: await this.contact.probe(seconds, isLight) };
  }

  sleep({ seconds }: FollowAction<'sleep'>): Promise<void> {
    return this.host.clock.sleep(seconds);
  }

  noteCutOff({ sequence }: FollowAction<'noteCutOff'>): Promise<void> {
    return noteCutOff(this.host, sequence);
  }

  async restoreNetwork({ sequence }: FollowAction<'restoreNetwork'>): Done<'restoreNetwork'> {
    return { failures: await restoreNetwork(this.host, sequence) };
  }

  async askUptime(): Done<'askUptime'> {
    const { journal } = await this.contact.open();
    return journal.fetchBundle(loadStored(this.host)).then(
      () => ({ seconds: journal.memberUptimeSeconds ?? Infinity }),
      () => ({ seconds: 0 }),
    );
  }

  saveTrials({ seen, trials }: FollowAction<'saveTrials'>): Promise<void> {
    const { host } = this;
    return withLock(host, 'lock', () => {
      if (!isDeepStrictEqual(loadTrials(host), seen)) return;
      if (seen.open?.phase === 'back') noteForBoot(host, trials.open);
      saveTrials(host, trials);
    });
  }

  async report({ outcome }: FollowAction<'report'>): Done<'report'> {
    return { isReported: await this.contact.report(outcome.differences) };
  }

  async wait({ progress, seconds, untilIdle }: FollowAction<'wait'>): Done<'wait'> {
    const { journal } = await this.contact.open();
    if (this.fetched !== undefined) await journal.follow(this.fetched.download);
    this.fetched = undefined;
    const signal = untilIdle === true ? this.#idle?.ended : undefined;
    return { hasChanged: (await journal.waitForChange(progress, seconds, signal)) === 'changed' };
  }

  async startIdle({ id, isForReboot }: FollowAction<'startIdle'>): Promise<void> {
    await this.endIdle();
    const { rollout, turn } = this.fetched?.download.bundle.header ?? {};
    this.#idle = new IdleHook(
      this.host,
      { id, isForReboot },
      turn?.entry === id || rollout?.phase !== undefined,
    );
  }

  async endIdle(): Promise<void> {
    await this.#idle?.end();
    this.#idle = undefined;
  }

  noteDrained({ isGuess = false }: FollowAction<'noteDrained'>): void {
    makeOwnFolders(this.host);
    noteDueHook(this.host, isGuess ? 'recover' : 'resume');
  }

  async resume(): Done<'resume'> {
    const failure = await resumeNode(this.host);
    return { hasResumed: failure === undefined, failure };
  }

  async checkUnits({ units, hasRebooted, wave }: FollowAction<'checkUnits'>): Done<'checkUnits'> {
    const declared = hasRebooted ? UNIT.all(known(this.fetched).download.bundle.items) : [];
    const affected = { ...units, named: [...units.named, ...declared.map(({ unit }) => unit)] };
    const restarts = { ...wave.restarts };
    const obstacle = this.host.hasSystemd ? await checkUnits(this.host, affected, restarts) : undefined;
    return { obstacle, wave: { ...wave, restarts } };
  }

  async checkHealth({ wave }: FollowAction<'checkHealth'>): Done<'checkHealth'> {
    const { requiredChecks = [], rollout } = this.fetched?.download.bundle.header ?? {};
    const phase = rollout?.phase;
    const options = inPhase(phase === undefined || phase === 'watch' ? phase : 'check');
    const { failure, unchecked = [] } = await runHook(this.host, 'health', options);
    return { failure, unchecked: [...unchecked, ...impossibleChecks(this.host, requiredChecks)], wave };
  }

  async checkReservation({ id, hasRebooted }: FollowAction<'checkReservation'>): Done<'checkReservation'> {
    return { hasRebooted, isUnreserved: await (await slurmHooksOf(this.host))?.isUnreserved(id) };
  }

  async recordHealth({ id }: FollowAction<'recordHealth'>): Done<'recordHealth'> {
    return { id, isHealthy: (await runHook(this.host, 'health', inPhase('before'))).failure === undefined };
  }

  async askJobs(): Done<'askJobs'> {
    return { jobs: await askJobs(this.host) };
  }

  async finishUndo({ remains }: FollowAction<'finishUndo'>): Done<'finishUndo'> {
    // A reboot ends with the hook `resume` anyway.
    if (remains === 'repair') this.noteDrained({ type: 'noteDrained', isGuess: true });
    const variables = { PACT_UNDO_REMAINS: remains ?? '' };
    const { failure } = await runHook(this.host, 'undone', { variables });
    if (failure === undefined) rmSync(`${this.host.run}/undone`, { force: true });
    return { failure };
  }

  saveWave({ wave }: FollowAction<'saveWave'>): void {
    if (wave === undefined) rmSync(`${this.host.run}/wave.json`, { force: true });
    else writeDurably(`${this.host.run}/wave.json`, JSON.stringify(wave));
  }

  noteRebootDue({ id }: { readonly id: number }): void {
    makeOwnFolders(this.host);
    writeDurably(`${this.host.state}/reboot`, String(id));
  }

  noteRebooted({ from }: FollowAction<'noteRebooted'>): void {
    makeOwnFolders(this.host);
    writeFileSync(`${this.host.run}/rebooted`, from);
  }

  reboot({ id }: FollowAction<'reboot'>): Done<'reboot'> {
    return withLock(this.host, 'lock', async () => {
      rmSync(`${this.host.state}/reboot`);
      syncPath(this.host.state);
      const failure = await this.restart(`rebooting for entry ${String(id)}`);
      if (failure !== undefined) this.noteRebootDue({ id });
      return { failure };
    });
  }

  /** Returns the output of a failure. */
  protected async restart(message: string): Promise<string | undefined> {
    if (!this.#canReboot)
      return void say('reboot this system now: pact-node does so only with systemd, and never with --root');
    say(message);
    const { status, output } = await this.host.programs.run('systemctl', ['--no-block', 'reboot']);
    // The shutdown can end systemctl with a signal.
    return status > 0 && status < 128 ? output : undefined;
  }

  say({ message }: FollowAction<'say'>): void {
    say(message);
  }
}
