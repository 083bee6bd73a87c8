/** Compares the inputs of the suites with an earlier commit, and with the recorded passes. */
import { join } from 'node:path';
import { capture, fail, root } from '../../scripts/lib/workspace.mjs';
import { currentTurn } from '../support/scheduled.ts';
import { allFiles, changedSince, commonAncestor } from './checkout.ts';
import { fingerprintOf } from './host-programs.ts';
import { inputsAmong } from './inputs.ts';
import { fingerprintOfInputs, hasPassed } from './passes.ts';
import { setting } from './run-directory.ts';
import { ALL, LONG, type ReasonFor } from './selection.ts';
import { SUITES } from './suites.ts';

/** The fingerprint of each suite's present inputs. */
export type Fingerprints = Readonly<Record<string, string>>;

export async function presentFingerprints(): Promise<Fingerprints> {
  const versions = [capture('dpkg-query', ['--show']), capture(setting('HOST_NODE'), ['--version'])];
  const programs = fingerprintOf(
    versions.flatMap(({ output }) => output.split('\n')),
    join(root, '.turbo', 'programs'),
  );
  const inputsOf = await inputsAmong(allFiles());
  // A regular suite can have other tests in another turn.
  const settingsOf = (name: string): string =>
    LONG.includes(name) ? programs : `${programs} ${currentTurn()}`;
  return Object.fromEntries(ALL.map((name) => [name, fingerprintOfInputs(inputsOf(name), settingsOf(name))]));
}

/** Returns the regular and long suites without a pass. The pass of a suite also counts for its parts. */
export function withoutPass(fingerprints: Fingerprints): string[] {
  const isPassed = (name?: string): boolean =>
    name !== undefined && hasPassed(name, fingerprints[name] ?? '');
  return ALL.filter(
    (name) => SUITES[name]?.kind !== 'changes' && !isPassed(name) && !isPassed(SUITES[name]?.partOf),
  );
}

/** A suite is affected by the files that differ from the common ancestor with `base`. Without `base`, all suites are affected. */
export async function whyUnchanged(base: string | undefined, fingerprints: Fingerprints): Promise<ReasonFor> {
  const isAffected = base === undefined ? () => true : await affectedSince(base);
  return (name) => {
    if (!isAffected(name)) return `none of its inputs has changed since ${base}`;
    return hasPassed(name, fingerprints[name] ?? '')
      ? 'it has already passed with the same inputs'
      : undefined;
  };
}

async function affectedSince(base: string): Promise<(name: string) => boolean> {
  const changed = changedSince(
    commonAncestor(base, 'HEAD') ??
      fail(`${base} has no common ancestor with HEAD: name a branch or a commit`, 2),
  );
  const inputsOf = await inputsAmong([...new Set([...allFiles(), ...changed])]);
  return (name) => {
    const inputs = inputsOf(name);
    return changed.some((file) => inputs.has(file));
  };
}
