/** A container that the judge enters without its network, which a change can cut. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { Container } from '../cluster/container.ts';
import { ip, PREFIX_LENGTH } from '../cluster/network.ts';
import { eventually, PATIENCE_MS } from '../cluster/processes.ts';
import { HAS_SELINUX, PRETEND_SELINUX } from '../cluster/systems.ts';

const CONFIRM_SECONDS = 3;
const ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };

export class TestNode {
  readonly name: string;
  readonly mac: string;
  readonly #address: string;
  readonly #container: Container;
  #init: number | undefined;

  constructor(index: number, directory: string, options: readonly string[] = []) {
    this.name = `n${index}`;
    this.mac = `52:54:00:00:01:${index.toString(16).padStart(2, '0')}`;
    this.#address = `10.0.1.${index}`;
    this.#container = new Container(this.name, this.mac, directory, options);
  }

  /** Boots from the clean image. pact-node does not start yet, because it has no certificate authority. */
  async boot(): Promise<void> {
    await this.#container.powerOff();
    await this.#container.powerOn();
    ip(`-n ${this.name} address add ${this.#address}/${PREFIX_LENGTH} dev eth0`);
    ip(`-n ${this.name} link set eth0 up`);
    this.#init = await eventually(
      () =>
        this.#container.processIds.find(
          (id) =>
            readFileSync(`/proc/${id}/comm`, 'utf8') === 'systemd\n' &&
            existsSync(`/proc/${id}/root/run/systemd/private`),
        ) ?? assert.fail(readFileSync(this.#container.consoleLog, 'utf8')),
    );
    await this.run('systemctl start multi-user.target');
    if (HAS_SELINUX) await this.run(PRETEND_SELINUX);
  }

  powerOff(): Promise<void> {
    return this.#container.powerOff();
  }

  async follow(member: string, authority: string): Promise<void> {
    await this.run(`printf 'MEMBERS=${member}\\nCONFIRM_SECONDS=${CONFIRM_SECONDS}\\n' >/etc/pact/node.conf
      echo '${authority}' >/etc/pact/server-ca.pem
      systemctl start pact-node-boot pact-node`);
  }

  /** Returns the path by which this process reaches a path of the node. */
  outside(path: string): string {
    return `/proc/${this.#systemd}/root${path}`;
  }

  /** Returns the standard output of commands. Throws if one fails. */
  async run(script: string): Promise<string> {
    const args = ['--all', `--target=${this.#systemd}`, 'sh', '-ec', script];
    return (await promisify(execFile)('nsenter', args, { env: ENVIRONMENT, timeout: PATIENCE_MS })).stdout;
  }

  get #systemd(): number {
    return this.#init ?? assert.fail(`${this.name} has not booted`);
  }
}
