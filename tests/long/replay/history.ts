/** Writes a seeded history with every command that changes a declaration. The tenant has `lab`. Whatever only `far` has is "hidden". */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deltaOf, type ConfigEntry, type DeltaItem } from '@pact-journal/journal-state';
import { anEntry } from '@pact-journal/journal-state/testing';
import { expect } from 'vitest';
import { effective } from '../../system/replay/python-client.ts';
import type { Person, SecuredJournal } from './secured-journal.ts';

export const NODES = ['n1', 'n2', 'n3', 'mover', 'spare', 'hidden1'];

const SCOPES = ['--global', '--vcluster lab', '--node n1', '--node n[1-3]', '--node mover'];
const PLACES = [...SCOPES, '--group rack', '--group wide'];
const WAVES = '--rollout 1,100% --max-failed 1';
/** The exit status if the journal refuses a command, for example because nothing is left to revert. */
const REFUSED = 4;

export class History {
  readonly #journal: SecuredJournal;
  #random: number;
  #count = 0;
  /** The last entry of the first assignments and groups, which no rollback reverts. */
  #prepared = 0;

  constructor(journal: SecuredJournal, seed: number) {
    this.#journal = journal;
    this.#random = seed * 7919;
  }

  /** Runs each action once per round, in a random order, and calls `read` after each one. */
  async write(rounds: number, read: () => Promise<void>): Promise<void> {
    await this.#done('node assign n[1-3],spare lab --create');
    await this.#done('node assign hidden1,mover far --create');
    await this.#done('policy set lab --set auto_converge_categories=["kernel"]');
    await this.#done('group set rack n[1-2],mover --order 2 --create');
    await this.#done('group set wide n1,hidden1 --order 1 --create');
    await this.#done('group set hiddengroup hidden1 --create');
    this.#prepared = await this.#commitItem('--global', 'mtu=9000 gateway=10.0.0.1 ip=dhcp');
    for (let round = 0; round < rounds; round += 1) {
      const left = this.#actions();
      while (left.length > 0) {
        await left.splice(this.#draw(left.length), 1)[0]?.();
        await read();
      }
    }
    await this.#startRollout(`set kernel vm.open ${this.#next()} --vcluster lab`);
    await read();
  }

  #actions(): (() => Promise<unknown>)[] {
    const set = (where = this.#pick(PLACES)) => `set kernel vm.k${this.#draw(3)} ${this.#next()} ${where}`;
    const setNow = (where?: string) => this.#done(`${set(where)} --now`);
    return [
      ...PLACES.map((place) => () => setNow(place)),
      ...['--vcluster far', '--node hidden1', '--group hiddengroup'].map(
        (place) => () => this.#done(`set kernel vm.k${this.#draw(3)} hidden${this.#next()} ${place} --now`),
      ),
      () => setNow('--node n2,hidden1'),
      () => this.#unset(),
      () => this.#file(),
      () => this.#mount(),
      () => this.#interfaces(),
      () => this.#commitFile('--replace', `[kernel]\nvm.k0 = ${this.#next()}`),
      () => this.#commitFile('', '[remove]\nkernel = ["vm.k1"]'),
      () => this.#done(`${this.#apply()} --now`),
      () => this.#rollout(this.#apply(), this.#pick(['complete', 'undo'])),
      ...SCOPES.map((scope) => () => this.#rollback(scope, '--now')),
      () => this.#rollback('--vcluster lab', '--only kernel/vm.k0 -m only --now'),
      () => this.#rollbackInWaves('--vcluster lab'),
      () => this.#rollbackInWaves('--node n[1-3]'),
      () => setNow('--node n3').then(() => this.#done('node reset n3 -m reset --now')),
      () =>
        setNow('--node n3').then(() =>
          this.#done('promote n3 --commit --conflicts overwrite -m promote --now'),
        ),
      async () => this.#done(`rollback --change ${await setNow()} --now`),
      () => this.#tried(`rollback --change ${this.#earlier()} --now`),
      () => this.#done(`${set(this.#pick(SCOPES))} --ttl 1h --now`),
      () => this.#done(`${set(this.#pick(SCOPES))} --ttl 15m --now`).then(() => this.#journal.pass(40)),
      () => this.#requests(),
      () => this.#rollout(set('--vcluster lab'), 'complete'),
      () => this.#rollout(set('--global'), 'undo'),
      () => this.#replacedRollout(),
      () => this.#lateNode(),
      () => this.#startRollout(set('--vcluster lab')),
      () => this.#move(),
      () => this.#move(),
      () => this.#removal(),
      () => this.#regroup('rack', ['n[1-2],mover', 'n[2-3]', 'n1,n3,mover']),
      () => this.#regroup('wide', ['n1,hidden1', 'n2,mover,hidden1']),
      () => this.#append('AutoConverge'),
      () => this.#append('BootConfig'),
      () => this.#append('DriftDetected'),
    ];
  }

  async #unset(): Promise<void> {
    const place = this.#pick(PLACES);
    await this.#done(`set kernel vm.k2 ${this.#next()} ${place} --now`);
    await this.#done(`unset kernel vm.k2 ${place} --now`);
  }

  /** The second command names only one field. */
  async #file(): Promise<void> {
    const set = `set files /etc/motd ${this.#pick(PLACES)} --now`;
    await this.#done(`${set} --content ${this.#next()} --mode 0640 --owner root:adm --reload sshd.service`);
    await this.#done(`${set} ${this.#pick(['--mode 0600', '--owner daemon:daemon'])}`);
  }

  async #mount(): Promise<void> {
    const where = `${this.#pick(PLACES)} --now`;
    await this.#done(`set mounts /data nas:/${this.#next()} --type nfs4 --options hard ${where}`);
    await this.#done(`set mounts /data --options soft ${where}`);
  }

