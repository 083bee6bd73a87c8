/** A journal with an imported inventory, which renders converted templates. */
import { problemOfContent, ignoredWordSteps } from '@pact-journal/boot-files/internal/translation';
import type { FileSpec } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { LIQUID, Site } from '../../../boot-files/test/site.ts';
import type { Source } from '../../src/import/source.ts';

export class ImportedSite extends Site {
  constructor({ nodes, groups }: Source) {
    super();
    for (const { name, settings } of nodes)
      for (const { kind, item } of settings.values())
        if (kind === 'files')
          this.declare({ Node: name }, item.key, `${String(item.value)}\n`, item.spec as FileSpec);
    const members = Array.from(groups.keys(), (name, order) => ({
      name,
      order,
      nodes: nodes
        .filter((node) => node.groups.includes(name))
        .map((node) => node.name)
        .sort(),
    }));
    if (members.length > 0) this.change({ groups: members.filter((group) => group.nodes.length > 0) });
  }

  /** Returns the output, or the problem. */
  render(liquid: string, node: string): string {
    const content = Buffer.from(liquid);
    this.declare('Global', '/f', liquid, LIQUID);
    return problemOfContent(content, LIQUID) ?? toEnd(ignoredWordSteps(content)) ?? this.text(node);
  }
}
