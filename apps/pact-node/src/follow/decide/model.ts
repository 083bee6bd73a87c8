/** What `decide` gets and returns. All times are seconds since the boot. */
import type { BundleHeader, WaitProgress, WaveReport } from '@pact-journal/boot-files/internal/protocol';
import type { RunOutcome } from '../../apply/outcome.ts';
import type { Reachability } from '../../journal/probe.ts';
import type { Trials, TriedChange } from './trials.ts';

export interface WaveCheck {
  readonly state: WaveReport['state'];
  readonly text: string;
}

/** It outlasts a restart of this program. */
export interface WaveMemory {
  readonly id: number;
  /** How often systemd had restarted each affected unit at the first look. */
  readonly restarts: Readonly<Record<string, string>>;
  /** It stays, so that the leader cannot miss it. */
  readonly failure?: WaveCheck | undefined;
  readonly healthySince?: number | undefined;
}

/** What the driver reads for each event. Other processes can change the files. */
export interface Surroundings {
  readonly now: number;
  /** From 0 to 1. */
  readonly random: number;
  readonly boot: string | undefined;
  readonly trials: Trials;
  readonly wave: WaveMemory | undefined;
  /** The entry with which the node has got its first configuration, if it has booted from a clean image. */
  readonly firstEntry: number | undefined;
  /** A reboot would keep a change, because the node has a disk or this boot has reached a member. */
  readonly bootsWithChanges: boolean;
  /** The rollout whose change the node has. */
  readonly appliedRollout: number | undefined;
  /** The hook `resume` is due. */
  readonly isDrained: boolean;
  /** The hook `idle` has really run since the last `resume`, so the node gets no jobs. */
  readonly hasRunIdle: boolean;
  /** The entry for which a reboot is due. A node that crashes applies the change only at its next boot, and needs one more. */
  readonly rebootDue: number | undefined;
  /** The earlier boot whose end the node has noticed. */
  readonly rebootedFrom: string | undefined;
  readonly hasIdleHook: boolean;
  /** The entry with which the node has reverted a rollout, until the hook `undone` has succeeded. */
  readonly undoneAt?: number | undefined;
  /** The last run of the hook `idle`, until `endIdle`. */
  readonly idle:
    (IdleCause & { readonly hasEnded: boolean; readonly failure: string | undefined }) | undefined;
}

export interface IdleCause {
  readonly id: number;
  readonly isForReboot: boolean;
}

/** A trial that the process is deciding. */
export interface TrialAttempt {
  readonly change: TriedChange;
  /** What follows the trial. */
  readonly then: 'fetch' | 'report';
  readonly began: number;
  /** `check`: the first probe after the way back. `turned`: the change has another phase now. */
  readonly step: 'run' | 'check' | 'reach' | 'turned' | 'decided';
  readonly reachingSince: number;
  readonly deadline: number;
  /** The time limit of the probe. */
  readonly patience: number;
  /** The probe has started after the deadline. */
  readonly isLast: boolean;
  readonly hasLostContact?: boolean;
  /** The way back has left a part of the network as the change has made it. */
  readonly isIncomplete?: boolean;
}

/** What the hook `jobs` prints, or what the node reports in its place. */
export type JobReport = Omit<NonNullable<WaitProgress['turn']>, 'entry'>;

/** A node before its wave of a rolling plan. */
export interface WaitingState {
  readonly order: NonNullable<BundleHeader['turn']>;
  readonly report: JobReport;
  /** The warning of the hook `jobs` that the node is out of service. */
  readonly outage?: string | undefined;
  /** When the hook `jobs` is due. */
  readonly nextAsk: number;
  /** A time, or the end of the hook `idle`, that must end the wait for a commit. */
  readonly wakes?: number | 'idle' | undefined;
  readonly keepsDrain?: boolean;
  readonly drainedAt?: number | undefined;
  /** No place was free. The node drains again once it has a job, or gets a new order. */
  readonly hasWithdrawn?: boolean;
}

/** It ends with the process. */
export interface FollowState {
  /** `offline` is `apply` without a trial. `fallback` is a boot that has found no member. `guard` watches a boot. */
  readonly task: 'watch' | 'apply' | 'offline' | 'fallback' | 'guard';
  readonly header?: BundleHeader | undefined;
  /** The entry of the bundle that was stored before this one. */
  readonly applied?: number | undefined;
  /** The stored bundle has an emergency, so the change on trial has not been applied. */
  readonly isFrozen?: boolean;
  /** Of the last run. */
  readonly outcome?: RunOutcome | undefined;
  readonly attempt?: TrialAttempt | undefined;
  readonly isReported: boolean;
  /** The result of `checkWayBack` for a rollout. */
  readonly wayBack?: { readonly id: number; readonly refusal: string | undefined };
  readonly waiting?: WaitingState | undefined;
  /** The result of `recordHealth`, and whether a member knows that the node is about to apply that rollout. */
  readonly baseline?: {
    readonly id: number;
    readonly isHealthy: boolean;
    readonly notice?: 'sent' | 'received';
  };
  /** The output of the hook `undone`, as long as it fails. */
  readonly undoFailure?: string | undefined;
  /** The rollout that needs no further drain, because the node has become idle for it or already has its change. */
  readonly idleFor?: number | undefined;
  /** The node is an untested canary whose reservation has ended. */
  readonly isExposed?: boolean | undefined;
  /** Until then, a contact does not end the trial of a change. */
  readonly trialEnds: number;
  /** Until then, the node must not get jobs, whatever the journal has decided since. */
  readonly shutdownEnds: number;
  readonly retrySeconds: number;
  /** The node was idle when it rebooted for a rollout. */
  readonly wasIdle?: boolean;
  readonly bootLimit?: { readonly seconds: number; readonly ends: number };
}

