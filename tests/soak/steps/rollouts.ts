/** Connects the nodes, so that rollouts make progress. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { OLDEST_RELEASE } from '../../../packages/journal-state/src/parse/rules.ts';
import { FILES, markersIn, NODES } from '../names.ts';
import { observe } from '../promises/observe.ts';
import { pactNode, put } from './images.ts';
import type { Run, Step } from './step.ts';

/** A scripted node has no jobs. */
const TURN_REPORTS: Readonly<Record<string, string>> = { drain: 'drained', prepare: 'prepared' };

/** Sends the requests of `pact-node watch` without its process. Like many parsers, its health hook quotes what it rejects. */
async function scriptedNode(
  { site }: Run,
  node: string,
  isHealthy: boolean,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const address = site.address(site.witness);
    const bundle = await site.https.send(address, '/boot/self/bundle', { node, signal });
    if (bundle.status === 200) {
      const text = gunzipSync(bundle.body).toString('latin1');
      const field = (name: string): string => new RegExp(`^${name} (\\S+)`, 'mu').exec(text)?.[1] ?? '';
      const verdict = isHealthy
        ? 'passed '
        : `failed ${btoa(`the hook health has ended with status 1\n${markersIn(text).join('\n')}`)}`;
      const id = field('(?:rollout|live)');
      const wave = id === '' ? {} : { 'pact-rollout': `${id} ${verdict}`.trim() };
      const [, entry, task = ''] = /^turn (\d+) (\w+)/mu.exec(text) ?? [];
      const turn = entry === undefined ? {} : { 'pact-turn': `${entry} ${TURN_REPORTS[task] ?? 'idle'}` };
      if (id !== '') {
        // No policy names this node as an observer, so its report must not count.
        const body = `${field('sequence')} ${field('stamp')}\nbroken job *\n`;
        const response = await site.https.send(address, '/boot/self/observed', { node, body, signal });
        if (response.status === 200) assert.equal(String(response.body), 'closed\n');
        const report = { node, body: '{"total":0,"outages":[],"isStale":false}', signal };
        assert.notEqual((await site.https.send(address, '/boot/self/slurm', report)).status, 200);
      }
      const own = {
        'if-match': `"${field('stamp')}"`,
        'pact-applied': field('sequence'),
        'pact-level': String(OLDEST_RELEASE.level),
      };
      const headers = { ...own, ...wave, ...turn };
      if ((await site.https.send(address, '/boot/self/changes', { node, headers, signal })).status === 412)
        continue;
    }
    await sleep(200);
  }
}

async function realNode({ site }: Run, node: string, isHealthy: boolean, signal: AbortSignal): Promise<void> {
  const check = isHealthy ? 'true' : `head -c 60 "$(dirname "$0")"/../../..${FILES}/*; false`;
  put(site, node, 'etc/pact/hooks/health', `#!/bin/sh\n${check}\n`, 0o755);
  await pactNode(site, node, ['watch'], signal);
}

/** Keeps all nodes connected during `work`. `real` names the node that runs `pact-node`. */
export async function withNodes(
  run: Run,
  real: string,
  isHealthy: boolean,
  work: () => Promise<void>,
): Promise<void> {
  const end = new AbortController();
  const nodes = Promise.all(
    NODES.map((node) => (node === real ? realNode : scriptedNode)(run, node, isHealthy, end.signal)),
  );
  await Promise.all([nodes, work().finally(() => end.abort())]);
}

/** `follow NODE|scripted healthy|failing [once]`: until the rollouts end or stall, or with `once` until their next step. */
export const follow: Step = async (run, [real = '', health, once]) => {
  const { ledger } = run;
  if (ledger.model.rollouts.size === 0) return 'skipped';
  await withNodes(run, real, health === 'healthy', async () => {
    for (let idle = 0; ledger.model.rollouts.size > 0 && idle < (NODES.includes(real) ? 16 : 6); idle += 1) {
      const { length } = ledger;
      await sleep(250);
      await observe(run);
      if (ledger.length > length) idle = once === undefined ? 0 : Infinity;
    }
  });
  return 'done';
};
