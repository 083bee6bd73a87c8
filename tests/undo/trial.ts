/** The steps of one change, and the verdict after each one. A step throws if the journal has said something untrue. */
import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pick } from '../chaos/random.ts';
import { notInEffect } from './applied.ts';
import { merged, type Declaration, type Edit } from './declaration.ts';
import { STANDING, type Change, type Layer } from './generate.ts';
import { killAfter, type KillResult } from './killer.ts';
import type { Member, Progress } from './member.ts';
import type { TestNode } from './node.ts';
import { differences, recordOf, type NodeRecord } from './record.ts';

const POLL_MS = 100;
const PATIENCE_MS = 90_000;
/** `--wait` also gives a problem this long to go away. */
const SETTLE_MS = 10_000;

export const editsOf = (layers: readonly Layer[]): Edit[] => layers.flatMap((layer) => [...layer.values()]);
export const areGood = (layers: readonly Layer[]): boolean =>
  editsOf(layers).every(({ quality = 'good' }) => quality === 'good');

export async function until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  for (const deadline = performance.now() + PATIENCE_MS; !(await isTrue()); await sleep(POLL_MS))
    if (performance.now() > deadline) throw new Error(`waited ${PATIENCE_MS / 1000} s in vain for ${what}`);
}

export function assertNone(title: string, lines: readonly string[]): void {
  if (lines.length > 0) throw new Error([title, ...lines].join('\n  '));
}

export class Trial {
  readonly log: string[] = [];
  readonly kills: KillResult[] = [];
  readonly change: Change;
  readonly member: Member;
  readonly node: TestNode;
  readonly #mayKill: boolean;
  #disarm: (() => KillResult) | undefined;
  #confirmed: NodeRecord | undefined;
  #busy: { readonly path: string; readonly file: number } | undefined;

  constructor(change: Change, member: Member, node: TestNode, mayKill: boolean) {
    this.change = change;
    this.member = member;
    this.node = node;
    this.#mayKill = mayKill;
  }

  async command(args: readonly string[], input?: string): Promise<string> {
    this.note(`$ pact-journal ${args.join(' ')}${input === undefined ? '' : ` <<< ${input}`}`);
    const output = await this.member.command(args, input);
    this.note(output);
    return output;
  }

  /** Returns the number of the entry. */
  async commit(declaration: Declaration, flags: readonly string[]): Promise<number> {
    const output = await this.command(
      ['commit', '-f', '-', '--format=json', ...flags],
      JSON.stringify(declaration),
    );
    return Number(/(?:committed |rollout-)(\d+)/u.exec(output)?.[1]);
  }

  note(line: string): void {
    this.log.push(`${new Date().toISOString().slice(11, 23)} ${line}`);
  }

  /** Sometimes kills pact-node before the next verdict. */
  arm(): void {
    const { random } = this.change;
    const [isArmed, countsState, events] = [
      random() < 0.5,
      random() < 0.3,
      Math.ceil(random() * pick(random, [3, 8, 24])),
    ];
    if (isArmed && this.#mayKill)
      this.#disarm ??= killAfter(this.node, events, countsState, (path) =>
        this.note(`killed pact-node at event ${events}, ${path}`),
      );
  }

  /** Waits until the node has reported the newest entry. */
  async settled(expectsApplied: boolean): Promise<Progress> {
    let last: Progress = { state: 'still applying', problem: '' };
    let sinceMs = 0;
    await until('the report of the node', async () => {
      const now = await this.member.progress();
      if (now.state !== last.state || now.problem !== last.problem) {
        [last, sinceMs] = [now, performance.now()];
        this.note(`journal: ${now.state} ${now.problem}`);
      }
      return (
        now.state === 'applied' ||
        (now.state === 'problem' && (!expectsApplied || performance.now() - sinceMs > SETTLE_MS))
      );
    });
    this.#endWatch();
    return last;
  }

  /** Judges what the journal says when the node has these layers on top of `base`. */
  async checkApplied(layers: readonly Layer[], base = STANDING): Promise<void> {
    const { state, problem } = await this.settled(areGood(layers) && this.#busy === undefined);
    if (state === 'problem') {
      if (areGood(layers) && !this.#namesBusyMount(problem))
        throw new Error(`a good change is not applied: ${problem}`);
      return;
    }
    const record = await recordOf(this.node);
    const newest = [...new Map(layers.flatMap((layer) => [...layer]))];
    const effects = Object.fromEntries(newest.flatMap(([, edit]) => Object.entries(edit.effects ?? {})));
    assertNone('the journal says "applied", but:', [
      ...newest
        .filter(([, { quality }]) => quality === 'bad')
        .map(([topic]) => `the edit of "${topic}" cannot work`),
      ...notInEffect(merged([base, ...editsOf(layers)]), effects, record),
    ]);
    const path = editsOf(layers).find(({ busy }) => busy !== undefined)?.busy;
    if (path !== undefined) this.#busy ??= { path, file: openSync(this.node.outside(path), 'r') };
  }

  /** Waits for the node's answer to the undo of a rollout. If `isLast`, the node must be back as soon as the journal says so. */
  async awaitConfirmation(isLast: boolean): Promise<void> {
    let status = '';
    await until('the confirmation of the undo', async () => {
      status = await this.member.command(['rollout', 'status']);
      return !/: (?:still applying|not connected)$/mu.test(status);
    }).finally(() => this.note(status));
    if (isLast && status.includes('reverted on 1 of 1')) this.#confirmed = await recordOf(this.node);
  }

  /** Judges the node after the end of the change. Only a mount in use may stay, and the journal must name it. */
  async checkUndone(first: NodeRecord): Promise<'equal' | 'named'> {
    assertNone('the rollout says "reverted on 1 of 1", but:', differences(first, this.#confirmed ?? first));
    const { state, problem } = await this.settled(this.#busy === undefined);
    const lines = differences(first, await recordOf(this.node));
    const title = `after the end, the journal says "${problem || state}", and the node differs from its first record:`;
    if (this.#busy !== undefined && this.#namesBusyMount(problem)) {
      // The mount point, and the name of its unit.
      const excused = new RegExp(`^[^:]*${this.#busy.path.slice(1).replaceAll('/', '[/-]')}`, 'u');
      assertNone(
        title,
        lines.filter((line) => !excused.test(line)),
      );
      return 'named';
    }
    assertNone(title, lines);
    if (state === 'problem')
      throw new Error(`the node equals its first record, but the journal says: ${problem}`);
    return 'equal';
  }

  close(): void {
    this.#endWatch();
    if (this.#busy !== undefined) closeSync(this.#busy.file);
  }

  #namesBusyMount(problem: string): boolean {
    return this.#busy !== undefined && problem.includes(this.#busy.path);
  }

  #endWatch(): void {
    if (this.#disarm !== undefined) this.kills.push(this.#disarm());
    this.#disarm = undefined;
  }
}
