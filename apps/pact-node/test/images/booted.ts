/** A Debian with a disk that boots in a container, without a network. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { inNewCgroup, removeCgroups } from '../../../../tests/cluster/cgroups.ts';
import { PACT_NODE, run } from '../../../../tests/system/node/image.ts';
import { debianWith } from './debian.ts';

const PATIENT = { timeout: 180_000 };
const debian = debianWith();

export class BootedNode {
  readonly #directory = mkdtempSync(join(tmpdir(), 'pact-booted-'));
  readonly root = join(this.#directory, 'disk');
  #nspawn: ChildProcess | undefined;
  #boots = 0;

  constructor(hostname: string) {
    execFileSync('cp', ['-a', debian, this.root]);
    writeFileSync(join(this.root, 'etc/hostname'), `${hostname}\n`);
    // Without an ID, systemd would enable all units at the first boot.
    writeFileSync(join(this.root, 'etc/machine-id'), `${'1'.repeat(32)}\n`);
    onTestFinished(async () => {
      await this.#powerOff();
      removeCgroups(this.#directory);
      rmSync(this.#directory, { recursive: true });
    });
  }

  /** Resolves with the state of the system when the boot has ended. `maintenance` is the emergency mode. */
  async boot(): Promise<string> {
    await this.#powerOff();
    this.#boots += 1;
    const args = [
      ...inNewCgroup(this.#directory, String(this.#boots)),
      ...[
        'systemd-nspawn',
        '--quiet',
        '--register=no',
        '--keep-unit',
        '--settings=no',
        '--console=read-only',
      ],
      ...['--private-network', '--resolv-conf=off', '--timezone=off', '--link-journal=no'],
      `--machine=booted-${String(process.pid)}`,
      `--bind-ro=${dirname(dirname(PACT_NODE))}:/usr/lib/pact-node`,
      `--bind-ro=${process.execPath}`,
      `--directory=${this.root}`,
      '--boot',
    ];
    this.#nspawn = spawn('sh', args, { stdio: 'ignore' });
    await expect.poll(() => this.#init, PATIENT).toBeDefined();
    const state = (): Promise<string> => this.run('systemctl is-system-running');
    await expect.poll(state, PATIENT).toMatch(/^(?:running|degraded|maintenance)$/u);
    return await state();
  }

  /** Returns the output of a script, even if it fails. */
  async run(script: string): Promise<string> {
    const target = `--target=${this.#init ?? expect.unreachable('the container is off')}`;
    const environment = ['env', '-i', 'PATH=/usr/sbin:/usr/bin:/usr/lib/pact-node/bin'];
    return (await run('nsenter', ['--all', target, ...environment, 'sh', '-c', script])).output.trim();
  }

  /** The process ID of the container's systemd, once it listens. */
  get #init(): string | undefined {
    const pid = String(this.#nspawn?.pid);
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/gu) ?? [];
    return children.find(
      (child) =>
        existsSync(`/proc/${child}/root/run/host/container-manager`) &&
        existsSync(`/proc/${child}/root/run/systemd/private`),
    );
  }

  async #powerOff(): Promise<void> {
    const nspawn = this.#nspawn;
    if (nspawn === undefined || nspawn.exitCode !== null) return;
    const init = this.#init;
    if (init === undefined) nspawn.kill();
    else process.kill(Number(init), 'SIGKILL');
    await once(nspawn, 'exit');
    this.#nspawn = undefined;
  }
}
