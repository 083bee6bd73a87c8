/** The administrator's shell: it has `pact-journal`, a context with a certificate, and `ssh` to each node. */
import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { command, pinnedNode, quoted, run } from '../../scripts/lib/workspace.mjs';
import { BASE_IMAGE, BLOCK_NAMES, guideBlock, NODE_IMAGE, type BlockName } from './guide.ts';
import { MEMBERS, PROGRAM } from './members.ts';
import { NODES, type NodeName } from './network.ts';
import { OWN_CPU_SHARE, PATIENCE_MS } from './processes.ts';

export interface ShellResult {
  readonly succeeded: boolean;
  readonly stdout: string;
  /** Both streams. */
  readonly output: string;
}

/** These algorithms make a login cheaper than the default ones. */
const SSH_CONFIG = `BatchMode yes
ConnectTimeout 20
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel error
KexAlgorithms ecdh-sha2-nistp256
HostKeyAlgorithms ecdsa-sha2-nistp256
`;

export class Admin {
  /** The blocks of the guide that have not run. main.ts has built the image. */
  readonly unusedBlocks = new Set(BLOCK_NAMES.filter((name) => name !== BASE_IMAGE && name !== NODE_IMAGE));
  readonly directory: string;
  readonly #options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv };

  constructor(directory: string) {
    this.directory = directory;
    const [bin, key, config] = [
      join(directory, 'bin'),
      join(directory, '.ssh/id_ed25519'),
      join(directory, '.ssh/config'),
    ];
    mkdirSync(bin);
    mkdirSync(join(directory, '.ssh'));
    command('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    const hosts = Object.entries(NODES).map(([name, { address }]) => `Host ${name}\nHostName ${address}\n`);
    writeFileSync(config, `${SSH_CONFIG}IdentityFile ${key}\n${hosts.join('')}`);
    // ssh does not read HOME.
    const programs = { ssh: ['/usr/bin/ssh', '-F', config], 'pact-journal': [pinnedNode(), ...PROGRAM] };
    for (const [name, words] of Object.entries(programs))
      writeFileSync(join(bin, name), `#!/bin/sh\nexec ${words.map(quoted).join(' ')} "$@"\n`, {
        mode: 0o755,
      });
    writeFileSync(join(directory, 'variables'), '');
    const env = {
      PATH: `${bin}:/usr/sbin:/usr/bin:/sbin:/bin`,
      HOME: directory,
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    };
    this.#options = { cwd: directory, env };
    // These are the only credentials that secured-cluster.md gives its reader.
    const context = [
      `--endpoint=${MEMBERS.map((address) => `${address}:9443`).join(',')}`,
      '--ca=certs/server-ca.pem',
      '--cert=certs/user-ada/client.pem',
      '--key=certs/user-ada/client.key',
    ];
    command(join(bin, 'pact-journal'), ['context', 'set', 'room', ...context], this.#options);
  }

  /** Runs commands until the first one fails, and notes them in admin.log. */
  try(script: string): Promise<ShellResult> {
    const args = [String((2 * PATIENCE_MS) / 1000), 'bash', '--norc', '-euo', 'pipefail', '-c', script];
    return new Promise((resolve) => {
      const child = execFile(OWN_CPU_SHARE, ['timeout', ...args], this.#options, (error, stdout, stderr) => {
        appendFileSync(join(this.#options.cwd, 'admin.log'), `$ ${script}\n${stdout}${stderr}`);
        resolve({ succeeded: error === null, stdout: stdout.trim(), output: `${stdout}${stderr}` });
      });
      child.stdin?.end();
    });
  }

  /** Returns the standard output of commands. Throws if one fails. */
  async run(script: string): Promise<string> {
    const { succeeded, stdout, output } = await this.try(script);
    if (!succeeded) throw new Error(`these commands failed:\n${script}\n${output}`);
    return stdout;
  }

  on(node: NodeName, script: string): Promise<string> {
    return this.run(`ssh root@${node} ${quoted(script)}`);
  }

  /** Runs a block of the guide. Its variables stay for the later blocks. */
  follow(name: BlockName, adapt = (script: string): string => script): Promise<string> {
    this.unusedBlocks.delete(name);
    return this.run(`set -a; . ./variables\n${adapt(guideBlock(name))}export -p >variables`);
  }

  async openShell(): Promise<void> {
    await run('bash', [], { ...this.#options, env: { ...this.#options.env, TERM: process.env['TERM'] } });
  }
}
