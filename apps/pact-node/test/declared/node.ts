/** A compute node that applies declarations as root, on a disk with simulated owners. It starts no real program. */
import { randomUUID } from 'node:crypto';
import { textOf, type BundleHeader, type EditRules } from '@pact-journal/boot-files/internal/protocol';
import { onTestFinished, vi } from 'vitest';
import { converge, type ConvergeOptions } from '../../src/apply/converge.ts';
import type { Bundle } from '../../src/bundle/bundle.ts';
import { hostAt, type Host } from '../../src/system/host.ts';
import { bundleOf, file, type Declared } from '../bundles.ts';
import { BOB, directory, Disk, ROOT, text, type Layout } from '../paths/disk.ts';

export const edit = (
  path: string,
  attributes: { mode?: number; owner?: string },
  content = '',
  rules: EditRules = { edit: content === '' ? 'attributes' : 'lines' },
): Declared => ({ ...file(path, content), type: 'edit', mode: undefined, owner: '', rules, ...attributes });
export const folder = (path: string, mode = 0o755, owner = '0:0'): Declared => ({
  type: 'directory',
  path,
  mode,
  owner,
});
export const purge = (path: string): Declared => ({ type: 'purge', path });

const OWN_FOLDERS = { '/etc/pact/state': directory(ROOT, 0o700), '/run/pact-node': directory(ROOT, 0o700) };

export class ModelNode {
  readonly disk: Disk;
  host: Host;
  header: Partial<BundleHeader> = {};
  readonly commands: string[] = [];
  /** The optional programs that are installed. */
  readonly programs = new Set<string>();
  printed = '';
  /** Returns the output of a program, or throws if the program fails. */
  respond: (words: readonly string[], input: string) => string | void = () => '';
  #sequence = 0;

  constructor(layout: Layout = {}, host: Partial<Host> = {}) {
    this.disk = new Disk({
      ...OWN_FOLDERS,
      '/etc/passwd': text(
        `bob:x:${BOB}:${BOB}::/home/bob:/bin/sh\nslurm:x:64030:64030::/:/usr/sbin/nologin\n`,
      ),
      '/etc/group': text(`bob:x:${BOB}:\nslurm:x:64030:\n`),
      '/home/bob': directory(BOB),
      ...layout,
    });
    vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(ROOT);
    for (const stream of [process.stdout, process.stderr])
      vi.spyOn(stream, 'write').mockImplementation((line) => Boolean((this.printed += String(line))));
    onTestFinished(() => void vi.restoreAllMocks());
    const real = hostAt(this.disk.root);
    this.host = {
      ...real,
      kernel: { ...real.kernel, proc: this.disk.at('/proc'), architecture: 'x64' },
      programs: {
        has: (program) => this.programs.has(program),
        start: (program) => {
          throw new Error(`the model cannot start ${program}`);
        },
        run: (program, args, options) =>
          Promise.resolve(this.#run([program, ...args], String(options?.input ?? ''))),
      },
      ...host,
    };
  }

  #run(words: readonly string[], input: string) {
    this.commands.push(words.join(' '));
    try {
      // Without cp, the node copies files by itself, and so keeps the simulated owners.
      if (words[0] === 'cp') throw new Error('not found');
      const stdout = this.respond(words, input) ?? '';
      return { status: 0, stdout, output: stdout };
    } catch (error) {
      return { status: 1, stdout: '', output: (error as Error).message };
    }
  }

  /** Returns the next configuration. */
  bundle(items: readonly Declared[]): Bundle {
    const bundle = bundleOf((this.#sequence += 1), items);
    return { ...bundle, header: { ...bundle.header, stamp: randomUUID(), ...this.header } };
  }

  /** Returns one line for each remaining difference. */
  async apply(items: readonly Declared[], options: Partial<ConvergeOptions> = {}): Promise<string> {
    const { differences } = await converge(this.host, this.bundle(items), { task: 'correct', ...options });
    return [...new Set(differences.map(({ name, reason }) => `${name}: ${textOf(reason)}`))].join('\n');
  }

  /** Replaces the mount table with these mounts of a file server. */
  mount(...points: readonly string[]): void {
    const lines = points.map((point) => `2 1 0:2 / ${this.disk.at(point)} rw - nfs server:/ rw\n`);
    this.disk.add({ '/proc/self/mountinfo': text(lines.join('')) });
  }

  /** Drops the node's state, as a diskless boot does. */
  forget(): void {
    for (const path of Object.keys(OWN_FOLDERS)) this.disk.remove(path);
    this.disk.add(OWN_FOLDERS);
  }
}
