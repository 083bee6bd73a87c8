/**
 * The record of the last landing, which decides what slow tests a run takes. It is a tracked file, because Git does not
 * show where a landing has ended, and a fresh clone knows no earlier run. No other commit changes the share.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { command, fail, root } from '../../scripts/lib/workspace.mjs';
import { TURNS } from '../support/scheduled.ts';
import { changedSince, commitNamed, commonAncestor } from './checkout.ts';

const RECORD = '.ci/landed.json';

export interface Landing {
  readonly commit: string;
  /** The turn of all runs until the next landing. */
  readonly turn: number;
}

/** Returns undefined if the text is no record, as after a conflict in a merge. */
export function parseLanding(text: string): Landing | undefined {
  const [, commit, turn] = /^\{\s*"commit":\s*"([\da-f]{40})",\s*"turn":\s*(\d+)\s*\}\s*$/u.exec(text) ?? [];
  return commit === undefined || Number(turn) >= TURNS ? undefined : { commit, turn: Number(turn) };
}

/** Exits with an error if the record is damaged. */
export const lastLanding = (): Landing =>
  parseLanding(existsSync(join(root, RECORD)) ? readFileSync(join(root, RECORD), 'utf8') : '') ??
  fail(
    `${RECORD} is missing, or not as --landed has written it: restore it with git checkout origin/main -- ${RECORD}`,
    2,
  );

/** Recording the same commit again keeps the turn, so that no share is left out. */
export const landingAfter = (previous: Landing, commit: string): Landing =>
  commit === previous.commit ? previous : { commit, turn: (previous.turn + 1) % TURNS };

export const isKnown = ({ commit }: Landing): boolean => commitNamed(commit) !== undefined;

/** Returns no file if this clone lacks the commit. */
export const changedSinceLanding = (landing: Landing): string[] =>
  isKnown(landing) ? changedSince(landing.commit) : [];

/** Exits with an error unless the commit lies between the recorded one and `HEAD`. */
export function recordLanding(name: string): void {
  const previous = lastLanding();
  const commit = commitNamed(name) ?? fail(`unknown commit ${name}: name the commit that has landed`, 2);
  if (commonAncestor(commit, 'HEAD') !== commit) fail(`HEAD does not contain ${name}: rebase first`, 2);
  if (commit !== previous.commit && commonAncestor(commit, previous.commit) === commit)
    fail(`${name} is older than the landing in ${RECORD}: name the newest commit that has landed`, 2);
  const { turn } = landingAfter(previous, commit);
  writeFileSync(join(root, RECORD), `{ "commit": "${commit}", "turn": ${turn} }\n`);
  console.log(`Runs take turn ${turn} until the next landing. Commit ${RECORD} with the next change.`);
}

/** Returns the age of the record, so that a forgotten landing shows in each run. */
export function describeLanding(landing: Landing): string {
  const name = landing.commit.slice(0, 8);
  if (!isKnown(landing))
    return `this clone lacks the last landing, ${name}, so the changed slow tests are unknown: run git fetch --unshallow, or correct ${RECORD} with .ci/run --landed COMMIT`;
  const date = command('git', ['show', '--no-patch', '--format=%cs', landing.commit]).trim();
  const count = command('git', ['rev-list', '--count', `${landing.commit}..HEAD`]).trim();
  return `the last recorded landing is ${name} of ${date}, ${count} commits ago. If a later commit has landed, run .ci/run --landed COMMIT`;
}
