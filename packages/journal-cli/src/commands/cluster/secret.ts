/** `pact-journal secret`: encrypts secret files, and erases contents. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { confirm } from '../../input/confirm.ts';
import { createKeyFile, readKeyFile } from '../../input/key-file.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { printFields } from '../../output/tables.ts';
import { listExposed } from './secret-exposed.ts';

type Status = Awaited<ReturnType<JournalClient['secrets']['status']>>;
type Member = Status['members'][number];

interface Outcome {
  readonly status: Status;
  /** Why the work is not finished. */
  readonly problems: readonly string[];
}

interface EraseFlags extends AuthorFlags {
  readonly lostKey?: string;
  readonly message: string;
  readonly yes?: true;
}

const POLL_MS = 250;
/** A command stops waiting if nothing has changed for this long. The members continue without it. */
const STALLED_MS = 120_000;

export function register(program: Command, context: CliContext): void {
  const secret = program.command('secret').description('Encrypt secret files, and erase contents.');
  const encrypt = secret
    .command('encrypt')
    .description(
      'Encrypt all secrets with a key, and remove the old copies from the members. Run it with a new file to rotate the key.',
    )
    .argument('<key-file>', 'the key; a new one is created if the file does not exist');
  addAuthorOptions(encrypt).action((path: string, flags: AuthorFlags) =>
    withJournal(context, async (journal) => {
      // A journal of the library, or a caller without the right, must not leave a useless key.
      const before = await journal.secrets.status();
      if (await createKeyFile(path))
        context.out.note(
          `created the key ${path}: keep it apart from the backup, because a restore needs it`,
        );
      const keyId = await journal.secrets.useKey(await readKeyFile(path), authorOf(flags));
      const outcome = await settled(journal, true);
      const old =
        before.keyId === ''
          ? 'the earlier secrets without encryption'
          : 'secrets with earlier keys, or without encryption';
      await report(context, journal, outcome, {
        done: `all secrets are encrypted with the key ${keyId}`,
        old,
      });
    }),
  );

  secret
    .command('add-key')
    .description('Give a key to all members, for example after a restore.')
    .argument('<key-file>', 'the file that "secret encrypt" has used')
    .action(async (path: string) => {
      const key = await readKeyFile(path);
      await withJournal(context, async (journal) => {
        const { keyId, failures, isNeeded, missingKeyIds } = await journal.secrets.addKey(key);
        for (const failure of failures) context.out.warn(`${failure}; it gets the key when it is back`);
        if (context.globals.json)
          context.out.json({ key_id: keyId, failures, missing_key_ids: missingKeyIds });
        else context.out.line(`added the key ${keyId}`);
        if (missingKeyIds.length === 0) return;
        const missing = `the key ${missingKeyIds.join(', ')} is still missing: run "secret add-key" with its file`;
        if (!isNeeded) throw new CliError('failed', `no secret needs the key ${keyId}, and ${missing}`);
        context.out.warn(missing);
      });
    });

  const erase = secret
    .command('erase')
    .description('Remove one content from the members for good. The history keeps its hash.')
    .argument('[hash]', 'the content: the value of the file in "history files PATH --json"')
    .option('--lost-key <id>', 'instead of one content: all unused contents that need this lost key')
    .option('-m, --message <text>', 'the reason, for the log', '')
    .option('-y, --yes', 'do not ask');
  addAuthorOptions(erase).action(async (hash: string | undefined, flags: EraseFlags) => {
    const { lostKey: key } = flags;
    if ((hash === undefined) === (key === undefined))
      throw new CliError('usage', 'pass either a hash or --lost-key ID');
    if (key !== undefined)
      return withJournal(context, (journal) => eraseWithKey(context, journal, key, flags));
    if (hash === undefined || !/^sha256:[0-9a-f]{64}$/u.test(hash))
      throw new CliError(
        'usage',
        'a hash is "sha256:" and 64 hexadecimal digits: see "history files PATH --json"',
      );
    if (flags.yes !== true) await confirm(context, `Erase ${hash}? No rollback can bring it back.`);
    await withJournal(context, async (journal) => {
      const sequence = await journal.secrets.erase(hash, authorOf(flags), flags.message);
      const done =
        sequence === undefined ? `${hash} is erased` : `erased ${hash} with entry ${String(sequence)}`;
      await report(context, journal, await settled(journal), { done, old: 'this content' });
    });
  });

  secret
    .command('exposed')
    .description('List public versions of secret files, and entries with the output of nodes.')
    .action(() => withJournal(context, (journal) => listExposed(context, journal)));

  secret
    .command('status')
    .description('Show how secrets are stored, and which keys the members lack.')
    .action(() =>
      withJournal(context, async (journal) => {
        const status = await journal.secrets.status();
        if (context.globals.json) return context.out.json(statusJson(status));
        const { keyId, keys, members, plainContents, erasedContents, filesWithoutKey } = status;
        printFields(context.out, [
          [
            'encryption',
            keyId === '' ? 'off: run "pact-journal secret encrypt KEY-FILE"' : `on, with the key ${keyId}`,
          ],
          ...keys.map((key) => [`contents with key ${key.keyId}`, String(key.contents)] as const),
          ['secrets without encryption', String(plainContents)],
          ['erased contents', String(erasedContents)],
          ...members.map(
            (member) => [`member ${String(member.id)}`, problemOf(status, member) ?? 'ok'] as const,
          ),
          ...filesWithoutKey.map((file) => ['needs a missing key', file] as const),
          ...status.contentsWithoutKey.map((it) => [`unused, needs the key ${it.keyId}`, it.hash] as const),
        ]);
      }),
    );
}

