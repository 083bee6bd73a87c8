/** How the compute nodes are: their number, the legend and the map. */
import type { JSX } from 'preact';
import type { Condition, FleetAnswer } from '../answers.ts';
import { useApi } from '../api.ts';
import { count } from '../format.ts';
import { Loaded } from '../parts.tsx';
import { linkTo, type LinkParameters } from '../route.ts';
import { ConditionMark, CONDITIONS } from './conditions.tsx';
import { FleetMap } from './map.tsx';

export const FLEET_EVERY_MS = 5_000;

export const totalOf = ({ counts }: FleetAnswer): number =>
  CONDITIONS.reduce((sum, each) => sum + counts[each], 0);

/** All nodes, for the first page. */
export function FleetSection(): JSX.Element {
  const reading = useApi<FleetAnswer>('/api/fleet', FLEET_EVERY_MS);
  return (
    <section aria-labelledby="fleet">
      <h2 id="fleet">Compute nodes</h2>
      <Loaded reading={reading}>
        {(fleet) =>
          totalOf(fleet) === 0 ? (
            <p class="quiet">The journal has no compute nodes that you can read.</p>
          ) : (
            <FleetCard fleet={fleet} filters={{}} only={undefined} />
          )
        }
      </Loaded>
    </section>
  );
}

export function FleetCard({
  fleet,
  filters,
  only,
}: {
  readonly fleet: FleetAnswer;
  /** The links of the legend keep them. */
  readonly filters: LinkParameters;
  readonly only: Condition | undefined;
}): JSX.Element {
  const { counts, blocks } = fleet;
  const description = CONDITIONS.map((each) => `${count(counts[each])} ${each}`).join(', ');
  return (
    <div class="fleet">
      <div class="fleet-head">
        <Booted fleet={fleet} />
        <ul class="legend" aria-label="Conditions of the nodes">
          {CONDITIONS.map((condition) => (
            <li key={condition}>
              <a
                href={linkTo('nodes', { ...filters, condition: condition === only ? undefined : condition })}
                aria-current={condition === only ? 'true' : undefined}
              >
                <ConditionMark condition={condition} /> <strong>{count(counts[condition])}</strong>
              </a>
            </li>
          ))}
        </ul>
      </div>
      <SilentMembers members={fleet.silent_members} />
      <FleetMap
        blocks={blocks}
        only={only}
        description={`${description}. The links of the legend list these nodes.`}
      />
    </div>
  );
}

export function Booted({ fleet }: { readonly fleet: FleetAnswer }): JSX.Element {
  const total = totalOf(fleet);
  return (
    <p class="booted">
      <strong>
        {count(total - fleet.counts.silent)} of {count(total)}
      </strong>{' '}
      booted
    </p>
  );
}

export function SilentMembers({ members }: { readonly members: readonly number[] }): JSX.Element | false {
  return (
    members.length > 0 && (
      <p class="age">No answer from member {members.join(', ')}: nodes that use it can seem silent.</p>
    )
  );
}
