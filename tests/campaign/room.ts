/** A journal with one member and one node. Several rooms work at once, and share nothing but the image. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { Container } from '../cluster/container.ts';
import { PREFIX_LENGTH } from '../cluster/network.ts';
import { eventually, PATIENCE_MS } from '../cluster/processes.ts';
import { run } from '../../scripts/lib/workspace.mjs';
import { Member } from '../undo/member.ts';
import { complaintAbout } from './judge.ts';
import type { EtcPath } from './mistakes.ts';
import { NODE, type Change, type Site } from './site.ts';

const ROLLOUT = ['--rollout=1', '--healthy-for=2s', '--wave-timeout=3m', '--wait'];
const ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', TERM: process.env['TERM'] };

export interface Rollout {
  /** `refused`: no rollout has started, because the site is invalid or means the same as before. */
  readonly end: 'passed' | 'refused' | 'undone';
  readonly output: string;
}

export class Room {
  readonly member: Member;
  readonly address: string;
  readonly #name: string;
  readonly #mac: string;
  readonly #container: Container;

  constructor(index: number, directory: string) {
    this.member = new Member(index);
    this.address = `10.0.1.${index}`;
    this.#name = `n${index}`;
    this.#mac = `52:54:00:00:01:${index.toString(16).padStart(2, '0')}`;
    const own = {
      '/etc/pact/node.conf': `MEMBERS=${this.member.address}\n`,
      '/etc/systemd/network/99-first.network': `[Match]\nName=eth0\n[Network]\nAddress=${this.address}/${PREFIX_LENGTH}\nLinkLocalAddressing=no\n`,
    };
    const binds = Object.entries(own).map(([path, text], at) => {
      writeFileSync(`${this.#name}.${at}`, text);
      return `--bind-ro=${resolve(`${this.#name}.${at}`)}:${path}`;
    });
    this.#container = new Container(this.#name, this.#mac, directory, binds);
  }

  /** Starts from an empty journal and the clean image. Throws unless the judge is content. */
  async start(site: Site): Promise<void> {
    const { member } = this;
    await this.#container.powerOff();
    await member.start();
    // A new journal needs a moment to reach its feature level.
    await eventually(() => this.#apply(site, []), 30_000);
    await member.command(['policy', 'set', 'compute', '--set=manage_packages=true']);
    await member.command(['set', 'network', 'eth0', `ip=${this.address}/${PREFIX_LENGTH}`, `--node=${NODE}`]);
    await member.command(['node', 'register', NODE, `--mac=${this.#mac}`]);
    await this.#container.powerOn();
    await eventually(async () => assert.equal((await member.progress(NODE)).state, 'applied')).catch(
      (cause: unknown) =>
        assert.fail(`${String(cause)}\n${readFileSync(this.#container.consoleLog, 'utf8')}`),
    );
    assert.equal(await complaintAbout(this.address, PATIENCE_MS), undefined);
  }

  async rollOut({ site, needsReboot = false }: Change): Promise<Rollout> {
    const output = await this.#apply(site, [...ROLLOUT, ...(needsReboot ? ['--reboot'] : [])]).catch(String);
    if (/^rollout-\d+: undone/mu.test(output)) return { end: 'undone', output };
    if (/^rollout-\d+: complete/mu.test(output)) return { end: 'passed', output };
    assert.doesNotMatch(output, /started rollout/u);
    return { end: 'refused', output };
  }

  /** Commits without a rollout, so that the journal undoes nothing. Returns false if the node reports a problem. */
  commit(site: Site): Promise<boolean> {
    return this.#apply(site, ['--wait-timeout=40s']).then(
      () => true,
      (error: unknown) =>
        /\bcommitted \d|nothing to change/u.test(String(error)) ? false : assert.fail(String(error)),
    );
  }

  /** Lists /etc. The times of access show which files the judge and its daemons read. */
  async surveyEtc(): Promise<readonly EtcPath[]> {
    const find = 'find /etc -path /etc/pact -prune -o -path /etc/systemd/network -prune -o';
    await this.run(`systemctl stop pact-node cron; ${find} -type f -exec touch -a -d @0 {} +
      systemctl restart ssh munge slurmctld slurmd`);
    assert.equal(await complaintAbout(this.address, PATIENCE_MS), undefined);
    const used = (await this.run(`${find} -type f -amin -60 -print`)).split('\n');
    const listed = await this.run(`${find} -type f,d -printf '%y%p\\n'; systemctl start pact-node cron`);
    return listed
      .trim()
      .split('\n')
      .sort()
      .map((line) => ({ path: line.slice(1), isFolder: line.startsWith('d') }))
      .map(({ path, isFolder }) => {
        const text = isFolder ? '\0' : readFileSync(`/proc/${this.#init}/root${path}`, 'latin1');
        const isUsed = used.some((each) => each === path || dirname(each) === path);
        return { path, isFolder, isUsed, text: /\0|-----BEGIN/u.test(text) ? undefined : text };
      });
  }

  /** Runs commands in the node without a login, and returns their output. */
  async run(script: string): Promise<string> {
    const args = ['--all', `--target=${this.#init}`, 'sh', '-ec', script];
    return (await promisify(execFile)('nsenter', args, { env: ENVIRONMENT, timeout: PATIENCE_MS })).stdout;
  }

  async openShell(): Promise<void> {
    await run('nsenter', ['--all', `--target=${this.#init}`, 'bash'], { env: ENVIRONMENT });
  }

  get #init(): number {
    return this.#container.processIds[0] ?? assert.fail(`${this.#name} does not run`);
  }

  #apply(site: Site, flags: readonly string[]): Promise<string> {
    const folder = resolve(`${this.#name}-site`);
    rmSync(folder, { recursive: true, force: true });
    for (const [path, text] of Object.entries(site)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text, 'latin1');
    }
    return this.member.command(['apply', folder, '--prune', '--overwrite', '--restore-secrets', ...flags]);
  }
}
