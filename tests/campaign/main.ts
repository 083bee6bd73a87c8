/**
 * `pnpm test:long campaign`: rolls out random mistakes and good changes of the site of `init`, and lets a judge decide which of them
 * do harm. It shares no code with pact-node. This part builds the image, and then starts run.ts in separate namespaces.
 */
import { join } from 'node:path';
import { baseImage } from '../cluster/debian.ts';
import { FILE_SERVER } from '../cluster/homes.ts';
import { precompileServer } from '../cluster/members.ts';
import { writeNodeDeb } from '../cluster/node-deb.ts';
import { createSandbox, runInSandbox } from '../cluster/sandbox.ts';
import { buildAptRepository } from '../support/packages.ts';
import { command, pinnedNode, scriptArgs, sourceArgs } from '../../scripts/lib/workspace.mjs';
import { readOptions } from './options.ts';
import { LAUNCHER, PACKAGES } from './site.ts';

readOptions(scriptArgs());
const directory = createSandbox('pact-campaign-', ['dnsmasq-base', 'openssh-client', FILE_SERVER]);
const image = join(directory, 'image');
command(pinnedNode(), sourceArgs('scripts/lib/bundle-program.ts', join(directory, 'pact-journal.mjs')));
precompileServer([join(directory, 'pact-journal.mjs')]);
command('cp', ['-a', baseImage(), image]);
command('cp', [writeNodeDeb(directory), `${image}/tmp/node.deb`]);
buildAptRepository(join(image, 'srv/repository'), PACKAGES);
command('chroot', [
  image,
  'sh',
  '-ec',
  `dpkg --force-unsafe-io --install /tmp/node.deb /srv/repository/${LAUNCHER}_1.deb
  echo 'deb [trusted=yes] file:/srv/repository ./' >/etc/apt/sources.list
  # The default method would take a tenth of the campaign's CPU time.
  echo 'KexAlgorithms ^ecdh-sha2-nistp256' >>/etc/ssh/ssh_config
  systemctl enable systemd-networkd
  rm /etc/hostname /etc/resolv.conf`,
]);
process.exitCode = await runInSandbox('tests/campaign/run.ts', directory);
