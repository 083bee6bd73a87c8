/** A naive journal for one node. It has a few files, and the word in a file says what it does to the node. */
import {
  FILE,
  reasonIn,
  type BundleHeader,
  type WaitProgress,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../src/bundle/bundle.ts';

export const EFFECTS = [
  'good',
  'good',
  'good',
  'cuts',
  'cutsLate',
  'fails',
  'needsReboot',
  'sickens',
  'breaksBoot',
  'hangsBoot',
  'isFinal',
] as const;
export const PATHS = ['/etc/fstab', '/etc/motd', '/etc/nftables.conf'] as const;

/** By their paths. A content is an effect and its entry, such as `cuts 17`. */
export type Files = Readonly<Record<string, string>>;

export const hasEffect = (files: Files, effect: string): boolean =>
  Object.values(files).some((content) => content.startsWith(`${effect} `));

export const filesOf = ({ items }: Bundle): Files =>
  Object.fromEntries(FILE.all(items).map(({ path, sha256 }) => [path, sha256]));

const SILENT_SECONDS = 900;
const WAVE_SECONDS = 3_000;

export class JournalModel {
  sequence = 1;
  files: Files = Object.fromEntries(PATHS.map((path) => [path, 'good 1']));
  hasEmergency = false;
  /** Undefined during an outage. */
  upSince: number | undefined = -1_000;
  rollout:
    | { readonly id: number; readonly change: Files; readonly since: number; readonly boot?: string }
    | undefined;
  /** The undo of a rollout with reboots. */
  returning: BundleHeader['reboot'];
  #seen = { at: 0, boot: '' };
  #built: Bundle | undefined;

  get bundle(): Bundle {
    return this.#built?.header.sequence === this.sequence ? this.#built : (this.#built = this.#build());
  }

  #build(): Bundle {
    const { sequence, rollout } = this;
    const header = {
      node: 'n1',
      sequence,
      stamp: String(sequence),
      tag: String(sequence),
      mode: this.hasEmergency ? 'emergency' : 'observe',
      managesPackages: false,
      recordedGroups: undefined,
      isPartial: false,
      rollout: rollout && { id: rollout.id, healthySeconds: 30 },
      reboot:
        rollout?.boot === undefined
          ? this.returning
          : { id: rollout.id, phase: 'forward', boot: rollout.boot },
    };
    const items = Object.entries({ ...this.files, ...rollout?.change }).map(([path, sha256]) =>
      FILE.make(
        { id: path, name: `files ${path}`, jobs: [] },
        { path, sha256, mode: 0o644, owner: '0:0', isSecret: false },
      ),
    );
    return { header, items, contents: new Map() };
  }

  /** Refuses a change that overlaps the rollout. */
  commit(path: string, effect: string): void {
    // Without reboots, only the files that the early boot reads are tried at a boot.
    if (effect.endsWith('Boot') && path !== '/etc/fstab') return;
    if (this.rollout?.change[path] === undefined)
      this.files = { ...this.files, [path]: `${effect} ${String((this.sequence += 1))}` };
  }

  startRollout(path: string, effect: string, reboots: boolean, now: number): void {
    if (this.rollout !== undefined || this.returning !== undefined || this.#seen.boot === '') return;
    if (effect.endsWith('Boot') && path !== '/etc/fstab' && !reboots) return;
    const id = (this.sequence += 1);
    const change = { [path]: `${effect} ${String(id)}` };
    this.rollout = { id, change, since: now, ...(reboots && { boot: this.#seen.boot }) };
  }

  undo(): void {
    if (this.rollout === undefined) return;
    const [{ boot }, id] = [this.rollout, (this.sequence += 1)];
    this.returning = boot === undefined ? undefined : { id, phase: 'wait', boot };
    this.rollout = undefined;
  }

  setEmergency(hasEmergency: boolean): void {
    if (hasEmergency !== this.hasEmergency) this.sequence += 1;
    this.hasEmergency = hasEmergency;
  }

  checkTime(now: number): void {
    const { since = Infinity } = this.rollout ?? {};
    if (now - since > WAVE_SECONDS || now - Math.max(since, this.#seen.at) > SILENT_SECONDS) this.undo();
  }

  hear({ check }: WaitProgress, boot: string, now: number): void {
    const { rollout, returning } = this;
    this.#seen = { at: now, boot };
    if (check === undefined || this.hasEmergency) return;
    if (check.rollout === rollout?.id && check.state === 'failed') return this.undo();
    if (check.rollout === rollout?.id && check.state === 'passed') {
      this.files = { ...this.files, ...rollout.change };
      this.rollout = undefined;
    } else if (check.rollout !== returning?.id) return;
    else if (check.state === 'passed') this.returning = undefined;
    else if (returning.phase === 'wait' && ['drained', 'awaitsReboot'].includes(reasonIn(check.output).code))
      this.returning = { ...returning, phase: 'back', boot };
    else return;
    this.sequence += 1;
  }
}