  async #interfaces(): Promise<void> {
    const own = `inherit=yes ip=10.0.1.${this.#draw(250) + 1}/24 gateway= ip=10.0.2.1/24`;
    await this.#commitItem('--vcluster lab', `inherit=yes mtu=${1500 + this.#next()}`);
    await this.#commitItem(this.#pick(['--node n1', '--node mover']), own);
  }

  #commitItem(scope: string, value: string): Promise<number> {
    const delta = JSON.stringify({ network: [{ action: 'Add', key: 'eth0', value }] });
    return this.#done(`commit -f ${this.#saved('delta.json', delta)} ${scope} --force --now`);
  }

  async #commitFile(flag: string, text: string): Promise<void> {
    const scope = this.#pick(['--vcluster lab', '--node n1']);
    await this.#done(`set kernel vm.k1 ${this.#next()} ${scope} --now`);
    await this.#done(`commit -f ${this.#saved('values.toml', text)} ${scope} ${flag} -m file${flag} --now`);
  }

  #apply(): string {
    const site = [
      'name = "site"',
      `global.kernel.vm.k0 = ${this.#next()}`,
      `vclusters.lab.kernel.vm.k1 = ${this.#next()}`,
      `vclusters.far.kernel.vm.k1 = "hidden${this.#next()}"`,
      `groups.site = { nodes = "${this.#pick(['n[1-2]', 'n3'])}", order = 2, kernel.vm.k1 = ${this.#next()} }`,
      ...['n1', 'n2'].map((node) => `nodes.${node}.kernel.vm.own = ${this.#next()}`),
      `nodes.hidden1.kernel.vm.own = "hidden${this.#next()}"`,
    ];
    return `apply ${this.#saved('site.toml', site.join('\n'))} --overwrite --create`;
  }

  /** The commit gives the rollback something to restore. */
  async #rollback(scope: string, flags: string): Promise<void> {
    // A node that is rolled back to its time in `far` really gets the values of `far`.
    const target = scope === '--node mover' ? this.#journal.state.entryCount - 1 : this.#earlier();
    await this.#done(`set kernel vm.k0 ${this.#next()} ${scope} --now`);
    await this.#done(`rollback --to ${target} ${scope} ${flags}`);
  }

  /** Nodes keep the inherited value that they had, until their virtual cluster changes it. */
  async #rollbackInWaves(scope: string): Promise<void> {
    const changed = await this.#done(`set kernel vm.back ${this.#next()} --vcluster lab --now`);
    await this.#rollout(`rollback --to ${changed - 1} ${scope}`, 'complete');
  }

  async #requests(): Promise<void> {
    const request = () => this.#done(`set kernel vm.k${this.#draw(3)} ${this.#next()} --vcluster lab --now`);
    await this.#done('policy set lab --set two_person_approval=true');
    await this.#done(`policy approve ${await request()}`, 'approver');
    const rollback = await this.#done(`rollback --to ${this.#earlier()} --vcluster lab --now`);
    await this.#done(`policy approve ${rollback}`, 'approver');
    await this.#done(`policy deny ${await request()}`, 'approver');
    const last = await this.#done('policy set lab --set two_person_approval=false');
    await this.#done(`policy approve ${last}`, 'approver');
  }

  /** Returns the ID of a rollout that has reached its first node. */
  async #startRollout(command: string): Promise<number> {
    await this.#done(`${command} ${WAVES}`);
    const id = Math.max(...this.#journal.state.rollouts.active.map((each) => each.id));
    await this.#journal.step(id, 'wave', ['n1']);
    await this.#journal.step(id, 'pass', ['n1']);
    return id;
  }

  async #rollout(command: string, end: 'complete' | 'undo'): Promise<void> {
    const id = await this.#startRollout(command);
    await this.#journal.step(id, 'wave', ['n2', 'n3']);
    await this.#journal.step(id, 'pass', ['n2', 'n3']);
    await this.#journal.step(id, end);
  }

  /** n2 must drain, so the rollout withholds its commit from n2. */
  async #lateNode(): Promise<void> {
    const id = await this.#startRollout(`set kernel vm.late ${this.#next()} --vcluster lab --drain`);
    await this.#journal.step(id, 'invite', ['n2']);
    await this.#journal.step(id, 'complete');
    const valueOf = async (node: string) => (await effective(this.#journal.admin, node))['kernel vm.late'];
    expect(await valueOf('n2')).not.toEqual(await valueOf('n3'));
    await this.#journal.step(id, 'wave', ['n2']);
    await this.#journal.step(id, 'pass', ['n2']);
  }

  async #replacedRollout(): Promise<void> {
    await this.#startRollout(`set kernel vm.replaced ${this.#next()} --vcluster lab`);
    await this.#done(`set kernel vm.replaced ${this.#next()} --vcluster lab --now`);
  }

  #move(): Promise<number> {
    return this.#done(
      `node assign mover ${this.#journal.state.assignment('mover') === 'lab' ? 'far' : 'lab'} --now`,
    );
  }

  async #removal(): Promise<void> {
    await this.#done(`set kernel vm.k0 ${this.#next()} --node spare --now`);
    await this.#done('group set spares spare,n3 --order 5 --create --now');
    await this.#done(`set kernel vm.k1 ${this.#next()} --group spares --now`);
    await this.#done('node remove spare --now');
    await this.#done('node assign spare lab --create --now');
  }

  #regroup(name: string, lists: readonly string[]): Promise<number> {
    return this.#done(`group set ${name} ${this.#pick(lists)} --order ${this.#draw(4)} --now`);
  }

  #append(entry_type: ConfigEntry['entry_type']): Promise<unknown> {
    const state_delta = deltaOf({ kernel: { 'vm.agent': String(this.#next()) } });
    return this.#journal.admin.append(anEntry({ entry_type, scope: { Node: 'n2' }, state_delta }));
  }

  /** Returns the newest sequence. */
  async #done(line: string, who?: Person): Promise<number> {
    const { code, stdout, stderr } = await this.#journal.run(line, who);
    expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    return this.#journal.state.entryCount - 1;
  }

  async #tried(line: string): Promise<void> {
    const { code, stderr } = await this.#journal.run(line);
    expect([0, REFUSED], `${line}\n${stderr}`).toContain(code);
  }

  #saved(name: string, text: string): string {
    const path = join(this.#journal.directory, name);
    writeFileSync(path, text);
    return path;
  }

  #earlier(): number {
    return this.#prepared + this.#draw(this.#journal.state.entryCount - this.#prepared);
  }

  #next(): number {
    return (this.#count += 1);
  }

  #draw(count: number): number {
    this.#random = (this.#random * 48_271) % 2_147_483_647;
    return this.#random % count;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#draw(items.length)] ?? expect.fail();
  }
}

