/** Finds the lines that were deleted from a site. Their values stay in effect until `apply --prune`. */
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';
import type { Site } from '@pact-journal/site-config/internal/files';
import { planSite, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import { formatCount } from '../output/tables.ts';
import { namesIn } from './staged.ts';
import { mapKinds } from '@pact-journal/journal-state/internal/config';

const NAMES_MAX = 10;

/** `planned`: the plan without `--prune`. Values that other commands have set are not named. */
export function leftoverNotes(site: Site, present: Present, planned: Plan): readonly string[] {
  const declarations = present.declarations.filter((each) => site.id !== undefined && each.site === site.id);
  if (declarations.length === 0) return [];
  const { moves, parts } = planSite(site, { ...present, declarations }, { prune: true });
  const removals = parts.map(({ scope, delta }) => ({
    scope,
    delta: mapKinds((kind) => delta[kind].filter(({ action }) => action === 'Unset')),
  }));
  const known = new Set(namesIn(planned));
  const names = namesIn({ groups: [], moves, parts: removals }).filter((name) => !known.has(name));
  const more = names.length > NAMES_MAX ? ` and ${formatCount(names.length - NAMES_MAX)} more` : '';
  return names.length === 0
    ? []
    : [
        `not in the site, but in effect until you add --prune: ${inSiteWords(names.slice(0, NAMES_MAX).join(', '))}${more}`,
      ];
}
