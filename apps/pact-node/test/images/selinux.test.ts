/** With SELinux, programs write to a pipe. A file on a tmpfs stands for SELinux. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PRETEND_SELINUX } from '../../../../tests/cluster/systems.ts';

const PROGRAMS = join(import.meta.dirname, '../../src/system/programs.ts');

it('a program ends with its status and its whole output, while its daemon keeps the pipe', () => {
  const script = 'sleep 1000 & [ -p /dev/stdout ] && seq 100000; echo -n last >&2; exit 7';
  const program = `const { run } = (await import(${JSON.stringify(PROGRAMS)})).SYSTEM_PROGRAMS;
    const { status, stdout, output } = await run('sh', ['-c', ${JSON.stringify(script)}], { isForSystem: true });
    console.log(JSON.stringify([status, stdout.split('\\n').length, output.slice(-11)]));`;
  const namespaces = ['--mount', '--pid', '--fork', '--mount-proc'];
  const command = [
    'sh',
    '-ec',
    `${PRETEND_SELINUX}; exec "$@"`,
    'sh',
    process.execPath,
    '--conditions=@pact-journal/source',
    '--input-type=module',
    '-e',
    program,
  ];
  const printed = execFileSync('unshare', [...namespaces, ...command], { encoding: 'utf8' });
  expect(JSON.parse(printed)).toEqual([7, 100_001, '100000\nlast']);
}, 120_000);
