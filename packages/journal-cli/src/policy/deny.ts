/** `pact-journal policy deny`: rejects or withdraws changes that wait for a second person. */
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { withJournal } from '../connection/journal.ts';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { changeEach } from '../input/each-node.ts';
import { addAuthorOptions, authorOf } from '../options.ts';
import { formatCount } from '../output/tables.ts';
import { printDecision, type DecisionFlags } from './approvals.ts';

interface DenyFlags extends DecisionFlags {
  readonly by?: string;
  readonly all?: boolean;
}

/** A listed request can end in one of these ways before its turn. */
const ENDED: readonly (string | undefined)[] = ['approvalDecided', 'approvalExpired'];

export function registerDeny(policy: Command, context: CliContext): void {
  const command = policy
    .command('deny')
    .description('Reject changes that wait for approval, or withdraw your own.')
    .argument('[approval...]', 'their ids from "policy approvals"; "show" prints a change')
    .option('--by <person>', 'all requests of this author, as "policy approvals" or an alarm names it')
    .option('--all', 'all requests that "policy approvals" lists')
    .option('-m, --message <text>', 'why');
  addAuthorOptions(command).action((given: readonly string[], flags: DenyFlags) => {
    if ([given[0], flags.by, flags.all].filter((each) => each !== undefined).length !== 1)
      throw new CliError('usage', 'pass either ids from "policy approvals", or --by PERSON, or --all');
    return withJournal(context, async (journal) => {
      const ids = given.length > 0 ? [...new Set(given)] : await waiting(context, journal, flags.by);
      const reject = (id: string): Promise<boolean> =>
        journal.decideApproval(id, 'rejected', authorOf(flags), flags.message).then(
          () => true,
          (error: unknown) => {
            if (given.length === 0 && isJournalClientError(error) && ENDED.includes(error.validationCode))
              return false;
            throw error;
          },
        );
      const { done, failure } = await changeEach(
        ids,
        (id) => `approval ${id}`,
        reject,
        undefined,
        'requests',
      );
      const rejected = done.flatMap(({ item, result }) => (result ? [item] : []));
      if (context.globals.json) for (const id of rejected) printDecision(context, id, 'rejected');
      else if (rejected.length === 1) context.out.line(`approval ${rejected.join()} rejected`);
      else context.out.line(`${formatCount(rejected.length)} requests rejected`);
      if (failure !== undefined) throw failure;
    });
  });
}

async function waiting(
  { out }: CliContext,
  journal: JournalClient,
  by: string | undefined,
): Promise<readonly string[]> {
  await out.names.load(journal);
  const ids = (await journal.approvals())
    .filter(({ requester }) => by === undefined || [requester, out.names.of(requester)].includes(by))
    .map(({ approval_id }) => approval_id);
  if (by !== undefined && ids.length === 0)
    out.warn(`no request of ${by} waits: "pact-journal policy approvals" lists the authors`);
  return ids;
}
