/** One node and its member. */
import { readFileSync } from 'node:fs';
import { eventually } from '../cluster/processes.ts';
import { ADMIN, Member } from '../undo/member.ts';
import { TestNode } from '../undo/node.ts';

const SCOPE = '--vcluster=site';

export class Room {
  readonly member = new Member(1);
  readonly node: TestNode;
  readonly key = readFileSync('image/srv/key.pub', 'utf8').trim();

  constructor(directory: string) {
    this.node = new TestNode(1, directory);
  }

  /** Starts an empty journal and a clean node, which does not follow it yet. */
  async start(): Promise<void> {
    const { member, node } = this;
    await Promise.all([member.start(), node.boot()]);
    // A new journal needs a moment to reach its feature level.
    await eventually(() => this.commit('files."/etc/motd" = { content = "", initial = true }', []));
    await member.command(['policy', 'set', 'site', '--set=manage_packages=true']);
    await member.command(['node', 'assign', node.name, 'site']);
    await member.command(['node', 'register', node.name, `--mac=${node.mac}`]);
  }

  async follow(): Promise<void> {
    await this.node.follow(this.member.address, readFileSync(ADMIN.PACT_CA, 'utf8'));
    await eventually(async () => {
      const { state, problem } = await this.member.progress();
      if (state !== 'applied') throw new Error(`${state} ${problem}`);
    });
  }

  /** Each `KEY` in the TOML becomes the public key. */
  commit(toml: string, flags: readonly string[] = ['--wait']): Promise<string> {
    const args = ['commit', '-f', '-', '--format=toml', SCOPE, ...flags];
    return this.member.command(args, toml.replaceAll('"KEY"', JSON.stringify(this.key)));
  }

  change(...args: readonly string[]): Promise<string> {
    return this.member.command([...args, SCOPE, '--wait']);
  }

  /** Returns the output of a command over SSH, with its errors. */
  async ssh(user: string, command: string): Promise<string> {
    const options = '-F none -i /srv/key -o BatchMode=yes -o StrictHostKeyChecking=no -o LogLevel=ERROR';
    return (await this.node.run(`ssh ${options} ${user}@127.0.0.1 '${command}' 2>&1 </dev/null || :`)).trim();
  }
}
