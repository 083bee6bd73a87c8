/** Verifies a running journal. It reads and hashes every entry and operation. */
import { hash } from 'node:crypto';
import { canonicalJson, type ArchivedRange, type EntrySeq } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { withLocalReads } from '../connection/journal.ts';
import { verifyOverlay } from '../boots/overlay-verification.ts';
import { compareReplicas, responds } from '../members/replicas.ts';
import { archiveDetails, normal, report, type Chain } from './report.ts';

/** Stands for the predecessor of the first entry: the hash of an empty text. */
const EMPTY_HASH = `sha256:${hash('sha256', '', 'hex')}`;
const COMPARE_TIMEOUT_MS = 10_000;

export async function verifyJournal(context: CliContext, expect: string | undefined): Promise<void> {
  await withLocalReads(context, async (journal) => {
    const status = await journal.status();
    const before = await journal.digest();
    const findings: string[] = [];
    const expected = expect === undefined ? undefined : normal(expect);
    let expectedAt: number | undefined;
    const entries = await follow(
      'entry',
      before.entries === 0 ? [] : journal.entries({ to_sequence: (before.entries - 1) as EntrySeq }),
      ({ sequence }) => sequence,
      findings,
      {
        visit: (text, sequence) => {
          if (text === expected) expectedAt = sequence;
        },
      },
    );
    let archive: readonly ArchivedRange[] = [];
    const operations = await follow(
      'operation',
      journal.operations({
        onArchived: (parts) => {
          archive = parts;
        },
      }),
      ({ audit_sequence }) => audit_sequence,
      findings,
      { start: () => archive.at(-1) },
    );
    if (entries.count !== before.entries || entries.headHash !== before.head_hash)
      findings.push(
        `the chain ends with ${entries.headHash} after ${String(entries.count)} entries, but the member reports ${before.head_hash} after ${String(before.entries)}`,
      );
    const overlays = await checkOverlays(journal, findings);
    const { said: replicas, unchecked } = await compareAll(context, findings);
    for (const alarm of status.alarms)
      if (alarm.code === 'digestMismatch' || alarm.code === 'replicaDiffers') findings.push(alarm.message);
    const chain: Chain = {
      entries: entries.count,
      operations: operations.count,
      headHash: entries.headHash,
      digest: before.digest,
      find: (text) => (text === expected ? expectedAt : undefined),
    };
    report(
      context,
      {
        target: context.globals.endpoints.join(','),
        kind: 'journal',
        clusterId: status.cluster_id,
        findings,
        unchecked,
        chain,
        details: [
          ['overlays', `${String(overlays)} match the declared configuration`],
          ['replicas', replicas.length === 0 ? 'one' : replicas.join('; ')],
          ...archiveDetails(archive),
        ],
        fields: { overlays, replicas },
      },
      expect,
    );
  });
}

interface Hashed {
  readonly hash: string;
}

/** Recomputes a chain. Stops at the first error. `start` returns the archived beginning, once the first item has arrived. */
async function follow<Item extends Hashed>(
  what: string,
  items: AsyncIterable<Item> | Iterable<Item>,
  sequenceOf: (item: Item) => number,
  findings: string[],
  {
    visit,
    start,
  }: {
    readonly visit?: (hash: string, sequence: number) => void;
    readonly start?: () => ArchivedRange | undefined;
  },
): Promise<{ readonly count: number; readonly headHash: string }> {
  let headHash = EMPTY_HASH;
  let count = 0;
  for await (const item of items) {
    const archived = count === 0 ? start?.() : undefined;
    if (archived !== undefined) [headHash, count] = [archived.hash, archived.end];
    const { hash: claimed, ...rest } = item;
    const actual = `sha256:${hash('sha256', headHash + canonicalJson(rest), 'hex')}`;
    if (sequenceOf(item) !== count || actual !== claimed) {
      findings.push(`${what} ${String(sequenceOf(item))} has a wrong hash`);
      break;
    }
    headHash = claimed;
    visit?.(claimed, count);
    count += 1;
  }
  return { count, headHash };
}

async function checkOverlays(journal: JournalClient, findings: string[]): Promise<number> {
  let count = 0;
  for await (const { vcluster_id: vclusterId, stale } of journal.overlays()) {
    if (stale) continue;
    try {
      await verifyOverlay(journal, vclusterId);
      count += 1;
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== 'damaged') throw error;
      findings.push(error.message);
    }
  }
  return count;
}

/** Compares the state of every member with the first one that responds, at the same log index. */
async function compareAll(
  context: CliContext,
  findings: string[],
): Promise<{ readonly said: readonly string[]; readonly unchecked: readonly string[] }> {
  const members = await withLocalReads(context, (journal) => journal.members());
  const results = await Promise.all(members.map(async (member) => responds(context, member)));
  const answering = members.filter((_member, at) => results[at] === true);
  const unchecked = members.flatMap(({ id }, at) =>
    results[at] === true ? [] : [`member ${String(id)} does not respond, so its state was not compared`],
  );
  const said: string[] = [];
  const [first, ...others] = answering;
  if (first === undefined) return { said, unchecked };
  for (const other of others) {
    const pair = `member ${String(first.id)} and member ${String(other.id)}`;
    const comparison = await compareReplicas(context, first, other, COMPARE_TIMEOUT_MS);
    if (comparison === 'differ') findings.push(`the states of ${pair} differ at the same log index`);
    if (comparison === 'not comparable') unchecked.push(`${pair} were never at the same log index`);
    said.push(`${pair}: ${comparison}`);
  }
  return { said, unchecked };
}
