/** A program sends many changes at once through `journal-client`, which repeats them across kills and elections. */
import { isJournalClientError, type JournalClient } from '../../../packages/journal-client/src/index.ts';
import { Dice } from '../generators/dice.ts';
import { demand } from '../promises/ledger.ts';
import { observe, tagOf } from '../promises/observe.ts';
import type { Outcome, Run, Step } from './step.ts';

/** Sends one change. Returns the check of its receipt. */
async function send(
  { ledger }: Run,
  journal: JournalClient,
  dice: Dice,
  message: string,
): Promise<() => unknown> {
  const author = { principal: 'ann', principal_type: 'Human', role: 'pact-platform-admin' } as const;
  if (dice.chance(0.2)) {
    await journal.recordOperation({
      operation_id: message,
      operation_type: 'Exec',
      author,
      scope: { Node: dice.node() },
      detail: message,
      exit_code: 0,
      occurred_at: new Date().toISOString(),
    });
    return () => ledger.records.set(message, ledger.length);
  }
  if (dice.uses('moves', 0.1)) {
    await journal.assignNodes([dice.node()], dice.vcluster(), { message });
    return () => undefined;
  }
  const target = dice.one<Parameters<JournalClient['commit']>[0]>(
    'global',
    { vcluster: dice.vcluster() },
    { node: dice.node() },
  );
  const value = String(dice.below(1e9));
  const ttl = dice.uses('time', 0.2) ? { ttlSeconds: dice.one(900, 86_400) } : {};
  const { sequence } = await journal.commit(
    target,
    { kernel: { [dice.one('vm.swappiness', 'vm.nr_hugepages')]: value } },
    { message, ...ttl },
  );
  return () => {
    const entry = ledger.model.entries[sequence];
    demand(
      entry !== undefined && tagOf(entry) === message && entry.state_delta?.['kernel']?.[0]?.value === value,
      `an acknowledged change is not in the log: ${message}`,
    );
    ledger.count('receipts');
  };
}

/** `burst MEMBER COUNT SEED [moves] [time]`: commits of sysctls and audit records, and optionally moves and TTLs. */
export const burst: Step = async (run, [position, count, seed, ...features]) => {
  const { ledger, line, site } = run;
  const dice = new Dice(Number(seed));
  for (const name of features) dice.features.set(name, 1);
  const journal = site.client(site.memberAt(position));
  const checks: (() => unknown)[] = [];
  const one = async (_: unknown, at: number): Promise<Outcome> => {
    const message = `step-${line}.${at}`;
    try {
      checks.push(await send(run, journal, dice, message));
      return 'done';
    } catch (error) {
      site.note(`  ${message}: ${String(error)}`);
      if (!isJournalClientError(error) || error.code === 'malformed') throw error;
      if (error.code !== 'refused') return 'unknown';
      ledger.refused.add(message);
      return 'refused';
    }
  };
  const outcomes = await Promise.all(Array.from({ length: Number(count) }, one));
  await observe(run);
  for (const check of checks) check();
  return outcomes;
};
