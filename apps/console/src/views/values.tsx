/** A declared value, in the words of the command line. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { describeValue } from '../../../../packages/journal-state/src/effect/words.ts';
import type { ConfigItem, ContentAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { Loaded } from '../parts.tsx';

type Shown = 'kind' | 'spec' | 'value';

/** A file or variable opens to its content. */
export function Value({ kind, value, spec }: { readonly [Name in Shown]: ConfigItem[Name] }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const text = describeValue(kind, value, spec, Infinity);
  if (kind !== 'files' || value?.startsWith('sha256:') !== true) return <>{text}</>;
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary title={value}>{text}</summary>
      {isOpen && <Content key={value} hash={value} />}
    </details>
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