const isLost = ({ members }: Status, keyId: string): boolean =>
  members.every(({ answered, missingKeyIds }) => !answered || missingKeyIds.includes(keyId));

async function eraseWithKey(
  context: CliContext,
  journal: JournalClient,
  keyId: string,
  flags: EraseFlags,
): Promise<void> {
  let status = await journal.secrets.status();
  if (!isLost(status, keyId) || status.members.some(({ answered }) => !answered))
    throw new CliError(
      'refused',
      `--lost-key: not all members report that they lack the key ${keyId}: see "pact-journal secret status"`,
    );
  if (flags.yes !== true)
    await confirm(
      context,
      `Erase all unused contents with the key ${keyId}? No rollback can bring them back.`,
    );
  for (;;) {
    const unused = status.contentsWithoutKey.filter((each) => each.keyId === keyId);
    if (unused.length === 0) break;
    for (const { hash } of unused) await journal.secrets.erase(hash, authorOf(flags), flags.message);
    status = await journal.secrets.status();
  }
  await report(context, journal, await settled(journal), {
    done: `erased the unused contents with the key ${keyId}`,
    old: 'these contents',
  });
  if (!isLost(status, keyId)) return;
  const remedy =
    status.keyId === keyId
      ? 'run "secret encrypt" with a new file'
      : `set or unset ${status.filesWithoutKey.join(', ')}`;
  throw new CliError('failed', `the key ${keyId} is still in use: ${remedy}, and repeat this command`);
}

const unsealedCount = ({ keyId, keys, plainContents }: Status): number =>
  keys.reduce((sum, key) => sum + (key.keyId === keyId ? 0 : key.contents), plainContents);

function problemOf({ removals }: Status, member: Member): string | undefined {
  if (!member.answered) return 'does not answer, and can still have old copies';
  if (member.missingKeyIds.length > 0) return `lacks the key ${member.missingKeyIds.join(', ')}`;
  return member.finishedRemovals < removals ? 'still has old copies' : undefined;
}

/** Waits until all members have removed their old copies. Returns problems if a member is down, or if there is no progress. */
async function settled(journal: JournalClient, reseals = false): Promise<Outcome> {
  let [known, sinceMs] = ['', 0];
  for (;;) {
    const status = await journal.secrets.status();
    const { members, removals } = status;
    const left = reseals ? unsealedCount(status) : 0;
    const lost = status.keys.filter(({ keyId }) => isLost(status, keyId));
    const unreadable = lost.reduce((sum, { contents }) => sum + contents, 0);
    const isIdle =
      left <= unreadable && members.every((it) => !it.answered || it.finishedRemovals >= removals);
    if (isIdle && left === 0 && members.every(({ answered }) => answered)) return { status, problems: [] };
    const text = JSON.stringify(status);
    if (text !== known) [known, sinceMs] = [text, performance.now()];
    if (isIdle || performance.now() - sinceMs > STALLED_MS) {
      const problems = members.flatMap((member) => {
        const problem = problemOf(status, member);
        return problem === undefined ? [] : `member ${String(member.id)} ${problem}`;
      });
      if (left > 0) problems.unshift(`${String(left)} secrets do not have the new key yet`);
      for (const { keyId } of lost)
        problems.push(
          `if the key ${keyId} is lost, set its files again, and run "secret erase --lost-key ${keyId}"`,
        );
      return { status, problems };
    }
    await sleep(POLL_MS);
  }
}

const statusJson = (status: Status): object => ({
  key_id: status.keyId || null,
  keys: status.keys.map(({ keyId, contents }) => ({ key_id: keyId, contents })),
  plain_contents: status.plainContents,
  erased_contents: status.erasedContents,
  members: status.members.map((member) => ({ id: member.id, problem: problemOf(status, member) ?? null })),
  files_without_key: status.filesWithoutKey,
  contents_without_key: status.contentsWithoutKey.map(({ hash, keyId }) => ({ hash, key_id: keyId })),
});

/** Prints the result, and renews the backup. Then throws if the work is not finished. */
async function report(
  context: CliContext,
  journal: JournalClient,
  { status, problems }: Outcome,
  { done, old }: { readonly done: string; readonly old: string },
): Promise<void> {
  if (context.globals.json) context.out.json(statusJson(status));
  else if (problems.length === 0) context.out.line(`${done}; no member has an old copy`);
  if (status.removals > 0) await renewBackup(context, journal, status.backupUrl, old);
  if (problems.length > 0)
    throw new CliError(
      'failed',
      `recorded, but not finished: ${problems.join('; ')}. The members continue by themselves: see "pact-journal secret status"`,
    );
}

/** Creates a restore point without the old data, and warns that the earlier ones contain it. */
async function renewBackup(
  context: CliContext,
  journal: JournalClient,
  backupUrl: string,
  old: string,
): Promise<void> {
  if (backupUrl === '')
    return context.out.warn(
      `earlier backups and copies of a data directory can still contain ${old}: delete them`,
    );
  context.out.warn(
    `${backupUrl} still contains ${old}, until backup.keep_age and backup.keep_count remove the earlier restore points. ` +
      'To end this now, set backup.url to an empty store on all members, run "pact-journal backup start", ' +
      'copy the folder archive/ of the old store there if it has one, and delete the old store',
  );
  await journal.createBackup();
}
