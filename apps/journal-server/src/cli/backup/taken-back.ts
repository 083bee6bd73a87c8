/** Describes the protective decisions that a restore to an earlier point takes back. */
import { inspectSource } from '@pact-journal/journal-backup/internal/backup';
import { formatScope, type JournalState, type NewConfigEntry, type Scope } from '@pact-journal/journal-state';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import type { RestoreOrigin } from './restore-origins.ts';

type Decision = ReturnType<JournalState['audit']['decisionsSince']>[number];

export interface TakenBack {
  /** One per decision. */
  readonly warnings: readonly string[];
  /** These entries keep the lost removals of access open in the restored journal. */
  readonly notes: readonly NewConfigEntry[];
}

/** Never rejects, because later damage is a usual reason for an earlier point. */
export async function takenBack(
  restored: JournalState,
  { newest, lastIndex }: RestoreOrigin,
): Promise<TakenBack> {
  try {
    return await inspectSource(await newest(), ({ state, index }) => {
      const notes = state.audit.accessRemovedSince(restored.audit);
      const warnings = [
        ...notes.map(
          ({ access, scope }) =>
            `this restore gives access back: ${access.join(', ')} (${formatScope(scope)}): remove it again with --now. "pact-journal status" lists it until then`,
        ),
        ...state.audit
          .decisionsSince(restored.audit)
          .map((decision) => `this restore takes back ${describe(decision)}`),
        ...(index < lastIndex ? [incomplete(`the log after index ${String(index)} is damaged`)] : []),
      ];
      return { warnings, notes: notes.map(({ entry }) => entry) };
    });
  } catch (error) {
    return { warnings: [incomplete(reasonOf(error))], notes: [] };
  }
}

const incomplete = (reason: string): string =>
  `cannot list all that this restore takes back (${reason}): repeat the later removals of access, erasures, key changes, revocations and policy changes`;
const quoted = (word: string): string =>
  /^[\w@%+=:,./-]+$/u.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
const run = (command: string, ...words: readonly string[]): string =>
  `run "${['pact-journal', command, ...words.map(quoted)].join(' ')}"`;

function describe(decision: Decision): string {
  if ('hash' in decision) return aboutContent(decision);
  switch (decision.kind) {
    case 'encryption':
      return `the encryption of secrets with the key ${decision.keyId}: ${run('secret encrypt KEY-FILE')}`;
    case 'rotation':
      return `the rotation to the key ${decision.keyId}: add the earlier key, and then ${run('secret encrypt KEY-FILE')}`;
    case 'revokedUser':
      return `the revocation of the user ${decision.name}: ${run('certs revoke', decision.name, '--force')}`;
    case 'revokedNode':
      return `the revocation of the node ${decision.name}: ${run('node decommission', decision.name, '--force')}`;
    case 'registration': {
      const { name, hardware } = decision;
      const serial = hardware.bmc_serial === '' ? [] : ['--bmc-serial', hardware.bmc_serial];
      const register = run('node register', name, '--mac', hardware.mac_address, ...serial);
      return `the new registration of the node ${name}: ${run('node decommission', name, '--force')}, and then ${register}`;
    }
    case 'pin':
      return `the pinned TPM key of the node ${decision.name}: let the node enroll again`;
    case 'removedNode':
      return `the removal of the node ${decision.name}: ${run('node remove', decision.name)}`;
    case 'denial':
      return `the denial of the request ${decision.name}: ${run('policy deny', decision.name)}`;
    case 'abort':
      return `the abort of ${decision.name}: ${run('rollout abort', decision.name)}`;
    case 'emergencyEnd':
      return `the end of an emergency: ${run('emergency end', ...flagsOf(decision.scope))}`;
    case 'policy': {
      const flags = decision.fields.flatMap(([field, value]) => [
        '--set',
        `${field}=${JSON.stringify(value)}`,
      ]);
      return `a change of the policy of ${decision.name}: ${run('policy set', decision.name, ...flags)}`;
    }
  }
}

function aboutContent({ kind, hash, file }: Extract<Decision, { readonly hash: string }>): string {
  if (file === undefined) return `the ${kind} of an unused content: ${run('secret erase', hash)}`;
  const remedies = {
    erasure: `change or unset each file with this content, and then ${run('secret erase', hash)}`,
    secrecy: 'set it again with --secret',
    replacement: 'it has its earlier secret again, so set the new one with --secret, or unset it',
  };
  return `the ${kind} of ${file}: ${remedies[kind]}`;
}

function flagsOf(scope: Scope): readonly string[] {
  if (scope === 'Global') return ['--global'];
  return Object.entries<string>(scope).flatMap(([kind, name]) => [`--${kind.toLowerCase()}`, name]);
}
