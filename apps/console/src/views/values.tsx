/** A declared value, in the words of the command line. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  valueWords,
  type StoredItem,
  type Wording,
} from '../../../../packages/journal-state/src/effect/item-words.ts';
import { siteKey } from '../../../../packages/journal-state/src/config/site-kinds.ts';
import type { ContentAnswer, WithContents } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { Loaded } from '../parts.tsx';

const LENGTH_MAX = 1_000;

export const wordingOf = (contents: WithContents['contents']): Wording => ({
  contents: new Map(Object.entries(contents)),
});

/** The cells for the kind, the name and the value of an item. A file opens to its content. */
export function ItemCells({
  item,
  contents,
  isRemoved = false,
}: WithContents & { readonly item: StoredItem; readonly isRemoved?: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const { kind, key } = siteKey(item);
  const { value } = item;
  const text = isRemoved
    ? 'removed'
    : valueWords(item, wordingOf(contents), item.kind === 'files' ? LENGTH_MAX : Infinity);
  const isWhole =
    kind !== 'files' &&
    contents[value ?? ''] !== undefined &&
    item.spec === undefined &&
    text.length < LENGTH_MAX;
  return (
    <>
      <td class="quiet">{kind}</td>
      <th scope="row">{key}</th>
      <td class="value">
        {item.kind !== 'files' || isWhole || value?.startsWith('sha256:') !== true ? (
          text
        ) : (
          <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
            <summary>{text}</summary>
            {isOpen && <Content key={value} hash={value} />}
          </details>
        )}
      </td>
    </>
  );
}

function Content({ hash }: { readonly hash: string }): JSX.Element {
  return (
    <Loaded reading={useApi<ContentAnswer>(pathWith('/api/content', { hash }))}>
      {({ lines, note }) => (
        <>
          {lines.length > 0 && <pre class="content">{lines.join('\n')}</pre>}
          {note !== undefined && <p class="quiet">{note}</p>}
        </>
      )}
    </Loaded>
  );
}
