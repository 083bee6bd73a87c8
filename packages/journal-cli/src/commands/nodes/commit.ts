/** `pact-journal node commit`: commits the output of `pact-node commit --print`, so that no credentials reach the node. */
import { readInput } from '@pact-journal/site-config/internal/files';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';

export function registerCommit(node: Command, context: CliContext): void {
  node
    .command('commit')
    .description('Commit the manual changes that "pact-node commit --print" has printed on a node.')
    .argument('<node>', 'the node that has printed the changes')
    .option('-f, --file <file>', 'the printed changes; - reads standard input', '-')
    .action(async (nodeId: string, { file }: { readonly file: string }) => {
      const { globals, out } = context;
      const lines = requestLines(nodeId, await readInput(context, file));
      const { postToMember } = await import('../../connection/http-post.ts');
      const route = `/boot/${encodeURIComponent(nodeId)}/commit`;
      const messages = (await postToMember(context, route, `${lines.join('\n')}\n`)).split('\n');
      // The node has chosen the paths, so the administrator must see them.
      const paths = lines.slice(1).map((line) => Buffer.from(line.split(' ')[1] ?? '', 'base64').toString());
      if (globals.json) out.json({ node_id: nodeId, paths, messages });
      else for (const line of [...paths, ...messages]) out.line(line);
    });
}

/** Returns the lines between the node's name and the end marker. The member validates them. */
function requestLines(
  nodeId: string,
  { name, text }: { readonly name: string; readonly text: string },
): readonly string[] {
  const [first = '', ...lines] = text.trim().split(/\r?\n/u);
  if (!first.startsWith('node ') || lines.pop() !== 'end')
    throw new CliError(
      'usage',
      `${name}: expected the complete output of "pact-node commit PATH -m WHY --print"`,
    );
  if (first !== `node ${nodeId}`)
    throw new CliError(
      'usage',
      `${name}: these changes come from ${first}, not from ${nodeId}: check the name`,
    );
  return lines;
}
