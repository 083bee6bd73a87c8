/** Two nodes without a disk, and a folder of this machine that both mount. The judge reads the folder from outside. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pick } from '../chaos/random.ts';
import { eventually } from '../cluster/processes.ts';
import { notInEffect } from './applied.ts';
import { merged } from './declaration.ts';
import { UNHEALTHY } from './image.ts';
import { killAfter } from './killer.ts';
import { ADMIN, Member } from './member.ts';
import { TestNode } from './node.ts';
import { differences, type NodeRecord } from './record.ts';
import { SHARED, USERS_FILES, type SharedChange } from './shared-changes.ts';
import { assertNone, editsOf, until } from './trial.ts';

/** After the indexes of the nodes that have their own member. */
export const SHARED_INDEX = 101;
const WAVE = '/srv/wave';
const COMMIT = ['commit', '-f', '-', '--format=json'];

export class SharedRoom {
  readonly log: string[] = [];
  readonly nodes: readonly [TestNode, TestNode];
  readonly #member = new Member(SHARED_INDEX);
  readonly #folder: string;
  readonly #off = new Set<TestNode>();
  readonly #mayKill: boolean;
  #first: NodeRecord | undefined;

  constructor(directory: string, mayKill: boolean) {
    this.#folder = join(directory, 'shared');
    this.#mayKill = mayKill;
    const options = [`--bind=${this.#folder}:${SHARED}`];
    this.nodes = [
      new TestNode(SHARED_INDEX, directory, options),
      new TestNode(SHARED_INDEX + 1, directory, options),
    ];
  }

