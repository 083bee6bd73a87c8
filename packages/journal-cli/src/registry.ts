/** The list of commands. Only the command that runs is loaded. */
import type { Command } from 'commander';
import type { CliContext } from './context.ts';

export interface CommandModule {
  /**
   * Adds the command with its options and its action to the program. The process exits when the promise of the action
   * settles. To fail, throw a CliError.
   */
  register(program: Command, context: CliContext): void;
}

export interface CommandEntry {
  readonly name: string;
  readonly summary: string;
  readonly group: string;
  /** Undefined for a command that only the server's package has. */
  readonly load: (() => Promise<CommandModule>) | undefined;
}

/** The commands that the server's package adds or replaces, by name. */
export type ServerCommands = Readonly<Record<string, () => Promise<CommandModule>>>;

/** These commands must work if the file with the contexts is damaged. */
export const WITHOUT_CONTEXTS: readonly string[] = [
  'init',
  'check',
  'convert',
  'serve',
  'dev',
  'config',
  'certs bundle',
  'certs init',
  'certs install',
  'certs issue',
  'certs renew',
  'context',
];

type Row = readonly [name: string, summary: string, load?: () => Promise<CommandModule>];

// prettier-ignore
const GROUPS: Readonly<Record<string, readonly Row[]>> = {
  'Run a journal:': [
    ['serve', 'run one journal server'],
    ['dev', 'run a local cluster in the foreground'],
    ['dev-node', 'run a test node in a directory, for a local cluster'],
    ['config', 'check a server configuration'],
    ['certs', 'set up a secured cluster, issue and revoke certificates'],
  ],
  'Connect to a journal:': [
    ['context', 'save journals under a name, and switch between them', () => import('./commands/access/context.ts')],
    ['login', 'log in with your browser', () => import('./commands/access/login.ts')],
    ['logout', 'delete the token of your login', () => import('./commands/access/logout.ts')],
    ['whoami', 'show your identity and your roles', () => import('./commands/access/whoami.ts')],
    ['tunnel', 'let programs without TLS use a secured journal', () => import('./commands/access/tunnel.ts')],
  ],
  'Change configuration:': [
    ['capture', 'print the configuration of this machine as a state delta', () => import('./commands/change/capture.ts')],
    ['commit', 'commit a state delta', () => import('./commands/change/commit.ts')],
    ['apply', 'commit what a site file declares', () => import('./commands/change/apply.ts')],
    ['init', 'write the example site', () => import('./commands/change/init.ts')],
    ['check', 'check a site without a server', () => import('./commands/change/check.ts')],
    ['convert', 'convert Jinja templates of Ansible into Liquid', () => import('./commands/change/convert.ts')],
    ['edit', 'change configuration in an editor', () => import('./commands/change/edit.ts')],
    ['set', 'set one value', () => import('./commands/change/set.ts')],
    ['unset', "remove a scope's own value", () => import('./commands/change/unset.ts')],
    ['promote', 'give the changes of a node to its virtual cluster', () => import('./commands/change/promote.ts')],
    ['rollback', 'revert a change, or restore an earlier configuration', () => import('./commands/change/rollback.ts')],
    ['rollout', 'show, pause, resume and abort staged rollouts', () => import('./commands/change/rollout.ts')],
    ['policy', 'show and change policies, approve changes', () => import('./commands/change/policy.ts')],
    ['emergency', 'start and end an emergency', () => import('./commands/change/emergency.ts')],
  ],
  'Read the journal:': [
    ['log', 'list entries', () => import('./commands/read/log.ts')],
    ['timeline', 'list commits, logins, commands and drift', () => import('./commands/read/timeline.ts')],
    ['show', 'show one entry', () => import('./commands/read/show.ts')],
    ['diff', 'compare two configurations', () => import('./commands/read/diff.ts')],
    ['get', 'print one value', () => import('./commands/read/get.ts')],
    ['history', 'list every change of one key', () => import('./commands/read/history.ts')],
    ['blame', 'show which entry set each key', () => import('./commands/read/blame.ts')],
    ['export', 'print configuration for commit and apply', () => import('./commands/read/export.ts')],
    ['file', 'print the content of a file', () => import('./commands/read/file.ts')],
    ['watch', 'print updates as they are committed', () => import('./commands/read/watch.ts')],
  ],
  'Compute nodes:': [
    ['boot', 'boot like a compute node and print its configuration', () => import('./commands/nodes/boot.ts')],
    ['storm', 'boot many nodes at once and measure the time', () => import('./commands/nodes/storm.ts')],
    ['node', 'show, assign and change compute nodes', () => import('./commands/nodes/node.ts')],
    ['updates', 'show and adopt package updates', () => import('./commands/nodes/updates.ts')],
    ['group', 'name lists of compute nodes', () => import('./commands/nodes/group.ts')],
    ['vcluster', 'list virtual clusters', () => import('./commands/nodes/vcluster.ts')],
    ['overlay', 'show, rebuild and verify boot overlays', () => import('./commands/nodes/overlay.ts')],
    ['op', 'write and read the audit log', () => import('./commands/nodes/op.ts')],
  ],
  'Maintain the cluster:': [
    ['status', 'show the leader, members and alarms', () => import('./commands/cluster/status.ts')],
    ['doctor', 'check this machine as a member of a cluster'],
    ['member', 'add, promote and remove members, transfer leadership', () => import('./commands/cluster/member.ts')],
    ['snapshot', 'take a snapshot now', () => import('./commands/cluster/snapshot.ts')],
    ['reset-time', "set the journal's time back to the time of the clocks", () => import('./commands/cluster/reset-time.ts')],
    ['secret', 'encrypt secret files, and erase contents', () => import('./commands/cluster/secret.ts')],
    ['backup', 'create, list, verify and prune backups'],
    ['loki', 'send entries to Loki again', () => import('./commands/cluster/loki.ts')],
    ['restore', 'restore a backup'],
    ['start-over', 'begin an empty journal after a loss of data'],
    ['import', 'take over the data of the Rust journal'],
    ['verify', 'check a journal, a data directory or a backup', () => import('./commands/cluster/verify.ts')],
    ['wal', 'inspect, check and repair a data directory'],
    ['completion', 'print a completion script for bash, zsh or fish', () => import('./commands/cluster/completion.ts')],
  ],
};

export const COMMANDS: readonly CommandEntry[] = Object.entries(GROUPS).flatMap(([group, rows]) =>
  rows.map(([name, summary, load]) => ({ name, summary, group, load })),
);
