/** `npm run test:replicas` scales the Kubernetes example under load, and has Porcupine check the history. It needs root, dnsmasq and Go. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildChecker } from '../chaos/checker.ts';

const directory = mkdtempSync(join(tmpdir(), 'pact-replicas-'));
const check = await buildChecker(directory);
const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];
const story = [process.execPath, join(import.meta.dirname, 'story.ts'), directory];
const { status } = spawnSync('unshare', [...namespaces, ...story], { stdio: 'inherit' });
const verdict = status === 0 ? await check(join(directory, 'history.jsonl')) : undefined;
if (verdict?.illegal.length === 0 && verdict.undecided.length === 0) {
  rmSync(directory, { recursive: true });
  console.log('the history is linearizable\n1 passed, 0 failed');
} else {
  for (const name of readdirSync(directory).filter((each) => each.endsWith('.log')))
    console.log(`${name}:\n${readFileSync(join(directory, name), 'utf8').slice(-2_000)}`);
  console.log(
    `${verdict === undefined ? 'a step has failed' : JSON.stringify(verdict)}; see ${directory}\n0 passed, 1 failed`,
  );
  process.exitCode = 1;
}
