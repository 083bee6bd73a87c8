/** A naive compute node, which carries out the actions of `decide`. It throws if one breaks a rule. */
import assert from 'node:assert/strict';
import type { Difference, RunOutcome } from '../../src/apply/outcome.ts';
import type { Bundle } from '../../src/bundle/bundle.ts';
import type {
  ActionType,
  FollowAction,
  IdleCause,
  ResultOf,
  Surroundings,
  WaveMemory,
} from '../../src/follow/decide/model.ts';
import { addChange, beginBoot, confirmBoot, holdBoot, type BootTrial } from '../../src/follow/boot-trial.ts';
import type { Trials } from '../../src/follow/decide/trials.ts';
import { beginTrial, inForce, withheldDifferences } from '../../src/follow/trial.ts';
import type { Origin } from '../../src/state/records.ts';
import { filesOf, hasEffect, JournalModel, type Files } from './journal-model.ts';

/** A node without a disk loses this at each boot. */
interface Disk {
  files: Files;
  origins: Record<string, Origin>;
  trials: Trials;
  bootTrial: BootTrial;
  stored?: Bundle;
  appliedRollout?: number | undefined;
  isDrained?: boolean;
  hasRunIdle?: boolean;
  rebootDue?: number | undefined;
}

/** This ends with each boot. */
interface Memory {
  readonly since: number;
  bootedWith: Files;
  firstEntry?: number;
  wave?: WaveMemory | undefined;
  rebootedFrom?: string;
  /** When each file was written. */
  readonly written: Record<string, number>;
  isShuttingDown?: boolean;
  /** Of the hook `health`, since the last drain. */
  healthySince?: number | undefined;
  isSick?: boolean;
  failedWave?: number;
}

const CONFIRM_SECONDS = 30;
const BOOT_SECONDS = 120;
const LATE_SECONDS = 15;
/** Apply, go back, try again, go back, keep. */
const FLIPS_MAX = 5;

const emptyDisk = (): Disk => ({ files: {}, origins: {}, trials: {}, bootTrial: {} });

export class MachineModel {
  readonly journal = new JournalModel();
  readonly hasDisk: boolean;
  readonly #random: () => number;
  now = 0;
  disk = emptyDisk();
  memory: Memory = { since: 0, bootedWith: {}, written: {} };
  boots = 0;
  /** This ends with the process. */
  idle: (IdleCause & { readonly endsAt: number; readonly fails: boolean }) | undefined;
  #fetched: Bundle | undefined;
  /** The hooks and `systemctl reboot` sometimes fail. */
  isFlaky = true;
  /** The scheduler gives the node no jobs. */
  isDrained = false;
  /** The node cannot help being cut off: it has tried the way back, or has none. */
  isExcused = false;
  #idleFor = new Set<string>();
  #rebootedFor = new Set<number>();
  /** Since the last fetch. */
  failedResumes = 0;
  #isRestored = true;
  #mayBeDrained = false;
  #wentBackFor = new Set<number | undefined>();
  #flips = { of: '', count: 0 };

  constructor(random: () => number) {
    this.#random = random;
    this.hasDisk = random() < 0.6;
  }

  get isCutOff(): boolean {
    return Object.entries(this.disk.files).some(
      ([path, content]) =>
        content.startsWith('cuts ') ||
        (content.startsWith('cutsLate ') &&
          this.now >= (this.memory.written[path] ?? -Infinity) + LATE_SECONDS),
    );
  }

  get staysDown(): boolean {
    return ['breaksBoot', 'hangsBoot'].some((effect) => hasEffect(this.memory.bootedWith, effect));
  }

  get isConnected(): boolean {
    return this.journal.upSince !== undefined && !this.isCutOff;
  }

  get facts(): Surroundings {
    const { disk, memory, idle } = this;
    const hasEnded = this.now >= (idle?.endsAt ?? Infinity);
    return {
      now: this.now - memory.since,
      random: this.#random(),
      boot: String(this.boots),
      trials: disk.trials,
      wave: memory.wave,
      firstEntry: memory.firstEntry,
      bootsWithChanges: true,
      appliedRollout: disk.appliedRollout,
      isDrained: disk.isDrained === true,
      hasRunIdle: disk.hasRunIdle === true,
      rebootDue: disk.rebootDue,
      rebootedFrom: memory.rebootedFrom,
      hasIdleHook: true,
      idle: idle && { ...idle, hasEnded, failure: hasEnded && idle.fails ? 'idle fails' : undefined },
    };
  }

