/** `pact-journal secret exposed`: searches the history for public data that can be a secret. */
import { createHash } from 'node:crypto';
import type { JournalClient } from '@pact-journal/journal-client';
import { filePlanOf, fileTargets, type FileTarget } from '@pact-journal/journal-state/internal/commands';
import { OUTPUT_REFERENCE, summaryOf } from '@pact-journal/journal-state/internal/reasons';
import type { CliContext } from '../../context.ts';

/** The first entry that has declared a content at a path. */
interface FirstUse extends FileTarget {
  readonly sequence: number;
}

const EMPTY_FILE = `sha256:${createHash('sha256').digest('hex')}`;

const hasOutput = (text: string): boolean => !OUTPUT_REFERENCE.test(text) && summaryOf(text) !== text;

export async function listExposed({ globals, out }: CliContext, journal: JournalClient): Promise<void> {
  // Only administrators can call this. For others, the secrets would be missing below, and the list would be empty.
  await journal.secrets.status();
  const uses = new Map<string, FirstUse>();
  const secrets = new Set<string>();
  const outputs: number[] = [];
  for await (const entry of journal.entries()) {
    const { message = '', rollout, sequence } = entry;
    for (const target of fileTargets(filePlanOf(entry), (_, hash) => hash !== EMPTY_FILE))
      if (!uses.has(target.hash + target.path)) uses.set(target.hash + target.path, { ...target, sequence });
    const erased = /^erased the content (sha256:\w+)/u.exec(message)?.[1];
    if (erased !== undefined) secrets.add(erased);
    if (rollout?.step === 'undo' && rollout.failures?.some(({ output }) => hasOutput(output)))
      outputs.push(sequence);
  }
  const all = [...uses.values()];
  const readable = new Set<string>();
  const hashes = [...new Set(all.map(({ hash }) => hash))].filter((hash) => /^sha256:\w{64}$/u.test(hash));
  for await (const { hash, secret } of journal.contents(hashes, { withPublic: false, withSecrets: false }))
    (secret ? secrets : readable).add(hash);
  const secretPaths = new Set(all.filter(({ hash }) => secrets.has(hash)).map(({ path }) => path));
  const files = all
    .filter(({ hash, path }) => readable.has(hash) && secretPaths.has(path))
    .map(({ sequence, path, scopes, hash }) => ({
      sequence,
      path,
      scope: scopes[0]?.replace('/', ' ') ?? '',
      hash,
    }));

  if (globals.json) return out.json({ files, entries_with_output: outputs });
  for (const { sequence, path, scope, hash } of files)
    out.line(`entry ${String(sequence)}: ${path} of ${scope} is public: ${hash}`);
  for (const sequence of outputs.map(String))
    out.line(
      `entry ${sequence}: contains output of nodes: read it with "pact-journal show ${sequence} --json"`,
    );
  if (files.length + outputs.length === 0)
    out.line('no public version of a secret file, and no output of nodes in an entry');
}
