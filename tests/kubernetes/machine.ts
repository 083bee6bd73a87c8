/** Assembles the root directory of a Kubernetes node, with the example's image and recipe in /test. */
import { hash } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { command, root } from '../../scripts/lib/workspace.mjs';
import { bundle } from '../replicas/bundle.ts';
import { debianRoot, debianWith } from '../support/debian-root.ts';
import { IMAGE } from './settings.ts';

const FROM_DEBIAN = [
  'containerd',
  'containernetworking-plugins',
  'etcd-server',
  'iproute2',
  'iptables',
  'runc',
];
const FROM_CONDA = ['kubernetes-server=1.34.3', 'kubernetes-client=1.34.3', 'coredns=1.8.4'];
const EXAMPLE = join(root, 'apps/examples/src/registers');

/** Returns the new root, which is inside `directory`. */
export function buildMachine(directory: string): string {
  const machine = join(directory, 'machine');
  command('cp', ['-a', '--reflink=auto', debianWith(FROM_DEBIAN), machine]);
  // The files get another owner, so they must not be hard links into micromamba's cache.
  const options = '--quiet --yes --always-copy --override-channels --channel conda-forge'.split(' ');
  command('micromamba', ['create', ...options, '--prefix', join(machine, 'opt/conda'), ...FROM_CONDA]);
  cpSync(process.execPath, join(machine, 'usr/bin/node'));
  bundle(join(import.meta.dirname, 'story.ts'), join(machine, 'test/story.mjs'));
  cpSync(join(root, 'apps/examples/README.md'), join(machine, 'test/README.md'));
  const manifest = readFileSync(join(EXAMPLE, 'kubernetes.yaml'), 'utf8');
  writeFileSync(join(machine, 'test/kubernetes.yaml'), manifest.replace(/(?<=image: ).*/u, IMAGE));
  buildImage(join(directory, 'image'), join(machine, 'test/image.tar'));
  return machine;
}

/** Writes Debian, Node, the example's sources and its two libraries in the format of `docker save`. */
function buildImage(scratch: string, archive: string): void {
  const modules = join(scratch, 'app/node_modules');
  cpSync(EXAMPLE, join(scratch, 'app'), { recursive: true });
  cpSync(process.execPath, join(scratch, 'usr/bin/node'));
  bundle(join(root, 'packages/raft/src/index.ts'), join(modules, '@pact-journal/raft/index.js'));
  for (const folder of [join(scratch, 'app'), join(modules, '@pact-journal/raft')])
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', exports: './index.js' }));
  buildSync({
    entryPoints: [createRequire(`${EXAMPLE}/`).resolve('prom-client')],
    outfile: join(modules, 'prom-client/index.js'),
    bundle: true,
    platform: 'node',
  });

  const layer = join(scratch, 'layer.tar');
  // A user namespace cannot create devices.
  command('tar', ['-cf', layer, '--exclude=./dev/*', '-C', debianRoot(), '.', '-C', scratch, 'app', 'usr']);
  const config = {
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    // With this command, the image also serves as the sandbox of each pod.
    config: { Cmd: ['sleep', 'infinity'], Env: ['PATH=/usr/bin:/bin'], WorkingDir: '/app' },
    rootfs: { type: 'layers', diff_ids: [`sha256:${hash('sha256', readFileSync(layer))}`] },
  };
  const manifest = [{ Config: 'config.json', RepoTags: [IMAGE], Layers: ['layer.tar'] }];
  writeFileSync(join(scratch, 'config.json'), JSON.stringify(config));
  writeFileSync(join(scratch, 'manifest.json'), JSON.stringify(manifest));
  command('tar', ['-cf', archive, '-C', scratch, 'manifest.json', 'config.json', 'layer.tar']);
  rmSync(scratch, { recursive: true });
}
