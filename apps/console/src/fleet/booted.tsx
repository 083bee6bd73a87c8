/** Shows which nodes are not back, for example after a power cut. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { foldNames } from '../../../../packages/journal-state/src/parse/fold-names.ts';
import type { Condition, FleetAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { counted } from '../format.ts';
import { Filters, Loaded, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { namesOf } from './layout.ts';
import { Booted, FLEET_EVERY_MS, SilentMembers, totalOf } from './section.tsx';

export const NODES_FIELD: Field = {
  name: 'search',
  label: 'Nodes',
  placeholder: '@rack7, gpu[001-004] or part of a name',
  isWide: true,
};

export const WITHIN_FIELD: Field = {
  name: 'within_s',
  label: 'Silent without contact for',
  choices: [
    ['300', '5 minutes'],
    ['900', '15 minutes'],
    ['1800', '30 minutes'],
    ['3600', '1 hour'],
    ['', '2 hours'],
    ['86400', '1 day'],
    ['2592000', '30 days'],
  ],
};

export function BootedNodes({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const filters = {
    search: parameters.get('search') ?? undefined,
    within_s: parameters.get('within_s') ?? undefined,
  };
  const reading = useApi<FleetAnswer>(pathWith('/api/fleet', { ...filters, by: 'vcluster' }), FLEET_EVERY_MS);
  return (
    <>
      <Filters view="boots" fields={[NODES_FIELD, WITHIN_FIELD]} parameters={parameters} />
      <Loaded reading={reading}>
        {(fleet) => (
          <div class="fleet">
            <Booted fleet={fleet} />
            <progress
              max={Math.max(1, totalOf(fleet))}
              value={totalOf(fleet) - fleet.counts.silent}
              aria-label="Booted nodes"
            />
            <SilentMembers members={fleet.silent_members} />
            {fleet.counts.silent > 0 && (
              <>
                <p>
                  Not booted:{' '}
                  <a href={linkTo('nodes', { ...filters, condition: 'silent' })}>
                    {counted(fleet.counts.silent, 'nodes')}
                  </a>
                </p>
                <HostList fleet={fleet} condition="silent" />
              </>
            )}
          </div>
        )}
      </Loaded>
    </>
  );
}

/** The nodes with a condition, in the form that the command line, Slurm and pdsh read. One click selects it. */
export function HostList({
  fleet: { blocks },
  condition,
}: {
  readonly fleet: FleetAnswer;
  readonly condition: Condition;
}): JSX.Element | false {
  const list = useMemo(() => {
    const letter = condition.charAt(0);
    const names = blocks
      .filter(({ conditions }) => conditions.includes(letter))
      .flatMap((block) => namesOf(block).filter((_, at) => block.conditions[at] === letter));
    return foldNames([...new Set(names)]);
  }, [blocks, condition]);
  return (
    list !== '' && (
      <pre class="hosts" role="region" aria-label={`Host list of the ${condition} nodes`} tabIndex={0}>
        {list}
      </pre>
    )
  );
}
