/**
 * Three administrators run the real commands against one journal, with outdated clones, approvals, TTLs and rollouts. The model knows only
 * single fields, and changes one only if a person has asked for that. `PACT_TEST_SEEDS=1000 PACT_SEED=5000` runs other seeds.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { memoryJournal, type MemoryJournal } from '../../../../../tests/support/memory-journal.ts';

// This journal has no nodes, so a command would wait in vain for the first wave of its rollout.
vi.mock('../../../src/site/wait.ts', async (original) => ({
  ...(await original<object>()),
  waitForNodes: () => undefined,
}));

/** Starting Git would take most of the time, so its history is a list here. `git.test.ts` uses the real program. */
const git = vi.hoisted(() => ({ history: [] as readonly string[] }));
vi.mock('../../../src/site/checkout.ts', () => ({
  checkoutOf: () => ({
    version: { git_commit: git.history.at(-1) },
    contains: ({ git_commit = '' }) => git.history.includes(git_commit),
  }),
}));

const CHOICES = {
  groups: ['ops', 'ops,sudo', 'ops,wheel'],
  shell: ['/bin/sh', '/bin/zsh', '/bin/bash'],
  swappiness: ['1', '2', '3'],
  /** Only the site has this line. The empty string deletes it. */
  sysrq: ['', '1'],
  ai_exec_allowed: ['false', 'true'],
  emergency_allowed: ['true', 'false'],
} as const;
type Field = keyof typeof CHOICES;
type Values = Partial<Record<Field, string>>;
const FIELDS = Object.keys(CHOICES) as Field[];
const fieldsOf = (values: Values): readonly Field[] => FIELDS.filter((field) => field in values);
const ACCOUNT: readonly Field[] = ['groups', 'shell'];
const PEOPLE = ['ann', 'bob', 'cem'] as const;
const STEPS = 16;

interface Clone {
  readonly values: Values;
  readonly history: readonly string[];
}

interface Write {
  readonly values: Values;
  /** The Git commit of a site. */
  readonly commit?: string | undefined;
  readonly isManual: boolean;
  /** The values that the journal had already, and the site has too. */
  readonly adopted?: Values;
  readonly isRollout: boolean;
  readonly ttl?: number;
  /** The TTL of a rollout counts from its start. */
  readonly started?: number;
}

class Model {
  now = 0;
  readonly writes: (Write & { readonly end: number })[] = [];
  readonly requests = new Map<number, Write & { readonly seen: Values }>();
  readonly rollouts = new Map<number, Write>();

  commit(write: Write): void {
    this.writes.push({ ...write, end: (write.started ?? this.now) + (write.ttl ?? Infinity) });
  }

  start(id: number, write: Write): void {
    this.rollouts.set(id, { ...write, started: this.now });
  }

  pass(minutes: number): void {
    this.now += minutes;
    for (const [id, { started = 0, ttl = Infinity }] of this.rollouts)
      if (started + ttl <= this.now) this.rollouts.delete(id);
  }

  get values(): Values {
    return this.writes.reduce((all, { end, values }) => (end > this.now ? { ...all, ...values } : all), {});
  }

  /** Returns the writes of sites that have taken over the field's value. */
  adopters(field: Field): readonly Write[] {
    const [all, last] = [[...this.writes, ...this.rollouts.values()], this.last(field)];
    return last
      ? all.slice(all.indexOf(last)).filter(({ adopted }) => adopted?.[field] === last.values[field])
      : [];
  }

  /** Returns the write that decides a field once all TTLs and rollouts have ended. */
  last(field: Field): Write | undefined {
    return [...this.writes, ...this.rollouts.values()].findLast(
      ({ ttl, values }) => ttl === undefined && field in values,
    );
  }
}

const folder = mkdtempSync(join(tmpdir(), 'pact-model-'));
afterAll(() => rmSync(folder, { recursive: true }));

const siteOf = (values: Values, hasApprovals: boolean): string =>
  JSON.stringify({
    ...{ name: 'lab', complete: true, on_conflict: 'refuse' },
    vclusters: {
      a: {
        nodes: 'n1',
        users: { ada: { groups: values.groups, shell: values.shell } },
        kernel: { 'vm.swappiness': values.swappiness, 'kernel.sysrq': values.sysrq || undefined },
        policy: {
          two_person_approval: hasApprovals,
          ai_exec_allowed: values.ai_exec_allowed,
          emergency_allowed: values.emergency_allowed,
        },
      },
    },
  });

