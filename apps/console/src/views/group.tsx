/** What a group of nodes declares. */
import type { JSX } from 'preact';
import type { GroupAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { counted } from '../format.ts';
import { Filters, Loaded, Table, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { ItemCells } from './values.tsx';

const EVERY_MS = 5_000;
const FIELDS: readonly Field[] = [{ name: 'search', label: 'Search', placeholder: 'part of a key' }];

export function Group({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const [name, search] = [parameters.get('name') ?? '', parameters.get('search') ?? undefined];
  return (
    <>
      <h1>
        {name} <span class="quiet">group</span>
      </h1>
      <p>
        <a href={linkTo('nodes', { search: `@${name}` })}>Its nodes</a>
      </p>
      <Filters view="group" fields={FIELDS} parameters={parameters} keep={['name']} />
      <GroupValues key={name} path={pathWith('/api/group', { name, search })} />
    </>
  );
}

function GroupValues({ path }: { readonly path: string }): JSX.Element {
  return (
    <Loaded reading={useApi<GroupAnswer>(path, EVERY_MS)}>
      {({ values, total, contents }) => (
        <>
          <Table label="Values of the group" columns={['Kind', 'Key', 'Value']}>
            {values.map(({ kind, item: { action, key, value, spec } }) => (
              <tr key={`${kind} ${key}`}>
                <ItemCells
                  item={{ kind, key, value, spec }}
                  contents={contents}
                  isRemoved={action === 'Remove'}
                />
              </tr>
            ))}
          </Table>
          <p class="quiet">
            {counted(total, 'keys')}
            {total > values.length && '. Search to see the others.'}
          </p>
        </>
      )}
    </Loaded>
  );
}
