/** Describes the protective decisions after the point of a restore. */
import { formatScope, type JournalState, type NewConfigEntry, type Scope } from '@pact-journal/journal-state';
import { shellWord } from '@pact-journal/utilities/internal/text';
import type { LaterJournal } from './later-journal.ts';

export type DecisionAfterPoint = ReturnType<JournalState['audit']['decisionsSince']>[number];

export interface GivenBack {
  readonly warnings: readonly string[];
  /** These entries keep the lost removals of access open in the restored journal. */
  readonly notes: readonly NewConfigEntry[];
}

/** Returns the logins, keys and groups that the configuration of the restored point has, and the later one lacks. */
export function accessGivenBack(restored: JournalState, { state, fault }: LaterJournal): GivenBack {
  const notes = state?.audit.accessRemovedSince(restored.audit) ?? [];
  const warnings = notes.map(
    ({ access, scope }) =>
      `this restore gives access back: ${access.join(', ')} (${formatScope(scope)}): remove it again with --now. "pact-journal status" lists it until then`,
  );
  if (fault !== undefined)
    warnings.push(
      `cannot list all that this restore takes back (${fault}): repeat the later removals of access, erasures, key changes, revocations and policy changes`,
    );
  return { warnings, notes: notes.map(({ entry }) => entry) };
}

/** Returns the warning for a decision that the restore has not repeated. */
export const takenBack = (decision: DecisionAfterPoint): string =>
  `this restore takes back ${nameOf(decision)}: ${remedyFor(decision)}`;

/** Returns a text such as `the revocation of the user bob`. */
export function nameOf(decision: DecisionAfterPoint): string {
  if ('hash' in decision) return `the ${decision.kind} of ${decision.file ?? 'an unused content'}`;
  switch (decision.kind) {
    case 'encryption':
      return `the encryption of secrets with the key ${decision.keyId}`;
    case 'rotation':
      return `the rotation to the key ${decision.keyId}`;
    case 'revokedUser':
      return `the revocation of the user ${decision.name}`;
    case 'revokedNode':
      return `the revocation of the node ${decision.name}`;
    case 'registration':
      return `the new registration of the node ${decision.name}`;
    case 'pin':
      return `the pinned TPM key of the node ${decision.name}`;
    case 'removedNode':
      return `the removal of the node ${decision.name}`;
    case 'denial':
      return `the denial of the request ${decision.name}`;
    case 'abort':
      return `the abort of ${decision.name}`;
    case 'emergencyEnd':
      return `the end of the emergency (${formatScope(decision.scope)})`;
    case 'policy':
      return `a change of the policy of ${decision.name}`;
  }
}

const run = (command: string, ...words: readonly string[]): string =>
  `run "${['pact-journal', command, ...words.map(shellWord)].join(' ')}"`;

function remedyFor(decision: DecisionAfterPoint): string {
  if ('hash' in decision) return aboutContent(decision);
  switch (decision.kind) {
    case 'encryption':
      return run('secret encrypt KEY-FILE');
    case 'rotation':
      return `add the earlier key, and then ${run('secret encrypt KEY-FILE')}`;
    case 'revokedUser':
      return run('certs revoke', decision.name, '--force');
    case 'revokedNode':
      return run('node decommission', decision.name, '--force');
    case 'registration': {
      const { name, hardware } = decision;
      const serial = hardware.bmc_serial === '' ? [] : ['--bmc-serial', hardware.bmc_serial];
      return run('node register', name, '--mac', hardware.mac_address, ...serial);
    }
    case 'pin':
      return 'let the node enroll again';
    case 'removedNode':
      return run('node remove', decision.name);
    case 'denial':
      return run('policy deny', decision.name);
    case 'abort':
      return run('rollout abort', decision.name);
    case 'emergencyEnd':
      return run('emergency end', ...flagsOf(decision.scope));
    case 'policy': {
      const flags = decision.fields.flatMap(([field, value]) => [
        '--set',
        `${field}=${JSON.stringify(value)}`,
      ]);
      return run('policy set', decision.name, ...flags);
    }
  }
}

function aboutContent({ kind, hash, file }: Extract<DecisionAfterPoint, { readonly hash: string }>): string {
  if (file === undefined) return run('secret erase', hash);
  const remedies = {
    erasure: `change or unset each file with this content, and then ${run('secret erase', hash)}`,
    secrecy: 'set it again with --secret',
    replacement: 'it has its earlier secret again, so set the new one with --secret, or unset it',
  };
  return remedies[kind];
}

function flagsOf(scope: Scope): readonly string[] {
  if (scope === 'Global') return ['--global'];
  return Object.entries<string>(scope).flatMap(([kind, name]) => [`--${kind.toLowerCase()}`, name]);
}