  /** Throws if the journal has said something untrue, or if the folder has lost something. */
  async play(change: SharedChange): Promise<void> {
    const first = this.#first ?? (await this.#startAfresh());
    this.#first = undefined;
    this.log.length = 0;
    const { layers, random, ending } = change;
    const [one, other] = random() < 0.5 ? this.nodes : [this.nodes[1], this.nodes[0]];
    const entries: number[] = [];
    for (const [at, layer] of layers.entries()) {
      const isWave = ending === 'rollout' && at === layers.length - 1;
      const flags = isWave ? ['--rollout=2', '--healthy-for=1h', '--silent-after=10m'] : [];
      const text = JSON.stringify(
        merged([...layer.values(), isWave ? { files: { [WAVE]: { content: '' } } } : {}]),
      );
      entries.push(await this.#change(change, [...COMMIT, '--vcluster=home', ...flags], text, isWave));
      this.#checkApplied(layers.slice(0, at + 1), first);
      if (random() < 0.5) await this.#powerOn(await this.#powerOff(pick(random, this.nodes)));
    }
    if (ending === 'rollout') {
      await other.run(`touch ${UNHEALTHY}`);
      await until('the failure of the rollout', () => this.#member.isUndone(entries.at(-1) ?? 0));
      await other.run(`rm ${UNHEALTHY}`);
      await this.#settled();
      this.#checkApplied(layers.slice(0, -1), first);
    }
    if (ending === 'one-after-the-other') {
      await this.#change(change, ['node', 'assign', one.name, 'away']);
      this.#checkApplied(layers, first);
    }
    if (ending === 'one-is-off' || ending === 'both-are-off') await this.#powerOff(one);
    if (ending === 'both-are-off') await this.#powerOff(other);
    if (ending !== 'rollout' || layers.length > 1)
      await this.#change(change, ['rollback', '--vcluster=home', `--to=${(entries[0] ?? 0) - 1}`]);
    if (ending === 'both-are-off') await this.#powerOn(other);
    assertNone(
      'after the end, the folder differs from its first record:',
      differences(first, this.#record()),
    );
    if (this.#off.has(one)) await this.#powerOn(one);
    if (ending === 'one-after-the-other') await this.#change(change, ['node', 'assign', one.name, 'home']);
    assertNone(
      'with both nodes back, the folder differs from its first record:',
      differences(first, this.#record()),
    );
    this.#first = first;
  }

  async #startAfresh(): Promise<NodeRecord> {
    for (const node of this.nodes) await this.#powerOff(node);
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder);
    execFileSync('sh', ['-ec', USERS_FILES], { cwd: this.#folder });
    await this.#member.start();
    for (const vcluster of ['home', 'away']) {
      const text = JSON.stringify({ files: { '/srv/standing': { content: vcluster } } });
      await eventually(
        () => this.#member.command([...COMMIT, `--vcluster=${vcluster}`, '--create'], text),
        30_000,
      );
    }
    for (const { name, mac } of this.nodes) {
      await this.#member.command(['node', 'assign', name, 'home', '--create']);
      await this.#member.command(['node', 'register', name, `--mac=${mac}`]);
    }
    for (const node of this.nodes) await this.#powerOn(node);
    return this.#record();
  }

  /** Returns the number of the entry, when the nodes have it. Sometimes kills one of them while it works. */
  async #change(
    { random }: SharedChange,
    args: readonly string[],
    input = '',
    isWave = false,
  ): Promise<number> {
    const [victim, events] = [pick(random, this.nodes), Math.ceil(random() * 24)];
    const note = (path: string): void => this.#note(`killed pact-node on ${victim.name} at ${path}`);
    const disarm =
      random() < 0.5 && this.#mayKill && !this.#off.has(victim)
        ? killAfter(victim, events, true, note)
        : undefined;
    try {
      this.#note(`$ pact-journal ${args.join(' ')} ${input}`);
      const entry = Number(
        /(?:committed |rollout-)(\d+)/u.exec(await this.#member.command(args, input))?.[1],
      );
      for (const { name } of isWave ? this.nodes : [])
        await until('the wave', () => this.#member.hasFile(name, WAVE));
      await this.#settled();
      return entry;
    } finally {
      disarm?.();
    }
  }

  async #settled(): Promise<void> {
    let last = '';
    await until('the reports of the nodes', async () => {
      const running = this.nodes.filter((node) => !this.#off.has(node));
      const all = await Promise.all(running.map(({ name }) => this.#member.progress(name)));
      const text = all.map(({ state, problem }) => `${state} ${problem}`.trim()).join(', ');
      if (text !== last) this.#note(`journal: ${(last = text)}`);
      return all.every(({ state }) => state === 'applied');
    });
  }

  async #powerOff(node: TestNode): Promise<TestNode> {
    this.#note(`${node.name} loses its power`);
    this.#off.add(node);
    await node.powerOff();
    return node;
  }

  async #powerOn(node: TestNode): Promise<void> {
    this.#note(`${node.name} boots from the clean image`);
    await node.boot();
    await node.follow(this.#member.address, readFileSync(ADMIN.PACT_CA, 'utf8'));
    this.#off.delete(node);
    await this.#settled();
  }

  /** Whatever the declarations have replaced must still be somewhere in the folder. */
  #checkApplied(layers: SharedChange['layers'], first: NodeRecord): void {
    const [record, edits] = [this.#record(), [...new Map(layers.flatMap((layer) => [...layer])).values()]];
    const effects = Object.fromEntries(edits.flatMap((edit) => Object.entries(edit.effects ?? {})));
    const present = new Set(record.values());
    assertNone('the journal says "applied", but:', [
      ...notInEffect(merged(editsOf(layers)), effects, record),
      ...[...first].flatMap(([name, sum]) =>
        name.startsWith('content ') && !name.endsWith('/settings') && !present.has(sum)
          ? `the former ${name} has left the folder`
          : [],
      ),
    ]);
  }

  #record(): NodeRecord {
    const find = (...args: string[]): string =>
      execFileSync('find', ['.', ...args], { cwd: this.#folder, encoding: 'utf8' });
    return new Map([
      ...Array.from(
        find('-printf', '%P\t%y %m %U:%G %l\n').matchAll(/^(.*)\t(.*?) ?$/gmu),
        ([, path, facts = '']) => [`file ${SHARED}/${path}`, facts] as const,
      ),
      ...Array.from(
        find('-type', 'f', '-exec', 'md5sum', '{}', '+').matchAll(/^(\w+) {2}\.(.*)$/gmu),
        ([, sum = '', path]) => [`content ${SHARED}${path}`, sum] as const,
      ),
    ]);
  }

  #note(line: string): void {
    this.log.push(`${new Date().toISOString().slice(11, 23)} ${line}`);
  }
}
