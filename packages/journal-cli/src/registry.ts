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
  /** False for commands that must work if the file with the contexts is damaged. The default is true. */
  readonly usesContexts?: boolean;
  /** Undefined for a command that only the server's package has. */
  readonly load?: () => Promise<CommandModule>;
}

/** The commands that the server's package adds or replaces, by name. */
export type ServerCommands = Readonly<Record<string, () => Promise<CommandModule>>>;

const SERVER = 'Run a journal:';
const ACCESS = 'Connect to a journal:';
const CHANGE = 'Change configuration:';
const READ = 'Read the journal:';
const NODES = 'Compute nodes:';
const CLUSTER = 'Maintain the cluster:';

export const COMMANDS: readonly CommandEntry[] = [
  {
    name: 'serve',
    summary: 'run one journal server',
    group: SERVER,
    usesContexts: false,
  },
  {
    name: 'dev',
    summary: 'run a local cluster in the foreground',
    group: SERVER,
    usesContexts: false,
  },
  {
    name: 'config',
    summary: 'check a server configuration',
    group: SERVER,
    usesContexts: false,
  },
  {
    name: 'certs',
    summary: 'create certificates for a first secured cluster',
    group: SERVER,
    usesContexts: false,
  },

  {
    name: 'context',
    summary: 'save journals under a name, and switch between them',
    group: ACCESS,
    usesContexts: false,
    load: () => import('./commands/access/context.ts'),
  },
  {
    name: 'login',
    summary: 'log in with your browser',
    group: ACCESS,
    load: () => import('./commands/access/login.ts'),
  },
  {
    name: 'logout',
    summary: 'delete the token of your login',
    group: ACCESS,
    load: () => import('./commands/access/logout.ts'),
  },
  {
    name: 'tunnel',
    summary: 'let programs without TLS use a secured journal',
    group: ACCESS,
    load: () => import('./commands/access/tunnel.ts'),
  },

  {
    name: 'capture',
    summary: 'print the configuration of this machine as a state delta',
    group: CHANGE,
    load: () => import('./commands/change/capture.ts'),
  },
  {
    name: 'commit',
    summary: 'commit a state delta',
    group: CHANGE,
    load: () => import('./commands/change/commit.ts'),
  },
  {
    name: 'apply',
    summary: 'commit what a site file declares',
    group: CHANGE,
    load: () => import('./commands/change/apply.ts'),
  },
  {
    name: 'edit',
    summary: 'change configuration in an editor',
    group: CHANGE,
    load: () => import('./commands/change/edit.ts'),
  },
  {
    name: 'set',
    summary: 'set one value',
    group: CHANGE,
    load: () => import('./commands/change/set.ts'),
  },
  {
    name: 'unset',
    summary: "end a scope's own value",
    group: CHANGE,
    load: () => import('./commands/change/unset.ts'),
  },
  {
    name: 'promote',
    summary: 'give the changes of a node to its virtual cluster',
    group: CHANGE,
    load: () => import('./commands/change/promote.ts'),
  },
  {
    name: 'rollback',
    summary: 'restore an earlier configuration',
    group: CHANGE,
    load: () => import('./commands/change/rollback.ts'),
  },
  {
    name: 'policy',
    summary: 'show and change policies, approve changes',
    group: CHANGE,
    load: () => import('./commands/change/policy.ts'),
  },
  {
    name: 'emergency',
    summary: 'start and end an emergency',
    group: CHANGE,
    load: () => import('./commands/change/emergency.ts'),
  },

  { name: 'log', summary: 'list entries', group: READ, load: () => import('./commands/read/log.ts') },
  { name: 'show', summary: 'show one entry', group: READ, load: () => import('./commands/read/show.ts') },
  {
    name: 'diff',
    summary: 'compare two configurations',
    group: READ,
    load: () => import('./commands/read/diff.ts'),
  },
  {
    name: 'history',
    summary: 'list every change of one key',
    group: READ,
    load: () => import('./commands/read/history.ts'),
  },
  {
    name: 'blame',
    summary: 'show which entry set each key',
    group: READ,
    load: () => import('./commands/read/blame.ts'),
  },
  {
    name: 'export',
    summary: 'print configuration for commit and apply',
    group: READ,
    load: () => import('./commands/read/export.ts'),
  },
  {
    name: 'file',
    summary: 'print the content of a file',
    group: READ,
    load: () => import('./commands/read/file.ts'),
  },
  {
    name: 'watch',
    summary: 'print updates as they are committed',
    group: READ,
    load: () => import('./commands/read/watch.ts'),
  },

  {
    name: 'boot',
    summary: 'boot like a compute node and print its configuration',
    group: NODES,
    load: () => import('./commands/nodes/boot.ts'),
  },
  {
    name: 'storm',
    summary: 'boot many nodes at once and measure the time',
    group: NODES,
    load: () => import('./commands/nodes/storm.ts'),
  },
  {
    name: 'node',
    summary: 'show, assign and change compute nodes',
    group: NODES,
    load: () => import('./commands/nodes/node.ts'),
  },
  {
    name: 'group',
    summary: 'name lists of compute nodes',
    group: NODES,
    load: () => import('./commands/nodes/group.ts'),
  },
  {
    name: 'overlay',
    summary: 'show, rebuild and verify boot overlays',
    group: NODES,
    load: () => import('./commands/nodes/overlay.ts'),
  },
  {
    name: 'op',
    summary: 'write and read the audit log',
    group: NODES,
    load: () => import('./commands/nodes/op.ts'),
  },

  {
    name: 'status',
    summary: 'show the leader, members and alarms',
    group: CLUSTER,
    load: () => import('./commands/cluster/status.ts'),
  },
  {
    name: 'doctor',
    summary: 'check this machine as a member of a cluster',
    group: CLUSTER,
  },
  {
    name: 'member',
    summary: 'add, promote and remove members, transfer leadership',
    group: CLUSTER,
    load: () => import('./commands/cluster/member.ts'),
  },
  {
    name: 'snapshot',
    summary: 'take a snapshot now',
    group: CLUSTER,
    load: () => import('./commands/cluster/snapshot.ts'),
  },
  {
    name: 'backup',
    summary: 'create, list, verify and prune backups',
    group: CLUSTER,
  },
  {
    name: 'restore',
    summary: 'restore a backup',
    group: CLUSTER,
  },
  {
    name: 'import',
    summary: 'take over the data of the Rust journal',
    group: CLUSTER,
  },
  {
    name: 'verify',
    summary: 'check a journal, a data directory or a backup',
    group: CLUSTER,
    load: () => import('./commands/cluster/verify.ts'),
  },
  {
    name: 'wal',
    summary: 'inspect, check and repair a data directory',
    group: CLUSTER,
  },
  {
    name: 'completion',
    summary: 'print a completion script for bash, zsh or fish',
    group: CLUSTER,
    load: () => import('./commands/cluster/completion.ts'),
  },
];
