/** Asks the journal which new contents replace or override secrets, before a command previews or uploads them. */
import type { JournalClient } from '@pact-journal/journal-client';
import type { Declaration } from '@pact-journal/journal-state';
import { fileTargets, type FilePlan } from '@pact-journal/journal-state/internal/commands';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import { deltaFrom } from '@pact-journal/site-config/internal/plan';
import { CliError } from '../errors.ts';

/**
 * Marks these contents as secret, and returns notes for the user. Throws if the user must decide. `declared`: the
 * present files, if the plan omits unchanged ones.
 */
export async function keepSecrets(
  journal: JournalClient,
  files: NewFiles,
  plan: FilePlan,
  declared: readonly Declaration[] = [],
): Promise<readonly string[]> {
  const { contents } = files;
  if (contents.size === 0) return [];
  const isSecret = (hash: string): boolean => contents.get(hash)?.secret === true;
  const all = fileTargets(plan, (_, hash) => (contents.get(hash)?.content.length ?? 0) > 0);
  const missing = new Set(
    (declared.length === 0 ? [] : await files.missing(journal)).map(({ hash }) => hash),
  );
  const parts = declared
    .filter(({ item }) => missing.has(item.value ?? ''))
    .map((each) => ({
      scope: each.group === undefined ? each.scope : { Group: each.group },
      delta: deltaFrom([each]),
    }));
  const changed = all.filter(({ hash }) => !isSecret(hash));
  const open = [...changed, ...fileTargets({ parts }, (_, hash) => !isSecret(hash))];
  const paths = new Set(open.map(({ path }) => path));
  // Nothing overrides the file of a node.
  const secrets = all.filter(
    ({ hash, path, scopes }) => isSecret(hash) && paths.has(path) && !scopes[0]?.startsWith('node/'),
  );
  const verdicts = await journal.secrets.verdicts(open, secrets);
  const kept = new Set<string>();
  for (const [at, { hash, path }] of open.entries()) {
    const verdict = verdicts[at];
    if (verdict === undefined) break;
    if (verdict.refusal !== '' && contents.get(hash)?.notSecret !== true)
      throw new CliError('refused', verdict.refusal);
    files.noteVerdict(hash, verdict.secret);
    if (at < changed.length && isSecret(hash)) kept.add(path);
  }
  const unprotected = changed.filter(({ hash }) => !isSecret(hash) && contents.get(hash)?.notSecret !== true);
  // In a site with some secrets, the option has had its effect.
  const isUseless = files.allowsSecrets && ![...contents.keys()].some(isSecret);
  return [
    ...about(kept, 'stored as a secret, because it replaces or overrides one'),
    ...about(
      new Set(isUseless ? unprotected.map(({ path }) => path) : []),
      'stays public despite --allow-secret, because it does not look like a secret: use "set --secret" or secret = true',
    ),
  ];
}

function about([first, ...others]: ReadonlySet<string>, note: string): readonly string[] {
  return first === undefined
    ? []
    : [`${first}${others.length > 0 ? ` and ${String(others.length)} more` : ''}: ${note}`];
}
