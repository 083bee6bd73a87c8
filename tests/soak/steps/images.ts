/** Runs the real `pact-node --root` on one folder per node. */
import { spawn, type ChildProcess } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FILES, NODES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { observe, tagOf } from '../promises/observe.ts';
import { bytesOf, checkPublic, filesIn } from '../promises/secrecy.ts';
import { changedKeys, type View } from '../promises/views.ts';
import { NODE_FLAGS, type Result, type Site } from '../site/site.ts';
import type { Step } from './step.ts';

export function put(site: Site, node: string, path: string, text: string, mode = 0o644): void {
  const file = site.path('images', node, path);
  mkdirSync(dirname(file), { recursive: true });
  rmSync(file, { force: true });
  writeFileSync(file, text, { mode });
}

/** `signal` kills the program. `onStart` gets its process. */
export function pactNode(
  site: Site,
  node: string,
  args: readonly string[],
  signal = AbortSignal.timeout(120_000),
  onStart?: (child: ChildProcess) => void,
): Promise<Result> {
  const root = site.path('images', node);
  if (!existsSync(join(root, 'etc/passwd'))) {
    put(site, node, 'etc/passwd', 'root:x:0:0::/root:/bin/sh\n');
    put(site, node, 'etc/group', 'root:x:0:\n');
    put(site, node, 'etc/edited.conf', 'first line\n');
  }
  put(site, node, 'etc/pact/node.conf', `MEMBERS="${site.address(site.witness)}"\nCONFIRM_SECONDS=0\n`);
  cpSync(site.path('certs/server-ca.pem'), join(root, 'etc/pact/server-ca.pem'));
  for (const type of NODES.includes(node) ? ['pem', 'key'] : [])
    cpSync(site.path(`certs/node-${node}/client.${type}`), join(root, `etc/pact/node.${type}`));
  const child = spawn(process.execPath, [...NODE_FLAGS, site.programs.pactNode, ...args, '--root', root], {
    env: { ...process.env, PACT_TOKEN: site.token('ann') },
  });
  onStart?.(child);
  const kill = (): boolean => child.kill('SIGKILL');
  signal.addEventListener('abort', kill);
  process.once('exit', kill);
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve) => {
    child.once('close', (code) => {
      process.off('exit', kill);
      site.note(`  pact-node ${args.join(' ')} on ${node}\n    status ${String(code)}: ${output.trim()}`);
      resolve({ code: code ?? 3, stdout: output, output });
    });
  });
}

/** Returns the declared files that are in a node's folder. */
export function filesOn(site: Site, node: string): View {
  const root = site.path('images', node);
  return new Map(
    filesIn(root + FILES).map((path) => [
      `files ${path.slice(root.length)}`,
      { text: String(bytesOf(path)), mode: (statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o777 },
    ]),
  );
}

/** `node-apply NODE`: the folder must then have the same files as a fresh boot. */
export const nodeApply: Step = async (run, [node = '']) => {
  const { ledger, site } = run;
  await observe(run);
  const { length, model } = ledger;
  if ((ledger.present.get(node)?.size ?? 0) === 0) return 'skipped';
  const { code, output } = await pactNode(site, node, ['apply']);
  checkPublic(ledger, 'the log of a node', output);
  await observe(run);
  if (code > 1) return 'unknown';
  const isQuiet = model.entries.slice(length).every(({ entry_type }) => entry_type === 'DriftDetected');
  if (!isQuiet || model.scopesOf(node).some((scope) => model.emergencies.has(scope))) return 'done';
  // The last output of a template stays if it can no longer be rendered.
  const wrong = changedKeys(filesOn(site, node), ledger.present.get(node)).filter(
    (key) => key.startsWith('files ') && !output.includes(`${key} (left out`),
  );
  demand(wrong.length === 0, `pact-node leaves other files than a boot: ${node}: ${wrong.join(', ')}`);
  ledger.count('images');
  return 'done';
};

/** `node-commit NODE CONTENT secret|public`: an administrator edits a file on the node, and commits it there. */
export const nodeCommit: Step = async (run, [node = '', content = '', access = '']) => {
  const { ledger, site } = run;
  const [path, tag] = [`/etc/manual-${access}`, `step-${run.line}`];
  if (!existsSync(site.path('images', node, 'etc/pact/state/bundle'))) return 'skipped';
  ledger.remember(content, access === 'secret');
  put(site, node, path, content, access === 'secret' ? 0o600 : 0o644);
  if ((await pactNode(site, node, ['commit', path, '-m', tag])).code !== 0) return 'unknown';
  await observe(run);
  demand(
    ledger.model.entries.some((entry) => tagOf(entry) === tag),
    `an acknowledged change is not in the log: ${tag}`,
  );
  return 'done';
};
