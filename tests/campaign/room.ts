/** A cluster with its own member, file server and judge. Several rooms work at once, and share nothing but the image. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { pinnedNode, quoted, run } from '../../scripts/lib/workspace.mjs';
import { createHome, serveHomes } from '../cluster/homes.ts';
import { eventually, PATIENCE_MS } from '../cluster/processes.ts';
import { ADMIN, Member } from '../undo/member.ts';
import { Judge } from './judge.ts';
import { addressOf, Machine, PATH } from './machine.ts';
import type { EtcPath } from './mistakes.ts';
import { NODES, SITE_FILE, type Change, type Site } from './site.ts';

/** Fills the compute node with jobs of 15 to 44 seconds. Every third one fails, which is no evidence against a change. */
const FILL = `setpriv --reuid=hpcuser --regid=hpcuser --clear-groups sbatch -Q -J queue -D / -o /dev/null --array=1-200 \
  --wrap 'sleep $((15 + SLURM_ARRAY_TASK_ID * 13 % 30)); exit $((SLURM_ARRAY_TASK_ID % 3 == 0))'
  until sinfo -h -n cpu001 -o %T | grep -q allocated; do sleep 0.5; done`;

export interface Rollout {
  /** `refused`: no rollout has started, because the site is invalid or means the same as before. */
  readonly end: 'passed' | 'refused' | 'stuck' | 'undone';
  readonly output: string;
}

export class Room {
  readonly member: Member;
  readonly judge: Judge;
  /** The controller is the first one. */
  readonly machines: readonly Machine[];
  readonly #prefix: string;
  readonly #exported: string;
  readonly #key: string;

  /** `key` is the judge's public key. */
  constructor(room: number, directory: string, key: string) {
    this.member = new Member(room);
    this.#prefix = resolve(`room${room}`);
    this.#key = key;
    this.judge = new Judge(`${this.#prefix}-ssh`, (node) => addressOf(room, node));
    const place = { room, directory, memberAddress: this.member.address, homes: `${this.#prefix}-homes` };
    this.#exported = serveHomes(place.homes);
    this.machines = NODES.map((node) => new Machine(node, place));
  }

  /** Starts from an empty journal and the clean image. Throws unless the judge is content. */
  async start(site: Site): Promise<void> {
    const { member, machines, judge } = this;
    for (const { container } of machines) await container.powerOff();
    this.#createHomes(site);
    await member.start();
    // A new journal needs a moment to reach its feature level.
    await eventually(() => this.#apply(site, []), 30_000);
    for (const { node, address, mac } of machines) {
      await member.command(['set', 'network', 'eth0', `ip=${address}`, `--node=${node}`]);
      await member.command(['node', 'register', node, `--mac=${mac}`]);
    }
    for (const { container } of machines) await container.powerOn();
    await this.#awaitNodes();
    assert.equal((await judge.submitJobs(PATIENCE_MS)) ?? (await judge.complaint(PATIENCE_MS)), undefined);
  }

  /** The site's policy makes this plain `apply` a rollout. */
  async rollOut({ site, needsReboot = false }: Change): Promise<Rollout> {
    const output = await this.#apply(site, ['--wait-timeout=6m', ...(needsReboot ? ['--reboot'] : [])]).catch(
      String,
    );
    if (/^rollout-\d+: undone/mu.test(output)) return { end: 'undone', output };
    if (/^rollout-\d+: complete|\bcommitted \d/mu.test(output)) return { end: 'passed', output };
    return { end: output.includes('started rollout') ? 'stuck' : 'refused', output };
  }

  /** Runs `work` while the compute node is full, and further jobs wait for it. */
  async withQueue<T>(work: () => Promise<T>): Promise<T> {
    const controller = this.machines[0] ?? assert.fail();
    await controller.run(FILL);
    // If the change has broken Slurm, the judge reports that.
    return work().finally(() => controller.run('timeout 20 scancel -n queue || :'));
  }

  /** Commits without a rollout, so that the journal undoes nothing. Returns false if a node reports a problem. */
  commit(site: Site): Promise<boolean> {
    return this.#apply(site, ['--now', '--wait-timeout=40s']).then(
      () => true,
      (error: unknown) =>
        /\bcommitted \d|nothing to change/u.test(String(error)) ? false : assert.fail(String(error)),
    );
  }

  /** Lists /etc of all nodes. */
  async surveyEtc(): Promise<readonly EtcPath[]> {
    for (const machine of this.machines) await machine.beginSurvey();
    assert.equal(await this.judge.complaint(PATIENCE_MS), undefined);
    const paths = await Promise.all(this.machines.map((machine) => machine.endSurvey()));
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
        assert.deepEqual(await this.member.progress(node), { state: 'applied', problem: '' }),
      ).catch((cause: unknown) =>
        assert.fail(`${node}: ${String(cause)}\n${readFileSync(container.consoleLog, 'utf8')}`),
      );
  }

  #createHomes(site: Site): void {
    const exported = this.#exported;
    for (const name of readdirSync(exported)) rmSync(join(exported, name), { recursive: true });
    for (const [, name = '', uid] of site[SITE_FILE]?.matchAll(/^([\w-]+) = \{ uid = (\d+)/gmu) ?? [])
      createHome(join(exported, name), Number(uid), name === 'alice' ? this.#key : '');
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
