/** Whether each site is in effect, and the changes that need a person, in the words of `status`. */
import { Fragment, type JSX } from 'preact';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';
import {
  gapWords,
  siteWords,
  troubleWords,
  type ChangeOverview,
  type SiteStatus,
  type TroubledChange,
} from '../../../../packages/journal-state/src/effect/change-words.ts';
import { accessWords } from '../../../../packages/journal-state/src/effect/words.ts';
import { useIsOld } from '../age.ts';
import { useApi, type Reading } from '../api.ts';
import { clock, count, firstWords } from '../format.ts';
import { Badge, Loaded, NodesLink } from '../parts.tsx';
import { linkTo } from '../route.ts';

const EVERY_MS = 5_000;

export const useOverview = (): Reading<ChangeOverview> => useApi<ChangeOverview>('/api/overview', EVERY_MS);

interface OfOverview {
  readonly reading: Reading<ChangeOverview>;
}

/** Shows nothing if no change needs a person. */
export function Troubles({ reading }: OfOverview): JSX.Element | false {
  const changes = reading.data?.changes ?? [];
  return (
    changes.length > 0 && (
      <section aria-labelledby="troubles">
        <h2 id="troubles">
          Changes that need you <Badge level="bad">{changes.length}</Badge>
        </h2>
        <ul class="alarms">
          {changes.toReversed().map((change) => (
            <Trouble key={change.id} change={change} />
          ))}
        </ul>
      </section>
    )
  );
}

export function Sites({ reading }: OfOverview): JSX.Element {
  const isUnchecked = useIsOld(reading) || reading.error !== undefined;
  return (
    <section aria-labelledby="overview">
      <h2 id="overview">Is my site in effect?</h2>
      {isUnchecked && <p class="age">Sites and changes could not be checked.</p>}
      <Loaded reading={reading}>
        {({ silent_members: silent, sites }) => (
          <>
            {silent.length > 0 && (
              <p class="age">
                The nodes of member {silent.join(', ')} could not be checked, and can be listed as off.
              </p>
            )}
            {sites.length === 0 && <p class="quiet">The journal has no site that you can read.</p>}
            {sites.map((site) => (
              <Site key={site.name} site={site} isUnchecked={isUnchecked} />
            ))}
          </>
        )}
      </Loaded>
    </section>
  );
}

interface OfSite {
  readonly site: SiteStatus;
  /** Old data must not claim that all is well. */
  readonly isUnchecked: boolean;
}

function Reach({ site: { in_effect: inEffect, node_count: nodeCount }, isUnchecked }: OfSite): JSX.Element {
  if (isUnchecked) return <Badge>unknown</Badge>;
  if (nodeCount === 0) return <Badge>no nodes</Badge>;
  if (inEffect === 0) return <Badge level="bad">nowhere</Badge>;
  return inEffect < nodeCount ? (
    <Badge level="warning">partly</Badge>
  ) : (
    <Badge level="good">everywhere</Badge>
  );
}

function Site({ site, isUnchecked }: OfSite): JSX.Element {
  const { others, revision } = site;
  return (
    <div class="fleet rollout">
      <p>
        <Reach site={site} isUnchecked={isUnchecked} /> <strong>{siteWords(site, clock)}</strong>{' '}
        {revision !== undefined && <a href={linkTo('log', { entry: revision.id })}>Show the change</a>}
      </p>
      <dl class="facts">
        {others.map((gap, at) => (
          <Fragment key={at}>
            <dt>
              {count(gap.count)} {gap.reason}
            </dt>
            <dd>
              <NodesLink names={gap.names} size={gap.count} />{' '}
              {gap.detail !== '' && <span class="quiet">{gapWords(gap, clock).replaceAll('\n', '; ')}</span>}
            </dd>
          </Fragment>
        ))}
      </dl>
    </div>
  );
}

function Trouble({ change }: { readonly change: TroubledChange }): JSX.Element {
  const { author, id, message, restores_access: access, scopes } = change;
  return (
    <li>
      <p>
        <a href={linkTo('log', { entry: id })}>
          {firstWords(inSiteWords(message)) || `change ${String(id)}`}
        </a>{' '}
        <span class="quiet">
          {scopes}, by {author}
        </span>
      </p>
      <p>{troubleWords(change, clock)}</p>
      {access !== undefined && (
        <p>
          <strong>This access was not removed:</strong> {accessWords(access)}
        </p>
      )}
    </li>
  );
}
