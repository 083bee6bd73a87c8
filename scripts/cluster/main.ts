/**
 * `npm run test:cluster`: follows the guide "Your first cluster" with real munge, Slurm and systemd. This part needs
 * Debian's mirror. It then starts run.ts in separate namespaces. The last line is `N passed, N failed`.
 *
 * `--shell` opens the administrator's shell in the cluster, after the last check or the first failure.
 * `--vm` makes one node a virtual machine with dracut, NetworkManager, SELinux and a TPM.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { command, fail, pinnedNode, run, scriptArgs, sourceArgs } from '../lib/workspace.mjs';
import { writeDeb } from '../packaging/deb.ts';
import { stageNode } from '../packaging/node-package.ts';
import { removeCgroups } from './cgroups.ts';
import { baseImage, installPackages } from './debian.ts';
import { readOptions } from './options.ts';
import { VM_HOST_PACKAGES, vmBaseImage } from './vm-image.ts';

const HOST_PACKAGES = [
  'debian-archive-keyring',
  'dnsmasq-base',
  'iproute2',
  'mmdebstrap',
  'openssh-client',
  'systemd-container',
];
/** When the first process of these namespaces ends, the kernel ends all others, and removes their mounts and networks. */
const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

const { vm } = readOptions(scriptArgs());
if (process.getuid?.() !== 0) fail('the cluster test starts containers, so it needs root: run it with sudo');
process.umask(0o022);
installPackages([...HOST_PACKAGES, ...(vm ? VM_HOST_PACKAGES : [])]);
if (vm) vmBaseImage();

const directory = mkdtempSync(join(tmpdir(), 'pact-first-cluster-'));
process.on('exit', () => {
  removeCgroups(directory);
  rmSync(directory, { recursive: true });
});
// Ctrl-C also reaches run.ts, and this process cleans up after it.
process.on('SIGINT', () => undefined);
command('cp', ['-a', baseImage(), join(directory, 'image')]);
writeDeb(stageNode(join(directory, 'package'), '0.0.0'), directory);
const inside = [pinnedNode(), ...sourceArgs('scripts/cluster/run.ts', directory, ...scriptArgs())];
process.exitCode = await run('unshare', [...NAMESPACES, ...inside]);
