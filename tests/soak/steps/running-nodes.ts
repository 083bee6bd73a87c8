/** Real `pact-node watch` processes that keep running while the journal is restored. */
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { journal } from '../../../packages/journal-proto/src/index.ts';
import { FILES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { observe, tagOf } from '../promises/observe.ts';
import { changedKeys } from '../promises/views.ts';
import { command } from './command.ts';
import { filesOn, pactNode, put } from './images.ts';
import type { Run } from './step.ts';

const RUNNING = ['n1', 'n3'];
const SYSCTLS = ['vm/swappiness', 'vm/nr_hugepages', 'fs/file-max'];
/** A node that misses a restore would notice it only at its hourly comparison. */
const PATIENCE_MS = 90_000;

export class RunningNodes {
  readonly #run: Run;
  readonly #end = new AbortController();
  readonly #processes: ChildProcess[] = [];
  readonly #ended: Promise<unknown>;

  constructor(run: Run) {
    this.#run = run;
    this.#ended = Promise.all(
      RUNNING.map((node) => {
        // A node that cannot set a sysctl keeps fetching its bundle, which would hide a missed restore.
        for (const path of SYSCTLS) put(run.site, node, `proc/sys/${path}`, '0\n');
        put(run.site, node, 'etc/pact/hooks/health', '#!/bin/sh\n', 0o755);
        return pactNode(run.site, node, ['watch'], this.#end.signal, (child) => this.#processes.push(child));
      }),
    );
  }

  /** Commits a file for the nodes. Returns its entry, or undefined if it was refused or needs an approval. */
  async commit(content: string): Promise<number | undefined> {
    const run = this.#run;
    const change = ['set', 'files', `${FILES}/restored`, `--content=${content}-${run.line}`, '--global'];
    await command(run, ['ann@0', ...change]);
    return run.ledger.model.entries.find(
      (entry) => entry.entry_type === 'Commit' && tagOf(entry) === `step-${run.line}`,
    )?.sequence;
  }

  /** The nodes cannot reconnect before `work` has ended. Afterward, they must get the present configuration by themselves. */
  async whilePaused(work: () => Promise<void>): Promise<void> {
    for (const child of this.#processes) child.kill('SIGSTOP');
    await observe(this.#run);
    await work();
    for (const child of this.#processes) child.kill('SIGCONT');
    await this.expectCurrent();
  }

  /** Waits until each node has the same files as a fresh boot, and waits for the next change. */
  async expectCurrent(): Promise<void> {
    for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(200)) {
      await observe(this.#run);
      const settled = await this.#settledNodes();
      const nodes = RUNNING.filter((node) => this.#getsChanges(node));
      const wrong = nodes.flatMap((node) => this.#wrongFiles(node));
      if (wrong.length === 0 && nodes.every((node) => settled.includes(node))) return;
      demand(wrong.length > 0 || performance.now() < endMs, 'a running node does not become current');
      demand(performance.now() < endMs, `a running node keeps other files than a boot: ${wrong.join(', ')}`);
    }
  }

  async stop(): Promise<void> {
    this.#end.abort();
    await this.#ended;
  }

  /** Returns the nodes that have finished their run, as `--wait` sees them. A node paused earlier would fetch again anyway. */
  async #settledNodes(): Promise<readonly string[]> {
    const { site } = this.#run;
    const { APPLIED, PROBLEM } = journal.NodeProgress;
    const groups = await site
      .journal(site.witness)
      .changes.progress([])
      .catch(() => []);
    return groups.flatMap(({ nodeIds, progress }) =>
      progress === APPLIED || progress === PROBLEM ? nodeIds : [],
    );
  }

  #getsChanges(node: string): boolean {
    const { model, present } = this.#run.ledger;
    return (
      (present.get(node)?.size ?? 0) > 0 &&
      !model.scopesOf(node).some((scope) => model.emergencies.has(scope))
    );
  }

  #wrongFiles(node: string): readonly string[] {
    const { ledger, site } = this.#run;
    const booted = ledger.present.get(node);
    // A file that a boot leaves out can stay, such as a template that can no longer be rendered.
    return changedKeys(filesOn(site, node), booted)
      .filter((key) => key.startsWith('files ') && (booted?.has(key) === true || key.endsWith('/restored')))
      .map((key) => `${node}: ${key}`);
  }
}
