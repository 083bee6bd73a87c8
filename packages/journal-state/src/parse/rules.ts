/**
 * The versions of the rules of `apply`. Each command in the log contains its version, so an old log always leads to the
 * same state. The feature level of a journal is the newest version that it has applied.
 *
 * - 0: logs without versions.
 * - 1: request IDs belong to their callers. A `Modify` changes only the fields that it contains. There are quotas. An
 *   AutoConverge is refused if an enforced policy forbids it. An approval needs two people: a program, or another way to
 *   write the same name, does not count.
 * - 2: if a rollback keeps the old value of a wider scope, this ends when a wider scope changes the key.
 * - 3: one command can change several nodes, and nodes can be removed, can report and can enroll. Files can have contents and
 *   templates. A rollback can restore single keys. An item can require that its key has no value. A commit to a node in an emergency ends with its time limit. Other commands
 *   have the same result as under version 2.
 * - 4: a change of a key applies to the spelling that the journal has stored. A request ID of version 0 is recognized
 *   when its author repeats the command. A higher feature level discards the stored overlays.
 * - 5: one entry can change several scopes. Groups have values, and a change of their nodes is such an entry. An interface
 *   can inherit attributes. A file can be a link, a directory or absent, and can have a syntax and units to reload.
 * - 6: entries and the contents of files can be large enough for 100,000 nodes.
 *   An enrollment can have a proof, which pins an address or a TPM key. One command can record many certificates.
 *   A change can be rolled out in waves, and a policy can require that.
 * - 7: the history need not be in memory. An operation ID is recognized only among the newest 131,072 operations.
 *   A file can have 16 MiB. Secrets can be encrypted, and a content can be erased. Quotas count only what exists now.
 *   A list can have 250,000 nodes, and is stored as ranges. One operation can name several nodes.
 *   Old operations can be archived. Authors can have readable names.
 *   The certificates of a user can be revoked. A request with a certificate, or by root on a member, needs two approvals.
 * - 8: a change needs approval if a global template shows it to a virtual cluster that requires one. For approvals and
 *   required rollouts, only global templates that can list nodes count.
 * - 9: a commit or a rollback does not end the drift that a node has reported.
 * - 10: a file can have a check and a command, or be an edit of the image's file. A directory can be purged.
 *   A policy can manage packages and record sessions. A rollout can reboot nodes. A change of the hardware can name several nodes.
 * - 11: a policy can turn vital signs off.
 * - 12: a command can wait for units, a content can be only the initial one, and an edit can be a named part.
 * - 13: a rollback also restores whether an inherited template is global, and whether a file or a package is forbidden.
 *   A global template that a rollback keeps counts for approvals and required rollouts.
 * - 14: a rollout can be rolling: it tracks each node, shares nodes with other rollouts, and lets late nodes catch up after its commit.
 *   A policy can make that the default. A file can ask for a drain, or to arrive on all nodes together.
 *   A template in a rollout counts for approvals and required rollouts, even if no committed file is a Liquid template.
 * - 15: a policy can name observers and require checks. A rollout records what it asks of an observer, and can pause for an unknown result.
 * - 16: a rollout can reboot only some of its nodes. A group cannot copy an account that a rollout overrides for its nodes.
 *   A command can replace parts of uncommitted rollouts, and one drain and one reboot can serve several rollouts.
 * - 17: a person can acknowledge a change that was committed without its removal of access. A change can decline the drain or the reboot of
 *   the change that it corrects. An observer can reserve a canary, and review an undo. A policy can limit the nodes that drain.
 * - 18: the journal records how far its time is ahead of the clocks, and can set it back.
 */
export const RULES_NEWEST = 18;

/**
 * The oldest release that this one works with, as a member of the same cluster or as a `pact-node` in a rollout.
 * Members write only at its feature level or a higher one. The lower levels exist only in stored data.
 * @internal
 */
export const OLDEST_RELEASE = { version: '0.21', level: 17 } as const;

/** Before this version, a command that changes several nodes or removes nodes is malformed. */
export const RULES_FOR_SEVERAL_NODES = 3;

/** The default version for commands that need no later one. */
export const RULES_BEFORE_NODE_LISTS = 2;

/** From this version on, the feature level is a part of the digest and of snapshots. */
export const RULES_WITH_LEVELS = 4;

/** Version 5. */
export const RULES_FOR_SITES = 5;

/** Version 6. */
export const RULES_FOR_LARGE_SITES = 6;

/** Version 7. From this level on, a member can keep the history on disk. */
export const RULES_FOR_LONG_HISTORIES = 7;

/** Version 8. */
export const RULES_FOR_TEMPLATE_APPROVALS = 8;

/** Version 9. */
export const RULES_FOR_LASTING_DRIFT = 9;

/** Version 13. @internal */
export const RULES_FOR_KEPT_ORIGINS = 13;

/** Version 14. @internal */
export const RULES_FOR_BUSY_CLUSTERS = 14;

/** From this version on, the journal merges a change at its commit, and a change can contain policies. @internal */
export const RULES_FOR_INTENTS = 14;

/** From this version on, a group's copy of an account is checked against the rollouts in all layers of its nodes. @internal */
export const RULES_FOR_GROUP_COPIES = 16;

/** Returns the feature level that a version of the rules belongs to. Every release that knows version 1 also knows 3. */
export function levelOfRules(rules: number): number {
  return rules === 0 ? 0 : Math.max(rules, RULES_FOR_SEVERAL_NODES);
}

/** From this version on, the newest intent wins, and rollouts share their drains. @internal */
export const RULES_FOR_OPEN_CHANGES = 16;

/** From this version on, any change can be acknowledged. @internal */
export const RULES_FOR_OPEN_REMOVALS = 17;

/** Version 18. @internal */
export const RULES_FOR_CLOCK_STEPS = 18;
