/** A cluster with its own member, file server and judge. Several rooms work at once, and share nothing but the image. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pinnedNode, quoted, run } from '../../scripts/lib/workspace.mjs';
import { createHome, serveHomes } from '../cluster/homes.ts';
import { eventually, PATIENCE_MS } from '../cluster/processes.ts';
import { ADMIN, Member } from '../undo/member.ts';
import { Judge } from './judge.ts';
import { addressOf, Machine, PATH } from './machine.ts';
import type { EtcPath } from './mistakes.ts';
import { COMPUTE_NODES, NODES, SITE_FILE, type Change, type Site } from './site.ts';

/** Fills the compute nodes with jobs of 20 to 79 seconds. Every third one fails, which is no evidence against a change. */
const FILL = `setpriv --reuid=hpcuser --regid=hpcuser --clear-groups sbatch -Q -J queue -D / -o /dev/null --array=1-500 \
  --wrap 'sleep $((20 + SLURM_ARRAY_TASK_ID * 23 % 60)); exit $((SLURM_ARRAY_TASK_ID % 3 == 0))'
  while sinfo -h -o %T | grep -qv allocated; do sleep 1; done`;
const CATCHES_UP = /are catching up|catch-up is paused/u;
const CATCH_UP_MS = 900_000;
const CONTROLLER_LOG = '/var/log/slurm/slurmctld.log';

export interface Rollout {
  /** `refused`: no rollout has started, because the site is invalid or means the same as before. */
  readonly end: 'passed' | 'refused' | 'stuck' | 'undone';
  readonly output: string;
  /** The nodes that Slurm has drained meanwhile because their epilog failed. */
  readonly drained?: readonly string[];
}

export class Room {
  readonly member: Member;
  readonly judge: Judge;
  /** The controller is the first one. */
  readonly machines: readonly Machine[];
  readonly #prefix: string;
  readonly #exported: string;
  readonly #key: string;
  readonly #flags: readonly string[];

  /** `key` is the judge's public key, and `flags` are for each rollout. */
  constructor(room: number, directory: string, key: string, flags: readonly string[]) {
    this.#flags = flags;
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
    await eventually(() => this.#apply(site, []));
    for (const { node, address, mac } of machines) {
      // While other rooms boot, a connection can time out.
      await eventually(() => member.command(['set', 'network', 'eth0', `ip=${address}`, `--node=${node}`]));
      await eventually(() => member.command(['node', 'register', node, `--mac=${mac}`]));
    }
    for (const { container } of machines) await container.powerOn();
    await this.#awaitNodes();
    assert.equal((await judge.submitJobs(PATIENCE_MS)) ?? (await judge.complaint(PATIENCE_MS)), undefined);
  }

  /** The site's policy makes this plain `apply` a rollout. */
  async rollOut({ site, needsReboot = false }: Change): Promise<Rollout> {
    const controller = this.machines[0] ?? assert.fail();
    await controller.run(`[ ! -f ${CONTROLLER_LOG} ] || : >${CONTROLLER_LOG}`);
    const flags = [
      '--wait-timeout=15m',
      '--no-inherit',
      ...this.#flags,
      ...(needsReboot ? ['--reboot'] : []),
    ];
    let output = await this.#apply(site, flags).catch(String);
    // A node that drains can get the change after its commit.
    for (const deadline = Date.now() + CATCH_UP_MS; CATCHES_UP.test(output); await sleep(3_000)) {
      if (Date.now() > deadline) return { end: 'stuck', output };
      const status = await this.member.command(['rollout', 'status']).catch(String);
      if (!CATCHES_UP.test(status)) output = status;
    }
    if (/^rollout-\d+: undone/mu.test(output)) {
      const log = await controller.run(`grep -ai 'epilog error' ${CONTROLLER_LOG} || :`);
      return { end: 'undone', output, drained: COMPUTE_NODES.filter((node) => log.includes(node)) };
    }
    if (/^rollout-\d+: complete|\bcommitted \d/mu.test(output)) return { end: 'passed', output };
    return { end: output.includes('started rollout') ? 'stuck' : 'refused', output };
  }

  /** Runs `work` while the compute nodes are full, and further jobs wait. */
  async withQueue<T>(work: () => Promise<T>): Promise<T> {
    const controller = this.machines[0] ?? assert.fail();
    await controller.run(FILL);
    // If the change has broken Slurm, the judge reports that.
    return work().finally(() => controller.run('timeout 20 scancel -n queue || :'));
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