function itemsOf({ change, state_delta }: ConfigEntry): readonly DeltaItem[] {
  const deltas = [state_delta, ...(change?.values ?? []).map((each) => each.state_delta)];
  return deltas.flatMap((delta) =>
    delta === null ? [] : Object.values<readonly DeltaItem[]>({ ...delta }).flat(),
  );
}

const has = (isWanted: (item: DeltaItem) => boolean) => (entry: ConfigEntry) => itemsOf(entry).some(isWanted);
const movesOf = ({ assignment, change }: ConfigEntry) => (assignment ? [assignment] : (change?.moves ?? []));
const isRollbackOf = (scope: string) => (entry: ConfigEntry) =>
  entry.entry_type === 'Rollback' &&
  entry.rollout === undefined &&
  entry.parent !== null &&
  JSON.stringify(entry.scope).includes(`"${scope}"`);

/** How to recognize each thing that a history must contain, in the stored entries. */
export const FEATURES: Readonly<Record<string, (entry: ConfigEntry) => boolean>> = {
  unset: has(({ action }) => action === 'Unset'),
  'an absent item': has(({ action }) => action === 'Remove'),
  'commit --replace': (entry) =>
    entry.message === 'file--replace' && has(({ action }) => action === 'Unset')(entry),
  'a site with groups and node values': ({ change }) =>
    change?.groups.length === 1 && change.values.some(({ node_values }) => node_values !== undefined),
  'a global rollback': isRollbackOf('Global'),
  'a rollback of a virtual cluster': isRollbackOf('VCluster'),
  'a rollback of a node': isRollbackOf('Node'),
  'a rollback of several nodes': isRollbackOf('Nodes'),
  'a rollback in waves': ({ change, rollout }) =>
    rollout?.step === 'complete' && change?.restores !== undefined,
  'rollback --change': ({ change }) => change?.undoes !== undefined,
  'rollback --only': ({ message }) => message === 'only',
  'node reset': ({ message }) => message === 'reset',
  promote: ({ message }) => message === 'promote',
  'a TTL': ({ ttl_seconds }) => ttl_seconds !== null,
  'the end of a TTL': ({ expires }) => expires !== undefined,
  'an approved commit': ({ decision, entry_type }) => decision !== undefined && entry_type === 'Commit',
  'an approved rollback': ({ decision, entry_type }) => decision !== undefined && entry_type === 'Rollback',
  'a rejected request': ({ decision }) => decision?.outcome === 'rejected',
  'a completed rollout': ({ rollout }) => rollout?.step === 'complete',
  'an undone rollout': ({ rollout }) => rollout?.step === 'undo',
  'a replaced rollout': ({ rollout }) => rollout !== undefined && 'by' in rollout,
  'a move into the tenant': (entry) => movesOf(entry).some(({ from, to }) => from === 'far' && to === 'lab'),
  'a move out of the tenant': (entry) =>
    movesOf(entry).some(({ from, to }) => from === 'lab' && to === 'far'),
  'the removal of a node': (entry) => movesOf(entry).some((move) => 'removed' in move),
  'a group with an order': ({ change, group }) => ((group ?? change?.groups[0])?.order ?? 0) > 0,
  AutoConverge: ({ entry_type }) => entry_type === 'AutoConverge',
  BootConfig: ({ entry_type }) => entry_type === 'BootConfig',
  'a delta that declares nothing': ({ entry_type }) => entry_type === 'DriftDetected',
  'a mode and an owner': has(({ spec = {} }) => 'mode' in spec && 'owner' in spec),
  'a mount': has(({ spec = {} }) => 'fs_type' in spec),
  'an interface that inherits': has(({ value }) => value?.includes('inherit=yes') === true),
};
