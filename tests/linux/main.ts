/** `pnpm test:long linux`: runs the tests of a compute node on other systems. The last line is `N passed, N failed`. */
import { parseArgs } from 'node:util';
import { installPackages } from '../cluster/debian.ts';
import { PRETEND_SELINUX } from '../cluster/systems.ts';
import { fail, pinnedNode, run, scriptArgs, workspaceEnv } from '../../scripts/lib/workspace.mjs';
import { SYSTEMS, UNDO } from './systems.ts';

const HOST_PACKAGES = 'createrepo-c curl debootstrap dnf dnf-plugins-core iproute2 mmdebstrap rpm'.split(' ');
const PARTS = [...new Set(Object.values(SYSTEMS).flat())];
const USAGE = `usage: pnpm test:long linux [SYSTEM]... [--only PART,PART]
  systems: ${Object.keys(SYSTEMS).join(', ')}
  parts:   ${PARTS.join(', ')}`;

function readOptions(): { readonly systems: readonly string[]; readonly only: readonly string[] } {
  try {
    const options = { only: { type: 'string' } } as const;
    const { values, positionals } = parseArgs({ args: scriptArgs(), options, allowPositionals: true });
    const only = values.only?.split(',') ?? PARTS;
    const unknown =
      positionals.find((each) => !Object.hasOwn(SYSTEMS, each)) ?? only.find((each) => !PARTS.includes(each));
    if (unknown !== undefined) throw new Error(`unknown name "${unknown}"`);
    return { systems: positionals.length > 0 ? positionals : Object.keys(SYSTEMS), only };
  } catch (error) {
    return fail(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`, 2);
  }
}

function runPart(system: string, part: string): Promise<number> {
  const options = { env: workspaceEnv({ PACT_TEST_SYSTEM: system }) };
  if (part === 'takeover') return run(pinnedNode(), ['scripts/test.mjs', part], options);
  const undo = UNDO[part];
  if (undo !== undefined)
    return run(pinnedNode(), ['scripts/test.mjs', 'undo', '--nodes=4', ...undo], options);
  const files = [`--under=test/images/${part}`, `--under=test/images/long/${part}`];
  const test = [pinnedNode(), 'scripts/test.mjs', 'images,long-images', ...files];
  const setup = system.endsWith('+selinux') ? PRETEND_SELINUX : ':';
  return run('unshare', ['--mount', 'sh', '-ec', `${setup}; exec "$@"`, 'sh', ...test], options);
}

const { systems, only } = readOptions();
if (process.getuid?.() !== 0)
  fail('this test changes images and starts containers, so it needs root: run it with sudo');
installPackages(HOST_PACKAGES);
const results: string[] = [];
for (const system of systems)
  for (const part of SYSTEMS[system]?.filter((each) => only.includes(each)) ?? []) {
    console.log(`--- ${system}: ${part}`);
    results.push(`${(await runPart(system, part)) === 0 ? 'ok  ' : 'FAIL'}  ${system}: ${part}`);
  }
if (results.length === 0) fail(`these systems have none of these parts\n${USAGE}`, 2);
const failed = results.filter((line) => line.startsWith('FAIL')).length;
console.log([...results, `${results.length - failed} passed, ${failed} failed`].join('\n'));
process.exitCode = failed === 0 ? 0 : 1;