  powerOn(): void {
    this.boots += 1;
    this.idle = undefined;
    if (!this.hasDisk) this.disk = emptyDisk();
    this.#mayBeDrained ||= this.disk.stored === undefined;
    this.memory = { since: this.now, bootedWith: this.disk.files, written: {} };
  }

  /** Takes a bundle, as `applyDownload` does. */
  take(bundle: Bundle, isBoot: boolean): RunOutcome {
    const { disk, memory } = this;
    const { mode, rollout, sequence, tag } = bundle.header;
    const start = { seconds: CONFIRM_SECONDS, isBoot, releases: false };
    // A contact and a further change together confirm a trial.
    if (disk.trials.open?.phase === 'reached' && tag !== disk.stored?.header.tag) this.#excuseLateCut();
    const former = disk.trials.open?.items;
    disk.trials = beginTrial(disk.trials, disk.stored ?? bundle, bundle, start);
    const { open } = disk.trials;
    if (open !== undefined && open.items !== former)
      disk.bootTrial = addChange(disk.bootTrial, open, bundle.header.reboot);
    if (!isBoot) disk.bootTrial = { ...disk.bootTrial, boot: String(this.boots) };
    if (disk.stored === undefined) memory.firstEntry = sequence;
    disk.stored = bundle;
    if (mode === 'emergency' && !(isBoot && memory.firstEntry !== undefined)) {
      this.#excuseLateCut();
      return this.#outcome();
    }
    const outcome = this.#run(rollout === undefined ? disk.appliedRollout : undefined);
    disk.appliedRollout = rollout?.id;
    disk.trials = beginTrial(disk.trials, bundle, bundle, { ...start, differences: outcome.differences });
    if (isBoot) for (const path of Object.keys(memory.written)) memory.written[path] = -Infinity;
    if (isBoot && memory.firstEntry !== undefined) this.#excuseLateCut();
    return outcome;
  }

