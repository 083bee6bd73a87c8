/** The feature level of a journal: the newest version of the rules that it has applied. */
import type { Tables } from '../tables/tables.ts';
import { levelOfRules, RULES_WITH_LEVELS } from '../parse/rules.ts';

/**
 * Raises the level to that of the present command. Returns true if this has discarded the stored overlays, which
 * older versions may have built in another form.
 */
export function raiseLevel(tables: Tables): boolean {
  const level = levelOfRules(tables.rules);
  if (level <= tables.featureLevel) return false;
  tables.setFeatureLevel(level);
  if (level < RULES_WITH_LEVELS) return false;
  tables.overlays.clear();
  return true;
}
