/** `pact-journal node adopt`: commits reported facts as a variable. Templates never read a report itself. */
import { changedFacts, parseFacts, type HardwareFacts } from '@pact-journal/host-capture/internal/readers';
import type { JournalClient } from '@pact-journal/journal-client';
import { canonicalJson, nodesIn } from '@pact-journal/journal-state';
import { deltaOfDocument, NewFiles } from '@pact-journal/site-config/internal/files';
import { FACTS_PATH } from '@pact-journal/site-config/internal/plan';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { NODES_HELP, parseNodes } from '../../input/nodes.ts';
import { addWayOptions, type WayFlags } from '../../site/carry-out.ts';
import { readPresent } from '../../site/present.ts';
import { apply } from '../change/apply.ts';
import { modelsOf, readFacts } from './facts.ts';

export function registerAdopt(node: Command, context: CliContext): void {
  const command = node
    .command('adopt')
    .description(
      'Commit the hardware that nodes have reported as their variable "facts", for templates such as slurm.conf.',
    )
    .argument('<nodes>', NODES_HELP, parseNodes);
  addWayOptions(command, 'only show the changes; exit with 6 if there are any').action(
    (names: readonly string[], flags: WayFlags) =>
      withJournal(context, async (journal) => {
        const reported = await readFacts(context, journal, names);
        if (reported.size === 0)
          throw new CliError('refused', 'nothing to adopt: start these nodes with pact-node first');
        const adopted = await adoptedFacts(journal);
        const changed = [...reported].filter(([nodeId, facts]) => {
          const present = adopted.get(nodeId);
          return present === undefined || changedFacts(present, facts).length > 0;
        });
        const files = new NewFiles();
        const tables = modelsOf(new Map(changed)).map(({ facts, nodes }) => {
          const shape = [
            facts.sockets,
            facts.cores_per_socket,
            facts.threads_per_core,
            facts.memory_mib,
            facts.gpus,
          ].join('-');
          const variables = { facts: { content: `${canonicalJson({ ...facts, shape })}\n`, syntax: 'json' } };
          return {
            scope: { nodes },
            delta: deltaOfDocument(files.takeFrom({ variables }, '-', 'facts'), 'facts'),
            kinds: [],
            where: 'facts',
          };
        });
        await apply(context, journal, { id: undefined, members: [], tables }, files, {
          message: 'adopt hardware facts',
          ...flags,
        });
      }),
  );
}

/** A variable in another form counts as missing. */
async function adoptedFacts(journal: JournalClient): Promise<ReadonlyMap<string, HardwareFacts | undefined>> {
  const hashes = (await readPresent(journal)).declarations
    .filter(({ kind, item }) => kind === 'files' && item.key === FACTS_PATH)
    .flatMap(({ scope, item: { value } }) =>
      value === null ? [] : nodesIn(scope).map((nodeId) => [nodeId, value] as const),
    );
  const byHash = new Map<string, HardwareFacts | undefined>();
  for (const [Node, hash] of hashes) {
    if (byHash.has(hash)) continue;
    const { content } = await journal.file({ Node }, FACTS_PATH);
    try {
      byHash.set(hash, parseFacts({ ...(JSON.parse(new TextDecoder().decode(content)) as object) }));
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  }
  return new Map(hashes.map(([nodeId, hash]) => [nodeId, byHash.get(hash)]));
}
