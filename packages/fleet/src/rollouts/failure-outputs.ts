/**
 * Keeps the output of failed nodes out of the entries, which are permanent and exported. The outputs of one step
 * are a secret content, so they are encrypted and can be erased. Its entry has only summaries and the hash.
 */
import { randomUUID } from 'node:crypto';
import { OUTPUT_REFERENCE, summaryOf } from '@pact-journal/boot-files/internal/protocol';
import { entrySeq, SYSTEM_IDENTITY, type JournalCommand } from '@pact-journal/journal-state';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import {
  hashOf,
  runWithPauses,
  storeCommand,
  type WriteReceipt,
} from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';
import type { OutputFilter } from '../requests/node-output.ts';

type Step = Extract<JournalCommand, { readonly type: 'StepRollout' }>;
type Failures = NonNullable<Step['rollout']['failures']>;

/** The content, as JSON. */
interface StoredOutputs {
  /** One per failure of the entry. */
  readonly outputs: readonly { readonly text: string; readonly had_secrets: boolean }[];
  /** Without it, the hash would confirm a guessed password. */
  readonly salt: string;
}

const hashIn = (failures: Failures): string | undefined =>
  failures.map(({ output }) => OUTPUT_REFERENCE.exec(output)?.[1]).find(Boolean);

export class FailureOutputs {
  readonly #options: FleetHost;
  #storing: Promise<unknown> = Promise.resolve();

  constructor(options: FleetHost) {
    this.#options = options;
  }

  /** Commits a step, and then the outputs of its nodes. So a missing key or a full quota never holds up an undo. */
  submit(step: Step): Promise<WriteReceipt> {
    const { failures = [] } = step.rollout;
    if (failures.every(({ output }) => summaryOf(output) === output))
      return this.#options.writer.submit(step, undefined);
    const receipt = this.#submitApart(step, failures);
    this.#storing = receipt.catch(() => undefined);
    return receipt;
  }

  /** Returns a function that completes the summaries of a rollout's nodes, as far as `filter` allows. */
  async readerOf(id: number, filter: OutputFilter): Promise<(nodeId: string, text: string) => string> {
    // The rollout can take another step during the wait.
    for (let awaited; awaited !== this.#storing;) await (awaited = this.#storing);
    const byHash = new Map<
      string,
      string | ReadonlyMap<string, StoredOutputs['outputs'][number] | undefined>
    >();
    for (const failures of this.#failuresOf(id)) {
      const hash = hashIn(failures);
      if (hash === undefined) continue;
      const stored = this.#read(hash);
      byHash.set(
        hash,
        typeof stored === 'string'
          ? stored
          : new Map(
              failures.flatMap(({ nodes }, at) => nodes.map((node) => [node, stored.outputs[at]] as const)),
            ),
      );
    }
    return (nodeId, text) => {
      const stored = byHash.get(OUTPUT_REFERENCE.exec(text)?.[1] ?? '');
      if (typeof stored === 'string')
        return `${summaryOf(text.replace(OUTPUT_REFERENCE, '').trimEnd())} (the output ${stored})`.trimStart();
      return filter(nodeId, stored?.get(nodeId)?.text ?? text, stored?.get(nodeId)?.had_secrets);
    };
  }

  /** Returns the hashes of the outputs that can quote a file: all that are newer. A log can quote a file long after its removal. */
  async quoting(hash: string): Promise<readonly string[]> {
    await this.#storing;
    const all = await runWithPauses(this.#hashes());
    const { secrets } = this.#options.journal();
    return all.includes(hash)
      ? []
      : all.filter((each) => secrets.sizeOf(each) > 0 && secrets.isNewer(each, hash));
  }

  async #submitApart(step: Step, failures: Failures): Promise<WriteReceipt> {
    const { journal, keys, log, writer } = this.#options;
    const stored: StoredOutputs = {
      outputs: await runWithPauses(this.#outputsOf(failures)),
      salt: randomUUID(),
    };
    const content = Buffer.from(JSON.stringify(stored));
    const hash = await hashOf(content);
    const summaries = failures.map(({ nodes, output }) => {
      const summary = summaryOf(output);
      return { nodes, output: summary === output ? output : `${summary} (output: ${hash})`.trimStart() };
    });
    const receipt = await writer.submit(
      { ...step, rollout: { ...step.rollout, failures: summaries } },
      undefined,
    );
    try {
      await writer.submit(
        await storeCommand({ author: SYSTEM_IDENTITY, content, hash, secret: true }, journal, keys),
        undefined,
      );
    } catch (error) {
      log.warn({}, `cannot store the output of the nodes that have failed in a rollout: ${reasonOf(error)}`);
    }
    return receipt;
  }

  *#outputsOf(failures: Failures): Generator<void, StoredOutputs['outputs'], undefined> {
    const outputs: StoredOutputs['outputs'][number][] = [];
    for (const { nodes, output: text } of failures) {
      let had_secrets = false;
      for (const node of nodes) {
        had_secrets ||= this.#options.journal().secrets.secrecy.hasSecrets(node);
        yield;
      }
      outputs.push({ text, had_secrets });
    }
    return outputs;
  }

  *#hashes(): Generator<void, readonly string[], undefined> {
    const hashes: string[] = [];
    for (const id of this.#options.journal().rollouts.ids) {
      hashes.push(...this.#failuresOf(id).flatMap((failures) => hashIn(failures) ?? []));
      yield;
    }
    return hashes;
  }

  /** Returns one list per step. */
  #failuresOf(id: number): readonly Failures[] {
    const state = this.#options.journal();
    return [state.rollouts.notesOf(id), state.rollouts.endOf(id) ?? []].flat().map((sequence) => {
      const mark = state.entry(entrySeq(sequence))?.rollout;
      return mark?.step === 'start' ? [] : (mark?.failures ?? []);
    });
  }

  /** Returns the outputs, or why they are missing. */
  #read(hash: string): StoredOutputs | string {
    const state = this.#options.journal();
    try {
      const content = state.fileContent(hash);
      if (content === undefined) return state.secrets.isErased(hash) ? 'was erased' : 'was not stored';
      return JSON.parse(Buffer.from(content).toString()) as StoredOutputs;
    } catch (error) {
      return `cannot be read: ${error instanceof SyntaxError ? 'it has another format' : reasonOf(error)}`;
    }
  }
}