function observed({ state }: MemoryJournal): Values {
  const { files, kernel } = state.effectiveConfig({ VCluster: 'a' });
  const content = state.fileContent(files.get('/etc/pact/users/ada')?.value ?? '');
  const { groups, shell } = JSON.parse(new TextDecoder().decode(content)) as {
    groups: string[];
    shell: string;
  };
  const { ai_exec_allowed, emergency_allowed } = state.policy('a');
  return {
    groups: groups.join(),
    shell,
    swappiness: kernel.get('vm.swappiness')?.value ?? '',
    sysrq: kernel.get('kernel.sysrq')?.value ?? '',
    ai_exec_allowed: String(ai_exec_allowed),
    emergency_allowed: String(emergency_allowed),
  };
}

class Scenario {
  readonly model = new Model();
  readonly trace: string[] = [];
  readonly #journal: MemoryJournal;
  readonly #hasApprovals: boolean;
  readonly #clones = new Map<string, Clone>();
  #origin: Clone = {
    values: Object.fromEntries(FIELDS.map((field) => [field, CHOICES[field][0]])),
    history: ['00000000'],
  };
  #random: number;

  constructor(journal: MemoryJournal, seed: number) {
    this.#journal = journal;
    this.#hasApprovals = seed % 2 === 0;
    this.#random = Math.imul(seed, 0x9e3779b1);
    for (const who of PEOPLE) this.#clones.set(who, this.#origin);
  }

  pick<Item>(items: readonly Item[]): Item {
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0;
    return items[Math.floor((this.#random / 2 ** 32) * items.length)] as Item;
  }

  async step(): Promise<void> {
    const { requests, rollouts } = this.model;
    const [who, field] = [this.pick(PEOPLE), this.pick([...FIELDS, 'groups', 'shell'] as const)];
    const [value, way] = [
      this.pick<string>(CHOICES[field]),
      this.pick(['--now', '--now', '--rollout 100% --queue']),
    ];
    await this.pick([
      () => this.#set(who, field, value, way),
      () => this.#set(who, field, value, `${way} --ttl ${this.pick(['15', '25'])}m`),
      () => this.apply(who, way),
      () => this.#edit(who, { [field]: value }).apply(who, way),
      () => this.#edit(who, this.model.values).apply(who, way),
      () => this.#pass(),
      ...[...requests.keys(), ...requests.keys()].map((id) => () => this.#decide(id)),
      ...[...rollouts.keys()].slice(0, 1).map((id) => () => this.#end(id)),
    ])();
  }

  /** Commits to a clone. Only a clone that has pulled can push. */
  #edit(who: string, values: Values): this {
    const pulls = this.pick([true, true, false]);
    const base = (pulls ? undefined : this.#clones.get(who)) ?? this.#origin;
    const clone = {
      values: { ...base.values, ...values },
      history: [...base.history, String(this.trace.length).padStart(8, '0')],
    };
    this.#clones.set(who, clone);
    if (pulls) this.#origin = clone;
    return this;
  }

  async apply(who: string, way: string): Promise<void> {
    const { model } = this;
    const { history, values } = this.#clones.get(who) ?? this.#origin;
    const knows = (write: Write | undefined): boolean =>
      write === undefined || history.includes(write.commit ?? '');
    const differing = FIELDS.filter((field) => model.last(field)?.values[field] !== values[field]);
    const isStale = differing.some((field) => ![model.last(field), ...model.adopters(field)].some(knows));
    const mustPass =
      model.rollouts.size === 0 && model.writes.every((write) => !write.isManual && knows(write));
    const adopted = FIELDS.filter((field) => !differing.includes(field));
    git.history = history;
    this.trace.push(JSON.stringify({ history, values }));
    writeFileSync(join(folder, 'site.json'), siteOf(values, this.#hasApprovals));
    const output = await this.#run(`apply ${folder} ${way} --author ${who}`, mustPass);
    if (output === undefined) return;
    expect(isStale, this.trace.join('\n')).toBe(false);
    const only = (fields: readonly Field[]): Values =>
      Object.fromEntries(fields.map((field) => [field, values[field]]));
    // A site asks for the whole account, even if a rollout with a part of it is undone later.
    const account = differing.some((field) => ACCOUNT.includes(field)) ? ACCOUNT : [];
    const isRollout = way !== '--now';
    this.#record(output, {
      values: only([...differing, ...account]),
      commit: history.at(-1),
      isManual: false,
      isRollout,
      adopted: only(adopted),
    });
  }

  async #set(who: string, field: Field, value: string, way: string): Promise<void> {
    if (field === 'sysrq') return;
    const { now, rollouts, writes } = this.model;
    const isPolicy = field.endsWith('_allowed');
    const item = field === 'swappiness' ? 'kernel vm.swappiness' : `users ada --${field}`;
    const line = isPolicy
      ? `policy set a --set ${field}=${value}`
      : `set ${item} ${value} --vcluster a ${way}`;
    const output = await this.#run(
      `${line} --author ${who}`,
      rollouts.size === 0 && writes.every(({ end }) => end <= now || end === Infinity),
    );
    const ttl = isPolicy ? undefined : /(\d+)m/u.exec(way)?.[1];
    this.#record(output ?? '', {
      values: { [field]: value },
      isManual: true,
      isRollout: !isPolicy && way.includes('rollout'),
      ...(ttl && { ttl: Number(ttl) }),
    });
  }

  #record(output: string, write: Write): void {
    const [, what, id] = /(policy approve |started rollout-|committed |set \(a@)(\d+)/u.exec(output) ?? [];
    if (what === 'policy approve ')
      this.model.requests.set(Number(id), { ...write, seen: this.model.values });
    else if (what === 'started rollout-') this.model.start(Number(id), write);
    else if (what !== undefined) this.model.commit(write);
  }

  async #decide(id: number): Promise<void> {
    const { model } = this;
    const [request, verb] = [model.requests.get(id), this.pick(['approve', 'approve', 'approve', 'deny'])];
    model.requests.delete(id);
    const output = await this.#run(
      `policy ${verb} ${String(id)} --author dee`,
      request?.ttl === undefined && id === this.#journal.state.entryCount - 1,
    );
    if (request === undefined || output === undefined || verb === 'deny') return;
    // Manual requests for a plain value can follow each other.
    for (const field of fieldsOf(request.values).filter((each) => each !== 'swappiness' || !request.isManual))
      expect([request.seen[field], request.values[field]], this.trace.join('\n')).toContain(
        model.values[field],
      );
    if (request.isRollout) model.start(this.#journal.state.entryCount - 1, request);
    else model.commit(request);
  }

  async #end(id: number): Promise<void> {
    const [write, step] = [this.model.rollouts.get(id), this.pick(['complete', 'complete', 'undo'] as const)];
    this.trace.push(`${step} ${String(id)}`);
    await this.#journal.step(id, step);
    this.model.rollouts.delete(id);
    if (write && step === 'complete') this.model.commit(write);
  }

  async #pass(): Promise<void> {
    this.trace.push('8 minutes pass');
    this.model.pass(8);
    await this.#journal.pass(8);
  }

  /** Returns undefined after a refusal, which must name its cause. */
  async #run(line: string, mustPass: boolean): Promise<string | undefined> {
    const { code, stdout, stderr } = await this.#journal.run(line);
    this.trace.push(`$ ${line}\n${stdout}${stderr}`);
    if (code === 0) return stdout;
    expect({ code, mustPass }, this.trace.join('\n')).toEqual({ code: 4, mustPass: false });
    expect(stderr).toMatch(/entry \d+ by \w+|overlaps rollout-\d+|was expired/u);
    return undefined;
  }
}

const SEEDS = Array.from(
  { length: Number(process.env['PACT_TEST_SEEDS'] ?? 8) },
  (_, at) => at + Number(process.env['PACT_SEED'] ?? 1),
);

test.each(SEEDS)('only the fields that a person has asked for change, with seed %i', async (seed) => {
  const journal = await memoryJournal();
  onTestFinished(journal.stop);
  const scenario = new Scenario(journal, seed);
  await scenario.apply('ann', '--now');
  for (let step = 0; step < STEPS; step += 1) {
    await scenario.step();
    expect(observed(journal), scenario.trace.join('\n')).toEqual(scenario.model.values);
  }
  await journal.pass(60);
  scenario.model.pass(60);
  expect(journal.state.rollouts.active.map(({ id }) => id)).toEqual([...scenario.model.rollouts.keys()]);
  expect(observed(journal), scenario.trace.join('\n')).toEqual(scenario.model.values);
});
