/**
 * `npm run test:cluster`: follows the guide "Your first cluster" with real munge, Slurm and systemd. This part needs
 * Debian's mirror. It then starts run.ts in separate namespaces. The last line is `N passed, N failed`.
 *
 * `--shell` opens the administrator's shell in the cluster, after the last check or the first failure.
 * `--only REGEXP` starts the nodes, and then runs only the checks whose titles match.
 * `--login-cost` runs no checks, and measures what recording adds to a login.
 * `--signs-cost` runs no checks, and measures what the vital signs add to a change.
 * `--vm` makes one node a virtual machine with dracut, NetworkManager, SELinux and a TPM.
 */
import { join } from 'node:path';
import { command, scriptArgs } from '../../scripts/lib/workspace.mjs';
import { writeDeb } from '../../scripts/packaging/deb.ts';
import { stageNode } from '../../scripts/packaging/node-package.ts';
import { baseImage } from './debian.ts';
import { readOptions } from './options.ts';
import { createSandbox, runInSandbox } from './sandbox.ts';
import { VM_HOST_PACKAGES, vmBaseImage } from './vm-image.ts';

const { vm } = readOptions(scriptArgs());
const directory = createSandbox('pact-first-cluster-', [
  'dnsmasq-base',
  'clustershell',
  'openssh-client',
  'rsync',
  ...(vm ? VM_HOST_PACKAGES : []),
]);
if (vm) vmBaseImage();
command('cp', ['-a', baseImage(), join(directory, 'image')]);
writeDeb(stageNode(join(directory, 'package'), '0.0.0'), directory);
process.exitCode = await runInSandbox('tests/cluster/run.ts', directory);
