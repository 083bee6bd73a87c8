/** `pnpm test:long replicas` runs the Kubernetes example with wrong DNS records and lost majorities, and has Porcupine check the history. It needs root, dnsmasq and Go. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildChecker } from '../chaos/checker.ts';
import { conclude } from './conclude.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-replicas-'));
const check = await buildChecker(directory);
const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];
const story = [process.execPath, join(import.meta.dirname, 'story.ts'), directory];
const { status } = spawnSync('unshare', [...namespaces, ...story], { stdio: 'inherit' });
const verdict = status === 0 ? await check(join(directory, 'history.jsonl')) : undefined;
conclude(verdict, directory);
