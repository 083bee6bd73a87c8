/** What an entry does, in the words of the command line. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  decisionWords,
  effectSummary,
  effectWords,
  entryKeys,
  entryWords,
  hasEffect,
  itemsOfDelta,
  itemsWords,
  reportWords,
  type EffectSection,
} from '../../../../packages/journal-state/src/effect/words.ts';
import type { ConfigEntry, EffectAnswer } from '../answers.ts';
import { ApiError, pathWith, useApi } from '../api.ts';
import { useNames } from '../names.tsx';
import { Loaded } from '../parts.tsx';
import { wordingOf } from './values.tsx';

export { formatChange } from '../../../../packages/journal-state/src/parse/change-parts.ts';
export { requestedBy, rolloutWords } from '../../../../packages/journal-state/src/effect/words.ts';

/** The effect of a request follows the present configuration, and somebody can decide on it. */
const REQUEST_EVERY_MS = 30_000;
const SHORT = { limits: { items: 20, lines: 100, hint: 'use "Show all"' } };

/** Returns the text of an entry in a list. */
export function entryTitle(entry: ConfigEntry, nameOf: (principal: string) => string): string {
  const words = entryWords(entry, { nameOf });
  if (entry.entry_type === 'DriftDetected') return [words, entryKeys(entry)].filter(Boolean).join(': ');
  return words || entryKeys(entry) || (entry.entry_type === 'PolicyUpdate' ? 'sets the policy' : '');
}

export function EntryEffect({ entry }: { readonly entry: ConfigEntry }): JSX.Element {
  return hasEffect(entry) ? <Described entry={entry} /> : <Stored entry={entry} />;
}

function Stored({ entry }: { readonly entry: ConfigEntry }): JSX.Element | false {
  if (entry.state_delta === null) return false;
  return (
    <Sections sections={[{ lines: reportWords(entry) ?? itemsWords(itemsOfDelta(entry.state_delta)) }]} />
  );
}

function Described({ entry }: { readonly entry: ConfigEntry }): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const { proposal, sequence } = entry;
  const nameOf = useNames();
  const reading = useApi<EffectAnswer>(pathWith('/api/effect', { sequence }), proposal && REQUEST_EVERY_MS);
  // Some roles can read entries, but no configurations.
  if (reading.error instanceof ApiError && reading.error.status === 403) return <Stored entry={entry} />;
  return (
    <Loaded reading={reading}>
      {({ effect, contents }) => {
        const { decision } = effect;
        const sections = effectWords(effect, { ...wordingOf(contents), ...(isWhole ? {} : SHORT) });
        const isCut = sections.some(({ lines }) =>
          lines.some(({ text }) => text.endsWith(`(${SHORT.limits.hint})`)),
        );
        return (
          <>
            {decision !== undefined && (
              <p>
                <strong>
                  Request {decision.pending}: {decisionWords(decision, false, { nameOf })}
                </strong>
              </p>
            )}
            {sections.length === 0 && <p class="quiet">No effect on the configuration.</p>}
            <Sections sections={sections} />
            {isCut && (
              <button
                type="button"
                onClick={() => {
                  setWhole(true);
                }}
              >
                Show all
              </button>
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function Sections({ sections }: { readonly sections: readonly EffectSection[] }): JSX.Element {
  return (
    <>
      {sections.map(({ title, lines }, at) => (
        <div key={at} class="effect">
          {title !== undefined && <strong>{title}</strong>}
          <ul>
            {lines.map(({ depth, style, text }, place) => (
              <li key={place} class={`${style} depth-${String(depth)}`}>
                {/* A line break in a value must not look like another change. */}
                {text.replaceAll('\n', '\\n')}
              </li>
            ))}
          </ul>
        </div>
      ))}
    </>
  );
}

/** The first changes of a request, for a table. */
export function RequestSummary({ sequence }: { readonly sequence: string }): JSX.Element | false {
  const { data } = useApi<EffectAnswer>(pathWith('/api/effect', { sequence }), REQUEST_EVERY_MS);
  return data !== undefined && <>: {effectSummary(data.effect)}</>;
}
