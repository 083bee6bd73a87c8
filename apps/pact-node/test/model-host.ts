/** A node in a folder, whose programs and network are functions. */
import type { SignReading } from '../src/signs/sign.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { bundleOf } from './engine/changes.ts';
import { folderWith } from './scratch.ts';

/** `respond` returns the output for a command line, or undefined if the program fails. */
export function modelHost(
  files: Readonly<Record<string, string>>,
  respond: (command: string) => string | undefined = () => undefined,
  network: Partial<Host['network']> = {},
): Host {
  const host = hostAt(folderWith(files));
  return {
    ...host,
    isRoot: true,
    kernel: { ...host.kernel, proc: `${host.root}/proc`, hostname: () => 'cpu001' },
    network: {
      ownAddress: () => '10.0.0.2',
      exchange: () => Promise.resolve(undefined),
      askDns: () => Promise.reject(new Error('unreachable')),
      ...network,
    },
    programs: {
      ...host.programs,
      has: () => false,
      run(program, args) {
        const stdout = respond([program, ...args].join(' '));
        return Promise.resolve({
          status: Number(stdout === undefined),
          stdout: stdout ?? '',
          output: stdout ?? '',
        });
      },
    },
  };
}

export const readingOf = (host: Host): SignReading => ({
  host,
  bundle: bundleOf(1),
  changed: new Set(),
  timeoutMs: 1_000,
});