  #excuseLateCut(): void {
    this.isExcused ||= hasEffect(this.disk.files, 'cutsLate') || this.isCutOff;
  }

  #run(undoes: number | undefined): RunOutcome {
    const { disk, memory } = this;
    const bundle = disk.stored ?? assert.fail('the node runs without a bundle');
    const files = filesOf(inForce(bundle, disk.trials));
    const changed = Object.keys(files).filter((path) => files[path] !== disk.files[path]);
    for (const path of changed) {
      disk.origins[path] = { since: bundle.header.sequence, rollout: bundle.header.rollout?.id, undoes };
      memory.written[path] = this.now;
    }
    disk.files = files;
    const of = `${bundle.header.tag} ${String(this.boots)}`;
    this.#flips = {
      of,
      count: (this.#flips.of === of ? this.#flips.count : 0) + Math.min(1, changed.length),
    };
    assert.ok(this.#flips.count <= FLIPS_MAX, 'the node oscillates');
    return this.#outcome();
  }

  #outcome(): RunOutcome {
    const { disk, memory } = this;
    const differences = Object.entries(disk.files).flatMap(([path, content]): readonly Difference[] => {
      const about = { name: `files ${path}`, origin: disk.origins[path] };
      if (content.startsWith('fails ')) return [{ ...about, reason: { code: 'failed', detail: content } }];
      const waits = content.startsWith('needsReboot ') && memory.bootedWith[path] !== content;
      return waits ? [{ ...about, reason: { code: 'needsReboot' } }] : [];
    });
    const isSettling = Object.entries(memory.written).some(
      ([path, at]) => disk.files[path]?.startsWith('cutsLate ') === true && this.now < at + LATE_SECONDS + 1,
    );
    return {
      differences: [...withheldDifferences(disk.trials), ...differences],
      isPending: isSettling || hasEffect(disk.files, 'fails'),
      isSettling,
      rolloutUnits: { started: [], named: [] },
      hasOwnJobs: false,
    };
  }

  #isFinal(): boolean {
    const bundle = this.#fetched ?? assert.fail('the node has no bundle');
    return Object.values(filesOf(bundle)).includes(`isFinal ${String(bundle.header.rollout?.id)}`);
  }

  #fails(): boolean {
    return this.isFlaky && this.#random() < 0.15;
  }

  #hasBecomeIdle(cause: IdleCause): boolean {
    const { idle } = this;
    return (
      this.#idleFor.has(JSON.stringify(cause)) ||
      (idle?.id === cause.id && !idle.fails && this.now >= idle.endsAt)
    );
  }

  /** Call this before the hook is forgotten. */
  endIdle(): void {
    const { id = 0, isForReboot = false } = this.idle ?? {};
    if (this.#hasBecomeIdle({ id, isForReboot })) this.#idleFor.add(JSON.stringify({ id, isForReboot }));
    this.idle = undefined;
  }

  /** The simulation lets the time of `fetch`, `sleep` and `wait` pass first. */
  readonly actions: { readonly [Type in ActionType]: (action: FollowAction<Type>) => ResultOf<Type> | void } =
    {
      fetch: () => {
        this.failedResumes = 0;
        this.#fetched = this.isConnected ? this.journal.bundle : undefined;
        return { header: this.#fetched?.header, stored: this.disk.stored?.header };
      },
      checkWayBack: () => ({ refusal: this.#isFinal() ? 'no way back' : undefined }),
      apply: () => {
        const bundle = this.#fetched ?? assert.fail('the node applies without a bundle');
        const { rollout: { id } = { id: this.disk.appliedRollout }, mode } = bundle.header;
        const beginsWave = id !== undefined && id !== this.disk.appliedRollout && mode !== 'emergency';
        assert.ok(!beginsWave || this.#hasBecomeIdle({ id, isForReboot: false }), 'a wave begins under jobs');
        assert.ok(!beginsWave || !this.#isFinal(), 'a wave begins without a way back');
        const cause = this.idle?.isForReboot === true ? bundle.header.reboot : bundle.header.rollout;
        assert.ok(
          this.idle === undefined || this.idle.id === cause?.id,
          'the hook idle outlasts its rollout',
        );
        return { outcome: this.take(bundle, false) };
      },
      runStored: ({ undoes }) => {
        this.#isRestored = true;
        return { outcome: this.disk.stored?.header.mode === 'emergency' ? undefined : this.#run(undoes) };
      },
      runOwnJobs: () => undefined,
      probe: () => ({ reach: !this.isConnected ? 'unreached' : this.#fails() ? 'busy' : 'reached' }),
      sleep: () => undefined,
      noteCutOff: () => undefined,
      restoreNetwork: () => {
        this.#isRestored = !this.#fails();
        return { failures: this.#isRestored ? [] : ['nft fails'] };
      },
      askUptime: () => ({ seconds: this.isConnected ? this.now - (this.journal.upSince ?? 0) : 0 }),
      saveTrials: ({ trials }) => {
        const isOutage = trials.open?.phase === 'kept';
        assert.ok(!isOutage || this.#isRestored, 'the node takes its own failure for an outage');
        this.isExcused ||= isOutage;
        const { disk } = this;
        const change = disk.trials.open?.phase === 'back' ? trials.open : undefined;
        if (change !== undefined) disk.bootTrial = addChange(disk.bootTrial, change, undefined);
        disk.trials = trials;
      },
      report: () => ({ isReported: this.isConnected }),
      wait: ({ progress }) => ({
        hasChanged: this.isConnected && progress.stamp !== String(this.journal.sequence),
      }),
      startIdle: ({ id, isForReboot }) => {
        this.endIdle();
        this.disk.isDrained = this.disk.hasRunIdle = this.isDrained = this.#mayBeDrained = true;
        this.memory.healthySince = undefined;
        this.idle = { id, isForReboot, endsAt: this.now + 60 * this.#random() ** 3, fails: this.#fails() };
      },
      endIdle: () => this.endIdle(),
      noteDrained: () => {
        this.disk.isDrained = true;
        this.#mayBeDrained ||= this.#fetched?.header.reboot !== undefined;
      },
      resume: () => {
        assert.ok(this.memory.isShuttingDown !== true, 'the node gets jobs while it shuts down');
        const { sequence, mode, rollout, reboot } = this.disk.stored?.header ?? {};
        const { healthySince = Infinity, isSick = false } = this.memory;
        assert.ok(mode !== 'emergency', 'the node gets jobs in an emergency');
        assert.ok(this.#mayBeDrained, 'the node resumes without a drain');
        assert.ok(
          this.now - healthySince >= (rollout?.healthySeconds ?? -Infinity) - 1,
          'the node gets jobs before its healthy time is over',
        );
        assert.ok(
          reboot === undefined || (!isSick && healthySince < Infinity),
          'the node gets jobs without a check',
        );
        const isBroken = this.#outcome().differences.some(
          ({ reason, origin }) =>
            reason.code === 'failed' && origin?.undoes !== undefined && origin.since === sequence,
        );
        assert.ok(!isBroken, 'the node gets jobs after a failed undo');
        if (!this.#fails()) this.disk.isDrained = this.disk.hasRunIdle = this.isDrained = false;
        this.#mayBeDrained = this.disk.isDrained === true;
        this.failedResumes += Number(this.#mayBeDrained);
        return { hasResumed: !this.#mayBeDrained };
      },
      checkUnits: ({ wave }) => ({ obstacle: undefined, wave }),
      checkHealth: ({ wave }) => {
        const { memory } = this;
        memory.isSick = hasEffect(this.disk.files, 'sickens') || this.#fails();
        memory.healthySince ??= this.now;
        return { failure: memory.isSick ? 'health fails' : undefined, wave };
      },
      checkReservation: () => assert.fail('only a rolling plan has a reserved canary'),
      recordHealth: () => assert.fail('only a rolling plan records the health'),
      askJobs: () => assert.fail('only a rolling plan asks for jobs'),
      finishUndo: () => ({ failure: undefined }),
      saveWave: ({ wave }) => void (this.memory.wave = wave),
      noteRebootDue: ({ id }) => void (this.disk.rebootDue = id),
      noteRebooted: ({ from }) => void (this.memory.rebootedFrom = from),
      reboot: ({ id }) => {
        assert.ok(
          this.isDrained && this.#hasBecomeIdle({ id, isForReboot: true }),
          'the node reboots under jobs',
        );
        const { mode, reboot } = this.disk.stored?.header ?? {};
        assert.ok(mode !== 'emergency' && reboot?.phase !== 'wait', 'the node reboots out of turn');
        assert.ok(
          !hasEffect(this.journal.rollout?.id === id ? this.journal.rollout.change : {}, 'fails'),
          'the node reboots with a failed change',
        );
        if (this.#fails()) return { failure: 'systemctl fails' };
        assert.ok(!this.#rebootedFor.has(id), 'the node reboots twice for one step');
        this.#rebootedFor.add(id);
        this.disk.rebootDue = undefined;
        this.memory.isShuttingDown = true;
        return { failure: undefined };
      },
      beginBoot: () => {
        const { disk } = this;
        const trial = beginBoot(disk.bootTrial, disk.trials, String(this.boots));
        if (trial.wentBack === String(this.boots)) return { phase: 'back', seconds: BOOT_SECONDS };
        if (trial.trying === undefined || disk.stored?.header.mode === 'emergency')
          return { phase: 'none', seconds: 0 };
        disk.bootTrial = trial;
        return { phase: 'trying', seconds: BOOT_SECONDS, order: disk.stored?.header.reboot };
      },
      lookAtBoot: () => ({
        stage: hasEffect(this.memory.bootedWith, 'breaksBoot')
          ? 'emergency'
          : this.staysDown
            ? 'starting'
            : 'up',
        failedUnits: [],
      }),
      confirmBoot: () => void (this.disk.bootTrial = confirmBoot(this.disk.bootTrial, this.disk.trials)),
      takeBackBoot: ({ failure }) => {
        const { disk } = this;
        const trials = disk.stored && holdBoot(disk.bootTrial, disk.trials, disk.stored, failure);
        if (trials === undefined) return { mustReboot: false };
        disk.trials = trials;
        this.#run(trials.held?.at(-1)?.origin.since);
        disk.bootTrial = { boot: String(this.boots), wentBack: String(this.boots) };
        return { mustReboot: true };
      },
      rebootNow: () => {
        const entry = this.disk.stored?.header.sequence;
        assert.ok(this.staysDown || this.isDrained, 'the node reboots under jobs');
        assert.ok(!this.#wentBackFor.has(entry), 'the node reboots twice for one bad boot');
        this.#wentBackFor.add(entry);
        this.memory.isShuttingDown = true;
      },
      say: () => undefined,
    };
}
