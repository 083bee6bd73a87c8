/** The parts of an entry that changes several scopes: moves, groups, and the values of each scope. */
import type { JSX } from 'preact';
import { partsOf } from '../../../../packages/journal-state/src/config/change-parts.ts';
import { foldNames } from '../../../../packages/journal-state/src/parse/fold-names.ts';
import { formatScope } from '../../../../packages/journal-state/src/parse/scope.ts';
import type { ConfigEntry } from '../answers.ts';
import { counted } from '../format.ts';
import { Difference } from '../parts.tsx';

export { formatChange } from '../../../../packages/journal-state/src/config/change-parts.ts';

const PARTS_SHOWN = 50;

export function ChangeDetails({
  change,
}: {
  readonly change: NonNullable<ConfigEntry['change']>;
}): JSX.Element {
  const parts = [...partsOf(change)];
  return (
    <>
      {change.moves.map(({ nodes, to }) => (
        <p key={nodes[0]}>
          Moves {foldNames(nodes)} to {to ?? 'no virtual cluster'}.
        </p>
      ))}
      {change.groups.map(({ name, nodes }) => (
        <p key={name}>
          {nodes === null ? `Removes group ${name}.` : `Group ${name} has ${foldNames(nodes)}.`}
        </p>
      ))}
      {parts.slice(0, PARTS_SHOWN).map(({ scope, delta }) => (
        <section key={formatScope(scope)}>
          <p>
            <strong>{formatScope(scope)}</strong>
          </p>
          <Difference delta={delta} />
        </section>
      ))}
      {parts.length > PARTS_SHOWN && (
        <p class="quiet">
          The command show prints the other {counted(parts.length - PARTS_SHOWN, 'scopes')}.
        </p>
      )}
    </>
  );
}
