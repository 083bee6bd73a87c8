/**
 * `pnpm test:long cluster`: follows the guide "Your first cluster" with real munge, Slurm and systemd. This part builds the
 * image, which needs Debian's mirror. vitest then runs the groups of groups.ts. The last line is `N passed, N failed`.
 *
 * `GROUP...` runs only these groups.
 * `--essential` runs what CI runs: the checks of essential.ts.
 * `--only REGEXP` starts the nodes, and then runs only the checks whose titles match.
 * `--shell` runs the first selected group, and opens the administrator's shell after its last check or first failure.
 * `--login-cost` runs no checks, and measures what recording adds to a login.
 * `--signs-cost` runs no checks, and measures what the vital signs add to a change.
 * `--vm` makes one node a virtual machine with dracut, NetworkManager, SELinux and a TPM.
 */
import { join } from 'node:path';
import { command, fail, run, scriptArgs, workspaceEnv } from '../../scripts/lib/workspace.mjs';
import { baseImage, copyGuideImage, literalBaseImage } from './debian.ts';
import { titlesOf, type Group } from './groups.ts';
import { guideBlock, NODE_IMAGE } from './guide.ts';
import { precompileServer, writeCertificates } from './members.ts';
import { writeNodeDeb } from './node-deb.ts';
import { readOptions, selectGroups } from './options.ts';
import { RunningGroup } from './running-group.ts';
import { createSandbox, OWN_PROCESSES } from './sandbox.ts';
import { VM_HOST_PACKAGES, vmBaseImage } from './vm-image.ts';

const args = scriptArgs();
const options = readOptions(args);
const firstGroup = selectGroups(options)[0] ?? fail('these options select no check', 2);
const directory = createSandbox('pact-first-cluster-', [
  'dnsmasq-base',
  'clustershell',
  'openssh-client',
  'rsync',
  ...(options.vm ? VM_HOST_PACKAGES : []),
]);
if (options.vm) vmBaseImage();
for (const group of selectGroups(options)) group.download?.();
// All groups boot this image. Their networks are separate, so they can also have the same addresses and certificates.
copyGuideImage(join(directory, 'image'), options.essential ? baseImage() : literalBaseImage());
writeNodeDeb(directory);
precompileServer();
writeCertificates(directory);
command('bash', ['-euo', 'pipefail', '-c', guideBlock(NODE_IMAGE)], { cwd: directory });
const needsTerminal = options.shell || options['login-cost'] || options['signs-cost'];
process.exitCode = await (needsTerminal ? runInTerminal(firstGroup) : runInVitest());

function runInVitest(): Promise<number> {
  const env = workspaceEnv({ PACT_TEST_CLUSTER: JSON.stringify([directory, ...args]) });
  return run('unshare', [...OWN_PROCESSES, 'vitest', 'run', '--config=tests/cluster/vitest.config.ts'], {
    env,
  });
}

/** Runs a group up to its first failure, without vitest, whose workers have no terminal. */
async function runInTerminal(group: Group): Promise<number> {
  const [running, titles] = [new RunningGroup(group, directory, args), titlesOf(group)];
  let passed = 0;
  for (const title of titles) {
    const failure = await running.check(title).then(() => undefined, String);
    console.log(failure === undefined ? `ok    ${title}` : `FAIL  ${title}: ${failure}`);
    if (failure !== undefined) break;
    passed += 1;
  }
  for (const title of titles.slice(passed + 1)) console.log(`not run: ${title}`);
  if (options.shell) await running.openShell();
  await running.stop();
  console.log(`${passed} passed, ${titles.length - passed} failed`);
  return passed === titles.length ? 0 : 1;
}
