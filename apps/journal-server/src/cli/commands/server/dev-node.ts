/** `pact-journal dev-node`: lets a folder follow a local journal as a compute node. */
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { type CliContext, CliError, withJournal } from '@pact-journal/journal-cli/internal/commands';
import { pretendedItems, runFolderNode } from '../../../dev/folder-node.ts';

/** The command starts itself again with this variable, as the process that stays. */
const IN_BACKGROUND = 'PACT_DEV_NODE';

export function register(program: Command, context: CliContext): void {
  program
    .command('dev-node')
    .description(
      'Run pact-node on the directory .pact-journal/nodes/NODE, in the background, until the journal of "dev" stops. ' +
        'It writes files, and only pretends to apply sysctls, services, mounts, networks and packages. ' +
        'It runs checks and hooks on this machine, with your permissions.',
    )
    .argument('<node>', 'a compute node of the journal')
    .action(async (node: string) => {
      const { endpoints, tls, json } = context.globals;
      const local = endpoints.filter((endpoint) => /^(?:127\.0\.0\.1|localhost):/u.test(endpoint));
      if (tls !== undefined || local.length === 0 || local[0] !== endpoints[0])
        throw new CliError('usage', 'dev-node needs the local journal of "pact-journal dev"');
      if (!/^\w[\w.-]*$/u.test(node)) throw new CliError('usage', 'pass one node, such as cpu001');
      const folder = join('.pact-journal/nodes', node);
      if (context.env[IN_BACKGROUND] === '1') return follow(node, resolve(folder), local);
      await withJournal(context, (journal) => journal.node(node));
      const child = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
        detached: true,
        stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
        // A launched process would end with its parent.
        env: { ...process.env, PACT_JOURNAL_LAUNCHED: undefined, [IN_BACKGROUND]: '1' },
      });
      child.stderr?.pipe(process.stderr);
      const events: unknown[] = await Promise.race([once(child, 'message'), once(child, 'close')]);
      if (events[0] !== 'applied') throw new CliError('failed', `pact-node has ended: see ${folder}.log`);
      child.stderr?.destroy();
      child.channel?.unref();
      child.unref();
      const pretended = await pretendedItems(folder);
      if (json) return context.out.json({ node, folder, pretended });
      context.out.line(`${node} follows the journal in ${folder}`);
      if (pretended.length === 0) return;
      context.out.line(
        `it writes files, but only pretends to apply these items, and lists later ones in ${node}.log:`,
      );
      for (const line of linesPerKind(pretended)) context.out.line(`  ${line}`);
    });
}

/** Joins names such as `network eth0` and `network ib0` to `network eth0, ib0`. */
function linesPerKind(names: readonly string[]): readonly string[] {
  const lines = new Map<string, string>();
  for (const name of names) {
    const [kind = ''] = name.split(' ');
    const earlier = lines.get(kind);
    lines.set(kind, earlier === undefined ? name : `${earlier},${name.slice(kind.length)}`);
  }
  return [...lines.values()];
}

async function follow(node: string, root: string, endpoints: readonly string[]): Promise<void> {
  const announce = (): void => void process.send?.('applied', () => undefined);
  // One process per folder. The kernel frees this name when the process ends.
  const lock = createServer().listen(`\0pact-${hash('sha256', root)}`);
  await once(lock.unref(), 'listening').then(() => runFolderNode(node, root, endpoints, announce), announce);
}
