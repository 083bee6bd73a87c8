/** The files of a release: the server, its dependencies and its Node. */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { capture, command, fail, pinnedNode, root } from './workspace.mjs';

const APP = join(root, 'apps', 'journal-server');

const LAUNCHER = `#!/bin/sh
# Runs pact-journal on the Node that comes with it, whichever Node is on PATH.
program=$(readlink -f "$0")
home=\${program%/bin/pact-journal}
exec "$home/runtime/node" --max-semi-space-size=16 --v8-pool-size=1 "$home/dist/cli.js" "$@"
`;

const SYSTEM_NODE = `#!/bin/sh
exec /usr/bin/node "$@"
`;

/** Returns the path of the Node for the packages, or `system`. Ends the process if the packager's Node cannot run them. */
export function packagedNode() {
  const given = process.env.PACT_PACKAGED_NODE;
  if (given === undefined) return realpathSync(pinnedNode());
  if (given === 'system') return given;
  const printed = existsSync(given)
    ? (spawnSync(given, ['--version'], { encoding: 'utf8' }).stdout ?? '')
    : '';
  const [version, major, minor] = /^v(\d+)\.(\d+)\S*/.exec(printed) ?? [];
  if (version === undefined)
    fail(`"${given}" is no Node that runs on this machine: pass the path of the program, or system`, 2);
  if (Number(major) * 1000 + Number(minor) < 22_015)
    fail(`${given} is Node ${version}, and the packages need 22.15 or newer`, 2);
  return realpathSync(given);
}

/** Writes that Node to `target`, and the libraries that it finds in `../lib` next to it. */
export function writeNode(target, license) {
  const node = packagedNode();
  mkdirSync(dirname(target), { recursive: true });
  if (node === 'system') return writeFileSync(target, SYSTEM_NODE, { mode: 0o755 });
  cpSync(node, target);
  for (const [, name, path] of capture('ldd', [node]).stdout.matchAll(/^\s*(\S+) => (.*) \(0x/gm))
    if (path.startsWith(`${dirname(node)}/../lib/`))
      cpSync(realpathSync(path), join(target, '../../lib', name));
  const text = join(node, '../../LICENSE');
  if (existsSync(text)) cpSync(text, license);
  else console.error(`warning: the package lacks the license of Node, because ${text} is missing`);
}

/** Writes everything that a server needs into the new folder `tree`. The workspace must be built. */
export function writeTree(tree) {
  writeServer(tree);
  removeDevelopmentFiles(join(tree, 'dist'));
  const { name, version, license, type } = readManifest(APP);
  writeFileSync(join(tree, 'package.json'), `${JSON.stringify({ name, version, license, type }, null, 2)}\n`);
  cpSync(join(root, 'LICENSE'), join(tree, 'LICENSE'));

  writeNode(join(tree, 'runtime', 'node'), join(tree, 'runtime', 'LICENSE'));
  rmSync(join(tree, 'bin', 'pact-journal.js'));
  writeFileSync(join(tree, 'bin', 'pact-journal'), LAUNCHER);
  chmodSync(join(tree, 'bin', 'pact-journal'), 0o755);
  chmodSync(join(tree, 'deploy', 'install.sh'), 0o755);
  symlinkSync('deploy/install.sh', join(tree, 'install.sh'));
  command('chmod', ['-R', 'u=rwX,go=rX', tree]);
}

/** Writes the server's package, its dependencies in the versions of the lockfile, and the pages for operators. */
export function writeServer(tree) {
  // A flat node_modules without links, and copies instead of hard links into the package manager's store.
  const layout = ['node-linker=hoisted', 'package-import-method=copy', 'inject-workspace-packages=true'];
  const settings = layout.map((setting) => `--config.${setting}`);
  const options = ['--filter=@pact-journal/journal-server', '--prod', '--ignore-scripts', '--prefer-offline'];
  command('pnpm', [...settings, ...options, 'deploy', tree]);
  // zstd-napi is left out: a binary that was compiled here would need the glibc of this machine. Node has zstd too.
  const unused = ['.bin', '.modules.yaml', '.pnpm', '.pnpm-workspace-state-v1.json', '@types', 'zstd-napi'];
  for (const name of unused) rmSync(join(tree, 'node_modules', name), { recursive: true, force: true });
  rmSync(join(tree, 'pnpm-lock.yaml'));
  copyManual(tree);
  copyNodeFiles(tree);
  removeDevelopmentFiles(tree);
}

/** Copies the pages for operators to `docs` in `folder`. */
export function copyManual(folder) {
  const filter = (path) => !['api', 'site'].some((name) => path === join(root, 'docs', name));
  cpSync(join(root, 'docs'), join(folder, 'docs'), { recursive: true, filter });
}

/** Fills `deploy/pact-node` of the server's package in `folder`. A checkout has only a link to the launcher there. */
export function copyNodeFiles(folder) {
  const target = join(folder, 'deploy', 'pact-node');
  rmSync(target, { recursive: true, force: true });
  cpSync(join(root, 'apps', 'pact-node', 'deploy'), target, { recursive: true });
}

/** Removes types, source maps and TypeScript sources. */
function removeDevelopmentFiles(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) removeDevelopmentFiles(path);
    else if (/\.(map|[cm]?ts)$/.test(entry.name)) rmSync(path);
  }
  if (readdirSync(folder).length === 0) rmdirSync(folder);
}

function readManifest(folder) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
}
