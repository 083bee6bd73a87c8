/** `pnpm test:long kubernetes` runs the example's recipe on real Kubernetes. It needs root, mmdebstrap, micromamba and Go. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { capture, fail } from '../../scripts/lib/workspace.mjs';
import { buildChecker } from '../chaos/checker.ts';
import { conclude } from '../replicas/conclude.ts';
import { buildMachine } from './machine.ts';
import { runUnprivileged } from './namespaces.ts';

if (process.getuid?.() !== 0) fail('mapping the IDs of a user namespace needs root: run this with sudo');
if (capture('micromamba', ['--version']).code !== 0)
  fail('Kubernetes comes from conda-forge: install micromamba on this host');

const directory = mkdtempSync(join(tmpdir(), 'pact-kubernetes-'));
chmodSync(directory, 0o711);
const check = await buildChecker(directory);
const machine = buildMachine(directory);
const hasPassed = await runUnprivileged(machine, ['node', '/test/story.mjs']);
const verdict = hasPassed ? await check(join(machine, 'test/history.jsonl')) : undefined;
conclude(verdict, directory, 'machine/{test,var/log/pods/*/*}/*.log');
