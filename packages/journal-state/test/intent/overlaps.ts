/** A journal whose commands replace what they overlap. */
import { expect } from 'vitest';
import type { JournalCommand } from '../../src/index.ts';
import { journalOfWave } from '../../src/internal/rollouts.ts';
import { nativeSha256 as sha256 } from '../../src/node/index.ts';
import { restoreFrom } from '../../src/testing/fixture.ts';
import { set, Site, type AnyScope, type Commit, type Options } from './site.ts';

export const DAVE = '/etc/pact/users/dave';
const TIMES = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1,100%' };
export const TWO = { kernel: { 'vm.a': 'older', 'vm.b': 'older' } };

export class Overlaps extends Site {
  now(command: JournalCommand) {
    return this.run({ ...command, supersedes: true } as JournalCommand);
  }

  start(command: Commit, rolling: object | null = {}, plan: object = {}) {
    return this.now({
      ...command,
      rollout: { ...TIMES, ...(rolling && { rolling: { max_down: 1, max_failed: 1, ...rolling } }), ...plan },
    });
  }

  /** Lets n1 pass the rollout after a drain. */
  tryOut(id: number) {
    for (const step of ['enlist', 'wave', 'pass'] as const) this.step(id, step, ['n1']);
    return id;
  }

  /** Returns the item that a node gets now. Its history and a restored journal must agree. */
  item(key = 'vm.a', kind: 'kernel' | 'files' | 'mounts' | 'network' = 'kernel', Node = 'n1') {
    const item = journalOfWave(this.journal, Node).effectiveItem({ Node }, kind, key);
    const restored = restoreFrom(this.journal.snapshot(), { sha256 });
    expect(journalOfWave(restored, Node).effectiveItem({ Node }, kind, key)).toEqual(item);
    expect(this.at(this.newest, Node)[kind].get(key)?.value).toBe(item?.value);
    return item;
  }

  at(sequence: number, Node = 'n1') {
    return this.journal.rollouts.configWithWave(
      this.journal.effectiveConfigAt({ Node }, sequence),
      { Node },
      sequence,
    );
  }

  get sysctls() {
    return [this.item('vm.a')?.value, this.item('vm.b')?.value];
  }

  account(scope: AnyScope, fields: object, options: Options = {}) {
    const files = { [DAVE]: { action: 'Add', value: this.store(JSON.stringify(fields)) } } as const;
    return set(scope, { files }, { intent: { fields: Object.keys(fields) }, ...options });
  }

  dave(Node = 'n1'): unknown {
    return JSON.parse(
      new TextDecoder().decode(this.journal.fileContent(this.item(DAVE, 'files', Node)?.value ?? '')),
    );
  }

  status(id: number) {
    return this.journal.rollouts.status(id);
  }
}

export function withDave() {
  const site = new Overlaps();
  site.run(site.account('Global', { shell: 'bash' }));
  return site;
}
