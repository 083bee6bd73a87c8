/**
 * Runs the example like the pods of a StatefulSet: each start gets a new network namespace and a new address, and dnsmasq serves
 * the names. It must run in its own network, mount and PID namespaces.
 */
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundle } from './bundle.ts';

interface Pod {
  readonly ip: string;
  readonly namespace: string;
  readonly child: ChildProcess;
  readonly exited: Promise<unknown[]>;
}

const GATEWAY = '10.91.0.1';
const DOMAIN = 'default.svc.cluster.test';
const shell = (script: string): void => void execFileSync('sh', ['-ec', script]);

export class Pods {
  readonly running = new Map<number, Pod>();
  readonly #directory: string;
  readonly #records = new Map<number, string>();
  readonly #dns: ChildProcess;
  #isDnsEmpty = false;
  #lastHost = 1;

  constructor(directory: string) {
    this.#directory = directory;
    bundle(
      join(import.meta.dirname, '../../apps/examples/src/registers/main.ts'),
      join(directory, 'main.mjs'),
    );
    const [resolver, hosts] = [join(directory, 'resolv.conf'), join(directory, 'hosts')];
    writeFileSync(resolver, `nameserver ${GATEWAY}\nsearch ${DOMAIN}\noptions ndots:5\n`);
    writeFileSync(hosts, '');
    execFileSync('mount', ['--bind', resolver, '/etc/resolv.conf']);
    shell(`mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns; ip link set lo up
      ip link add pods address 02:00:00:00:00:01 type bridge; ip address add ${GATEWAY}/24 dev pods; ip link set pods up`);
    const options = [
      '--no-daemon',
      '--conf-file=/dev/null',
      '--no-resolv',
      '--no-hosts',
      // Each lookup of a name outside this domain fails.
      `--local=/${DOMAIN}/`,
      `--addn-hosts=${hosts}`,
    ];
    this.#dns = spawn('dnsmasq', options, { stdio: ['ignore', 'ignore', 'pipe'] });
  }

  /** Resolves when dnsmasq has read its records, and so handles signals. */
  async untilDnsRuns(): Promise<void> {
    let log = '';
    this.#dns.stderr?.on('data', (data) => (log += String(data)));
    while (!log.includes('read /')) {
      if (this.#dns.exitCode !== null) throw new Error(`dnsmasq has failed: ${log}`);
      await sleep(50);
    }
  }

  /** Until `recordAfterMs`, DNS keeps the previous address of the replica, or has none. */
  start(number: number, recordAfterMs = 0): void {
    const host = (this.#lastHost += 1);
    const [ip, namespace] = [`10.91.0.${host}`, `pod${host}`];
    shell(`ip netns add ${namespace}; ip link add ${namespace} type veth peer name eth0 netns ${namespace}
      ip link set ${namespace} master pods up; ip -n ${namespace} link set lo up
      ip -n ${namespace} address add ${ip}/24 dev eth0; ip -n ${namespace} link set eth0 up`);
    const log = openSync(join(this.#directory, `registers-${number}.log`), 'a');
    const child = spawn(
      'nsenter',
      [`--net=/run/netns/${namespace}`, process.execPath, join(this.#directory, 'main.mjs')],
      {
        stdio: ['ignore', log, log],
        env: {
          PATH: process.env['PATH'],
          HOSTNAME: `registers-${number}`,
          RAFT_SECRET: 'a secret only for this test',
          DATA_DIRECTORY: this.#volumeOf(number),
        },
      },
    );
    closeSync(log);
    this.running.set(number, { ip, namespace, child, exited: once(child, 'exit') });
    setTimeout(() => {
      if (this.running.get(number)?.ip === ip) this.#records.set(number, ip);
      this.#publish();
    }, recordAfterMs);
  }

  /** Its record stays, and its address stops responding. Throws if SIGTERM does not end it cleanly. */
  async stop(number: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const pod = this.running.get(number);
    if (pod === undefined) throw new Error(`replica ${number} does not run`);
    this.running.delete(number);
    if (signal === 'SIGKILL') shell(`ip link set ${pod.namespace} down`);
    pod.child.kill(signal);
    const [code] = await Promise.race([pod.exited, sleep(45_000, ['none in time'])]);
    shell(`ip link delete ${pod.namespace}; ip netns delete ${pod.namespace}`);
    if (signal === 'SIGTERM' && code !== 0)
      throw new Error(`replica ${number} has the exit status ${String(code)}`);
  }

  loseVolume(number: number): void {
    rmSync(this.#volumeOf(number), { recursive: true });
  }

  setDnsEmpty(isEmpty: boolean): void {
    this.#isDnsEmpty = isEmpty;
    this.#publish();
  }

  #volumeOf(number: number): string {
    return join(this.#directory, `volume-${number}`);
  }

  #publish(): void {
    const lines = [...this.#records].map(([number, ip]) => `${ip} registers-${number}.registers.${DOMAIN}\n`);
    const hosts = join(this.#directory, 'hosts');
    writeFileSync(`${hosts}.new`, this.#isDnsEmpty ? '' : lines.join(''));
    renameSync(`${hosts}.new`, hosts);
    this.#dns.kill('SIGHUP');
  }
}
