/**
 * Gets a binary of zstd-napi after an installation: downloads the published one, else compiles it if this machine has
 * a compiler. Without either, @pact-journal/zstd uses the zstd that is built into Node, so this never fails.
 */
import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { capture, pinnedNode, root } from './lib/workspace.mjs';

const DOWNLOAD_TIMEOUT_MS = 15_000;
/** Node 20 crashes on a binary for a newer version of Node-API. */
const NODE_API = '--napi_build_version=9';
const directory = join(root, 'packages', 'zstd', 'node_modules', 'zstd-napi');
const binary = join(directory, 'build', 'Release', 'binding.node');

if (existsSync(directory) && !existsSync(binary) && !download() && !compile())
  console.log(
    'zstd-napi has no binary for this machine and cannot be compiled; using the zstd built into Node.',
  );

function download() {
  const { resolve } = createRequire(realpathSync(join(directory, 'package.json')));
  const installer = resolve('prebuild-install/bin.js');
  return succeeds([installer, '--runtime=napi'], { timeout: DOWNLOAD_TIMEOUT_MS });
}

function compile() {
  const headers = headersDirectory();
  const nodeGyp = join(root, 'node_modules', 'node-gyp', 'bin', 'node-gyp.js');
  const options = ['--release', `--nodedir=${headers}`, `--jobs=${availableParallelism()}`];
  return headers !== undefined && succeeds([nodeGyp, 'rebuild', NODE_API, ...options]);
}

function succeeds(args, options = {}) {
  return capture(pinnedNode(), args, { cwd: directory, ...options }).code === 0 && existsSync(binary);
}

/** Returns the folder of Node's headers. The binary runs on every version of Node, because it uses Node-API. */
function headersDirectory() {
  const candidates = [pinnedNode(), process.execPath].map((node) => dirname(dirname(node)));
  return candidates.find((candidate) => existsSync(join(candidate, 'include', 'node', 'node_api.h')));
}
