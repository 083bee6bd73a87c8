/** One container of a cluster, and what the campaign does in it without a login. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { quoted } from '../../scripts/lib/workspace.mjs';
import { Container } from '../cluster/container.ts';
import { PREFIX_LENGTH } from '../cluster/network.ts';
import { PATIENCE_MS } from '../cluster/processes.ts';
import type { EtcPath } from './mistakes.ts';
import { DOMAIN, NODES, type NodeName } from './nodes.ts';
import type { ManualChange } from './site.ts';
import { SLURMD_TIMEOUT_SECONDS } from './slurm-files.ts';

export const PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
const DAEMONS = ['ssh', 'munge', 'slurmctld', 'slurmd'];
const FIND =
  'find /etc -path /etc/pact -prune -o -path /etc/systemd/network -prune -o -path /etc/resolv.conf -o';
/** Slurm notices an absence only at its next ping, and pings three times per timeout. */
const FIRMWARE_MS = 1.5 * SLURMD_TIMEOUT_SECONDS * 1_000;

/** Returns commands that restart these units if they are enabled. */
const restarts = (units: readonly string[]): string =>
  `for unit in ${units.join(' ')}; do
    if systemctl -q is-enabled $unit; then systemctl reset-failed $unit && systemctl restart $unit || :; fi
  done`;

/** The members and the name servers have the addresses 10.0.3.x. */
export const addressOf = (room: number, node: NodeName): string =>
  `10.0.0.${NODES.length * room + NODES.indexOf(node)}`;

interface Place {
  readonly room: number;
  readonly directory: string;
  readonly memberAddress: string;
  readonly homes: string;
}

export class Machine {
  readonly node: NodeName;
  readonly mac: string;
  /** With the length of its prefix. */
  readonly address: string;
  readonly container: Container;

  constructor(node: NodeName, { room, directory, memberAddress, homes }: Place) {
    const name = `${node}-${room}`;
    this.node = node;
    this.mac = `52:54:00:00:0${NODES.indexOf(node)}:${room.toString(16).padStart(2, '0')}`;
    this.address = `${addressOf(room, node)}/${PREFIX_LENGTH}`;
    const own = {
      '/etc/pact/node.conf': `MEMBERS=${memberAddress}\n`,
      '/etc/resolv.conf': `search ${DOMAIN}\nnameserver ${memberAddress}\n`,
      '/etc/systemd/network/99-first.network': `[Match]\nName=eth0\n[Network]\nAddress=${this.address}\nLinkLocalAddressing=no\n`,
    };
    const binds = Object.entries(own).map(([path, text], at) => {
      writeFileSync(`${name}.${at}`, text);
      return `--bind-ro=${resolve(`${name}.${at}`)}:${path}`;
    });
    this.container = new Container(name, this.mac, directory, [...binds, `--bind=${homes}:/home`])
      .withKernelAudit()
      .withSlowReboot(FIRMWARE_MS);
  }

  /** Returns the output of commands, with one character per byte. */
  async run(script: string): Promise<string> {
    const args = ['--all', `--target=${this.#init}`, 'sh', '-ec', script];
    const options = { env: { PATH }, timeout: PATIENCE_MS, encoding: 'latin1' } as const;
    return (await promisify(execFile)('nsenter', args, options)).stdout;
  }

  /** Makes a change, and returns the function that reverts it. */
  async change({ path, action, restart }: ManualChange): Promise<() => Promise<unknown>> {
    const file = quoted(path);
    const saved = await this.run(`[ -d ${file} ] || cp ${file} /run/saved; stat --printf '%u:%g %a' ${file}`);
    const [owner, mode] = saved.split(' ');
    const script =
      typeof action === 'string'
        ? action
        : `echo ${Buffer.from(action(await this.run('cat /run/saved')), 'latin1').toString('base64')} | base64 -d >`;
    await this.run(`${script} ${file}; ${restarts(restart)}`);
    return () =>
      this.run(
        `[ -d ${file} ] || cat /run/saved >${file}; chown ${owner} ${file}; chmod ${mode} ${file}; ${restarts(restart)}`,
      );
  }

  /** Resets the times of access in /etc, which then show the files that the judge and its daemons read. */
  async beginSurvey(): Promise<void> {
    await this.run(`systemctl stop pact-node cron; ${FIND} -type f -exec touch -a -d @0 {} +`);
    await this.run(restarts(DAEMONS));
  }

  async endSurvey(): Promise<readonly EtcPath[]> {
    const used = (await this.run(`${FIND} -type f -amin -60 -print`)).split('\n');
    const listed = await this.run(`${FIND} -type f,d -printf '%y%p\\n'; systemctl start pact-node cron`);
    const root = `/proc/${this.#init}/root`;
    return listed
      .trim()
      .split('\n')
      .sort()
      .map((line) => ({ path: line.slice(1), isFolder: line.startsWith('d') }))
      .map(({ path, isFolder }) => {
        const text = isFolder ? '\0' : readFileSync(root + path, 'latin1');
        const isUsed = used.some((each) => each === path || dirname(each) === path);
        return {
          node: this.node,
          path,
          isFolder,
          isUsed,
          text: /\0|-----BEGIN/u.test(text) ? undefined : text,
        };
      });
  }

  get #init(): number {
    return this.container.processIds[0] ?? assert.fail(`${this.node} does not run`);
  }
}
