/** Checks that the history, its searches and conflicts reveal neither secrets nor the contents of other virtual clusters. */
import { writeFileSync } from 'node:fs';
import { FILES, markersIn, NODES } from '../names.ts';
import { demand, type Ledger } from '../promises/ledger.ts';
import { checkPublic } from '../promises/secrecy.ts';
import type { Run } from './step.ts';

/** She can read only the virtual cluster `v`. */
const VIEWER = 'vera';

const LINES = [
  ...['log --patch -n 15', 'timeline', 'export', `history files ${FILES}/s`],
  ...NODES.slice(0, 3).flatMap((node) =>
    [
      'blame',
      'get variables rack',
      'history variables rack',
      `history files ${FILES}/s`,
      `history files ${FILES}/t`,
      'export --effective',
    ].map((line) => `${line} --node=${node}`),
  ),
];

/** Returns the markers of the contents that the log has only for `w`. */
function foreignMarkers({ contents, model }: Ledger): readonly string[] {
  const parts = model.entries.flatMap((entry) => [entry, ...(entry.change?.values ?? [])]);
  const textOf = (isForeign: boolean): string =>
    JSON.stringify(
      parts
        .filter(({ scope }) => (scope !== 'Global' && scope.VCluster === 'w') === isForeign)
        .map((part) => [part.state_delta, 'node_values' in part && part.node_values]),
    );
  const [foreign, others] = [textOf(true), textOf(false)];
  // The rollback of a node can make the values of its previous virtual cluster its own, without naming them.
  if (
    model.entries.some(
      ({ entry_type, scope }) =>
        entry_type === 'Rollback' && scope !== 'Global' && scope.VCluster === undefined,
    )
  )
    return [];
  return [...contents].flatMap(([hash, text]) =>
    foreign.includes(hash) && !others.includes(hash) ? markersIn(text) : [],
  );
}

/** Plans a site that would overwrite the files of a scope, as root and as the operator of `v`. */
async function checkConflicts({ ledger, site }: Run, foreign: readonly string[]): Promise<void> {
  const path = site.path('conflicting.json');
  const files = Object.fromEntries(
    ['a', 'b', 's', 't'].map((name) => [`${FILES}/${name}`, { content: 'other' }]),
  );
  for (const scope of [
    { global: { files } },
    { vclusters: { v: { files } } },
    { vclusters: { w: { files } } },
  ]) {
    writeFileSync(path, JSON.stringify({ name: 'conflicting', on_conflict: 'refuse', ...scope }));
    for (const person of ['root', 'olga']) {
      const { output } = await site.run(['apply', path, '--plan', '--create'], person);
      checkPublic(ledger, 'a conflict', output);
      if (!output.includes('would overwrite')) continue;
      const isForeign =
        output.includes('(vcluster w)') || markersIn(output).some((each) => foreign.includes(each));
      demand(person === 'root' || !isForeign, `a conflict reveals another virtual cluster: ${output}`);
      ledger.count('conflicts');
    }
  }
}

/** Even root gets a secret only by asking for its file, and no search finds one. */
export async function checkReadings(run: Run): Promise<void> {
  const { ledger, site } = run;
  const foreign = foreignMarkers(ledger);
  for (const person of ['root', VIEWER]) {
    const hidden = person === VIEWER ? foreign : [];
    if (ledger.secrets.size + hidden.length === 0) continue;
    for (const line of LINES) {
      const { output } = await site.run(line.split(' '), person);
      checkPublic(ledger, `an answer for people: ${line}`, output);
      const leaked = markersIn(output).find((marker) => hidden.includes(marker));
      demand(leaked === undefined, `a content of another virtual cluster is in ${line}: ${leaked ?? ''}`);
    }
    for (const marker of [...[...ledger.secrets].slice(-5), ...hidden.slice(-3)])
      for (const scope of [[], ['--inherited', '--vcluster=v']]) {
        const { code, stdout } = await site.run(['--json', 'log', `--grep=${marker}`, ...scope], person);
        const isSecret = ledger.secrets.has(marker);
        demand(
          stdout === '',
          `a search finds ${isSecret ? 'a secret' : 'a content of another virtual cluster'}: ${marker}`,
        );
        if (code === 0)
          ledger.count(isSecret ? 'searches for secrets' : 'searches in other virtual clusters');
      }
  }
  if (ledger.secrets.size + foreign.length > 0) await checkConflicts(run, foreign);
}
