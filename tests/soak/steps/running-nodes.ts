/** Real `pact-node watch` processes that keep running while the journal is restored. */
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { FILES } from '../names.ts';
import { demand } from '../promises/ledger.ts';
import { observe, tagOf } from '../promises/observe.ts';
import { changedKeys } from '../promises/views.ts';
import { command } from './command.ts';
import { filesOn, pactNode, put } from './images.ts';
import type { Run } from './step.ts';

const RUNNING = ['n1', 'n3'];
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

  /** Waits until each node has the same files as a fresh boot. */
  async expectCurrent(): Promise<void> {
    for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(200)) {
      await observe(this.#run);
      const wrong = RUNNING.flatMap((node) => this.#wrongFiles(node));
      if (wrong.length === 0) return;
      demand(performance.now() < endMs, `a running node keeps other files than a boot: ${wrong.join(', ')}`);
    }
  }

  async stop(): Promise<void> {
    this.#end.abort();
    await this.#ended;
  }

  #wrongFiles(node: string): readonly string[] {
    const { ledger, site } = this.#run;
    const { model, present } = ledger;
    const booted = present.get(node);
    if (!booted?.size || model.scopesOf(node).some((scope) => model.emergencies.has(scope))) return [];
    // A file that a boot leaves out can stay, such as a template that can no longer be rendered.
    return changedKeys(filesOn(site, node), booted)
      .filter((key) => key.startsWith('files ') && (booted.has(key) || key.endsWith('/restored')))
      .map((key) => `${node}: ${key}`);
  }
}