/** For each action, its arguments and its result. */
interface Signatures {
  /** Tries for these seconds. The result has no `header` if no member has answered. `stored` is the header of the stored bundle. */
  fetch: [{ patience: number }, { header?: BundleHeader | undefined; stored?: BundleHeader | undefined }];
  /** Returns why an undo of the fetched bundle could not restore the node. */
  checkWayBack: [object, { refusal: string | undefined }];
  /** Stores and applies the fetched bundle, and begins its trial. */
  apply: [{ task: 'follow' | 'correct' }, { outcome: RunOutcome }];
  /** Brings the node to the side of the trial that is in force. Does nothing in an emergency. */
  runStored: [{ undoes: number | undefined; isRescue: boolean }, { outcome: RunOutcome | undefined }];
  /** Restarts or stops the units of this program, which can end the process. */
  runOwnJobs: [object, object];
  probe: [{ seconds: number; isLight: boolean }, { reach: Reachability }];
  sleep: [{ seconds: number }, object];
  /** Records the routes and the firewall, so that later changes by other programs can stay. */
  noteCutOff: [{ sequence: number }, object];
  restoreNetwork: [{ sequence: number }, { failures: readonly string[] }];
  /** The result is 0 if no member answers. */
  askUptime: [object, { seconds: number }];
  /** Does nothing if another process has changed the trials since they were `seen`. */
  saveTrials: [{ seen: Trials; trials: Trials }, object];
  report: [{ outcome: RunOutcome }, { isReported: boolean }];
  /** Waits for a commit. With `untilIdle`, the end of that hook ends the wait too. */
  wait: [{ progress: WaitProgress; seconds: number; untilIdle?: boolean }, { hasChanged: boolean }];
  /** Notes that the node is drained, and starts the hook in place of an earlier run. */
  startIdle: [IdleCause, object];
  endIdle: [object, object];
  /** `isGuess`: no rollout has this node now. */
  noteDrained: [{ readonly isGuess?: boolean }, object];
  /** After a success, the node is no longer drained. */
  resume: [object, { hasResumed: boolean; failure?: string | undefined }];
  /** With `hasRebooted`, all declared units are affected. */
  checkUnits: [
    { units: RunOutcome['rolloutUnits']; hasRebooted: boolean; wave: WaveMemory },
    { obstacle: WaveCheck | undefined; wave: WaveMemory },
  ];
  /** The result has the same `wave`. */
  checkHealth: [
    { wave?: WaveMemory },
    { failure: string | undefined; unchecked?: readonly string[]; wave: WaveMemory | undefined },
  ];
  /** The result has the same `hasRebooted`. `isUnreserved` is undefined if Slurm does not respond. */
  checkReservation: [
    { id: number; hasRebooted: boolean },
    { hasRebooted: boolean; isUnreserved: boolean | undefined },
  ];
  /** Runs the hook `health` before the change of a rollout. The result has the same `id`. */
  recordHealth: [{ id: number }, { id: number; isHealthy: boolean }];
  askJobs: [object, { jobs: JobReport }];
  /** Runs the hook `undone`. `remains`: what the node still needs before it is rid of the change. */
  finishUndo: [{ remains?: 'reboot' | 'repair' }, { failure: string | undefined }];
  saveWave: [{ wave: WaveMemory | undefined }, object];
  noteRebootDue: [{ id: number }, object];
  noteRebooted: [{ from: string }, object];
  /** After a success, no reboot is due. */
  reboot: [{ id: number }, { failure: string | undefined }];
  /** `back`: an earlier process has taken the change back in this boot. `seconds`: how long the boot can take. */
  beginBoot: [object, { phase: 'none' | 'trying' | 'back'; seconds: number; order?: BundleHeader['reboot'] }];
  /** `working`: a unit runs that can rightly take long. `rescue`: an administrator has asked for that mode. */
  lookAtBoot: [
    object,
    { stage: 'starting' | 'working' | 'up' | 'emergency' | 'rescue'; failedUnits: readonly string[] },
  ];
  confirmBoot: [object, object];
  /** Holds the change of this boot back, restores the files, and ends its trial. */
  takeBackBoot: [{ failure: string }, { mustReboot: boolean }];
  rebootNow: [object, object];
  say: [{ message: string }, object];
}

export type ActionType = keyof Signatures;
export type FollowAction<Type extends ActionType = ActionType> = {
  [Each in Type]: { readonly type: Each } & Readonly<Signatures[Each][0]>;
}[Type];
export type ResultOf<Type extends ActionType> = Readonly<Signatures[Type][1]>;
export type FollowActions = readonly FollowAction[];

/** The start of the process, or the result of the last action. */
export type FollowEvent = { readonly facts: Surroundings } & (
  { readonly type: 'start' } | { [Type in ActionType]: { readonly type: Type } & ResultOf<Type> }[ActionType]
);

/** One call of `decide`. Its steps change its own copy of the state. */
export interface Turn {
  readonly state: { -readonly [Field in keyof FollowState]: FollowState[Field] };
  readonly facts: Surroundings;
}

/** Returns a part of the state that an earlier event must have set. */
export function known<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new TypeError('an event has come before its action');
  return value;
}

export const hasEmergency = ({ state }: Turn): boolean => state.header?.mode === 'emergency';
