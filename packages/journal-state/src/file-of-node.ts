import { decodeUtf8 } from './canonical.ts';
import { addressIn, renderTemplate, TemplateError, VARIABLES_FOLDER } from './config/template.ts';
import type { FileResult } from './config/template.ts';
import type { JournalState } from './journal-state.ts';
import type { ComputeNodeId } from './types.ts';
import type { EffectiveItem } from './view.ts';

type Journal = Pick<
  JournalState,
  'assignment' | 'effectiveConfig' | 'effectiveItem' | 'fileContent' | 'contentAccess'
>;

/**
 * Returns a file as a node gets it. A template contains the values of this node. `item`: the item of `files` in the
 * configuration of the node. For a template with the syntax `liquid`, it returns a problem: use `@pact-journal/boot-files`.
 */
export function fileOfNode(
  journal: Journal,
  nodeId: ComputeNodeId,
  { value, spec }: Pick<EffectiveItem, 'value' | 'spec'>,
): FileResult {
  const content = value === null ? undefined : journal.fileContent(value);
  if (content === undefined) return { problem: 'the journal does not have the content of this file' };
  if (spec === undefined || !('template' in spec)) return { content };
  if (spec.syntax === 'liquid') return { problem: 'only @pact-journal/boot-files renders Liquid templates' };
  return renderTemplate(content, {
    'node.name': nodeId,
    // Most templates do not contain the address, and the configuration of a node takes long to merge.
    get 'node.address'() {
      return addressIn(journal.effectiveConfig({ Node: nodeId }).network);
    },
    'vcluster.name': journal.assignment(nodeId),
    variable: (name) => {
      const variable = journal.effectiveItem({ Node: nodeId }, 'files', `${VARIABLES_FOLDER}${name}`);
      return variable === undefined ? undefined : variableValue(journal, name, variable, value ?? '');
    },
  });
}

/** `template`: the hash of the template that contains the variable. */
function variableValue(
  journal: Journal,
  name: string,
  { value, spec }: EffectiveItem,
  template: string,
): string | undefined {
  const content = value === null ? undefined : journal.fileContent(value);
  if (value === null || content === undefined) return undefined;
  if (spec !== undefined && 'template' in spec)
    throw new TemplateError(`the variable ${name} is a template itself: write its value`);
  // Everybody who can read the template could read the secret.
  if (journal.contentAccess(value) === 'secret' && journal.contentAccess(template) !== 'secret')
    throw new TemplateError(`the variable ${name} is secret: mark this template as secret too`);
  return decodeUtf8(content).replace(/\n$/u, '');
}
