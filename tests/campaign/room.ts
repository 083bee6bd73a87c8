/** A cluster with its own member, name server, file server and judge. Several rooms work at once, and share nothing but the image. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { pinnedNode, quoted, run } from '../../scripts/lib/workspace.mjs';
import { createHome, serveHomes } from '../cluster/homes.ts';
import { startDns } from '../cluster/network.ts';
import { eventually, PATIENCE_MS } from '../cluster/processes.ts';
import { ADMIN, Member } from '../undo/member.ts';
import { Judge } from './judge.ts';
import { addressOf, Machine, PATH } from './machine.ts';
import type { EtcPath } from './mistakes.ts';
import { COMPUTE_NODES, fullName, NODES, REPAIR_NODE } from './nodes.ts';
import { follow, type Rollout } from './rollout.ts';
import { Scheduler } from './scheduler.ts';
import { SITE_FILE, type Change, type Site } from './site.ts';

export interface RoomSettings {
  /** The judge's public key. */
  readonly key: string;
  /** These are for each rollout. */
  readonly flags: readonly string[];
  /** A rollout is stuck after this time. */
  readonly patienceMs: number;
  /** The shortest job of the queue takes this long. */
  readonly jobSeconds: number;
}

export class Room {
  readonly member: Member;
  readonly judge: Judge;
  readonly scheduler: Scheduler;
  readonly settings: RoomSettings;
  readonly machines: readonly Machine[];
  readonly #prefix: string;
  readonly #exported: string;

  constructor(room: number, directory: string, settings: RoomSettings) {
    this.settings = settings;
    this.member = new Member(room);
    this.#prefix = resolve(`room${room}`);
    this.judge = new Judge(`${this.#prefix}-ssh`, (node) => addressOf(room, node));
    const place = { room, directory, memberAddress: this.member.address, homes: `${this.#prefix}-homes` };
    this.#exported = serveHomes(place.homes);
    this.machines = NODES.map((node) => new Machine(node, place));
    this.scheduler = new Scheduler(this.machines.find(({ node }) => node === 'ctl1') ?? assert.fail());
    const hosts = Object.fromEntries(NODES.map((node) => [fullName(node), addressOf(room, node)]));
    startDns(`${this.#prefix}-dns.log`, this.member.address, hosts);
  }

  /** Starts from an empty journal and the clean image. Throws unless the judge is content. */
  async start(site: Site): Promise<void> {
    const { member, machines, judge } = this;
    for (const { container } of machines) await container.powerOff();
    this.#createHomes(site);
    await member.start();
    // A new journal needs a moment to reach its feature level.
    await eventually(() => this.#apply(site, []));
    for (const { node, address, mac } of machines) {
      const name = fullName(node);
      // While other rooms boot, a connection can time out.
      await eventually(() => member.command(['set', 'network', 'eth0', `ip=${address}`, `--node=${name}`]));
      await eventually(() => member.command(['node', 'register', name, `--mac=${mac}`]));
    }
    for (const { container } of machines) await container.powerOn();
    await this.#awaitNodes();
    await eventually(async () => {
      await this.scheduler.resetNodes();
      assert.deepEqual(await this.scheduler.leftovers(false), []);
    });
    assert.equal((await judge.submitJobs(PATIENCE_MS)) ?? (await judge.complaint(PATIENCE_MS)), undefined);
  }

  /** The site's policy makes this plain command a rollout. Returns its output, also if it fails. */
  submit({ site, adopts, needsReboot = false }: Change, own: readonly string[] = []): Promise<string> {
    const flags = [...this.settings.flags, ...own, ...(needsReboot ? ['--reboot'] : [])];
    const submitted =
      adopts === undefined ? this.#apply(site, ['--no-inherit', ...flags]) : this.#adopt(adopts, flags);
    return submitted.catch(String);
  }

  /** Waits for the end of the rollout that `submit` has started. */
  follow(started: string): Promise<Rollout> {
    return follow(this.member, started, this.settings.patienceMs);
  }

  async rollOut(change: Change): Promise<Rollout> {
    return this.follow(await this.submit(change));
  }

  /** Commits without a rollout, so that the journal undoes nothing. `refused`: the site is invalid. */
  commit(site: Site): Promise<'applied' | 'problem' | 'refused'> {
    return this.#apply(site, ['--now', '--repeat=all', '--wait-timeout=90s']).then(
      () => 'applied',
      (error: unknown) => {
        // A reverted mistake in a file of keys counts as a removal of access, although the nodes have this site.
        if (String(error).includes('of this site has not removed this access')) return 'applied';
        return /\bcommitted \d|nothing to change/u.test(String(error)) ? 'problem' : 'refused';
      },
    );
  }

  /** Lists /etc of the nodes that people use. */
  async surveyEtc(): Promise<readonly EtcPath[]> {
    const machines = this.machines.filter(({ node }) => node !== REPAIR_NODE);
    for (const machine of machines) await machine.beginSurvey();
    assert.equal(await this.judge.complaint(PATIENCE_MS), undefined);
    const paths = await Promise.all(machines.map((machine) => machine.endSurvey()));
    await this.#awaitNodes();
    return paths.flat();
  }

  /** Opens a shell with `pact-journal`, `ssh`, and the site's directory in `$SITE`. Returns its exit status. */
  openShell(): Promise<number> {
    const script = `ssh() { command ssh -F ${quoted(`${this.#prefix}-ssh`)} "$@"; }
      pact-journal() { ${quoted(pinnedNode())} pact-journal.mjs "$@"; }
      export -f ssh pact-journal; exec bash`;
    const own = {
      PACT_ENDPOINT: `${this.member.address}:9443`,
      SITE: `${this.#prefix}-site`,
      HOME: resolve(),
    };
    console.log('try: ssh alice@login1 squeue; pact-journal apply $SITE --wait');
    return run('bash', ['-c', script], {
      cwd: '.',
      env: { ...ADMIN, ...own, PATH, TERM: process.env['TERM'] },
    });
  }

  async #awaitNodes(): Promise<void> {
    for (const { node, container } of this.machines)
      await eventually(async () =>
        assert.deepEqual(await this.member.progress(fullName(node)), { state: 'applied', problem: '' }),
      ).catch((cause: unknown) =>
        assert.fail(`${node}: ${String(cause)}\n${readFileSync(container.consoleLog, 'utf8')}`),
      );
  }

  /** The journal adopts only packages that a node has reported. */
  async #adopt(version: string, flags: readonly string[]): Promise<string> {
    for (const machine of this.machines)
      if (COMPUTE_NODES.some((node) => node === machine.node)) await machine.run('pact-node updates || :');
    return this.member.command(['updates', 'adopt', version, '--vcluster=compute', ...flags]);
  }

  #createHomes(site: Site): void {
    const exported = this.#exported;
    for (const name of readdirSync(exported)) rmSync(join(exported, name), { recursive: true });
    for (const [, name = '', uid] of site[SITE_FILE]?.matchAll(/^([\w-]+) = \{ uid = (\d+)/gmu) ?? [])
      createHome(join(exported, name), Number(uid), name === 'alice' ? this.settings.key : '');
  }

  #apply(site: Site, flags: readonly string[]): Promise<string> {
    const folder = `${this.#prefix}-site`;
    rmSync(folder, { recursive: true, force: true });
    for (const [path, text] of Object.entries(site)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text, 'latin1');
    }
    // The way back from a change would look like an outdated checkout.
    return this.member.command(['apply', folder, '--overwrite', '--restore-secrets', ...flags]);
  }
}
