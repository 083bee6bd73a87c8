/** The node remembers the directories that a user can rename. */
import { expect, it } from 'vitest';
import { beginFileAccess, isMoveAccepted } from '../../src/system/access/lookup.ts';
import { MoveGuard, type DirectoryJudge } from '../../src/system/access/moves.ts';
import { changeAttributes, listFolder, readText } from '../../src/system/files.ts';
import { hostAt } from '../../src/system/host.ts';
import { diskWith, errorOf, OTHER, TOOL } from './access.ts';
import { ADA, BOB, directory, PROJECT, ROOT, text, type Layout } from './disk.ts';

const ADVICE = `and a user could have moved it there: move it away, or pass --accept-loss item:${TOOL}`;
const MOVED = `UNSAFE: ${TOOL} is not the same directory as before, ${ADVICE}`;
const FIRST_RUN_MS = 5_000;
const other = (uid: number, birthtimeMs: number): Layout => ({
  [OTHER]: { ...directory(uid), birthtimeMs },
  [`${OTHER}/file`]: text('audit'),
});

/** `begin` starts a run with the memory of the previous one. `verdict` is the judgment of an unknown directory's contents. */
function nodeWith(layout: Layout = {}) {
  const disk = diskWith({ [TOOL]: { ...directory(), birthtimeMs: 1_000 }, ...layout });
  let [guard, nowMs] = [undefined as MoveGuard | undefined, 0];
  const host = { ...hostAt(disk.root), clock: { ...hostAt('').clock, nowMs: () => nowMs } };
  const begin = (verdict: ReturnType<DirectoryJudge> = 'expected', accepts: string[] = []) => {
    nowMs += FIRST_RUN_MS;
    guard = new MoveGuard(host, guard?.sightings ?? [], accepts, () => verdict);
    beginFileAccess(host, undefined, guard);
    return guard;
  };
  const enter = (...args: Parameters<typeof begin>) => {
    begin(...args);
    return errorOf(() => listFolder(disk.at(TOOL)));
  };
  return { disk, begin, enter, visited: () => [...(guard?.visited ?? [])] };
}

it.each<[string, Layout]>([
  ['has another owner', other(ADA, 9_000)],
  ['already existed elsewhere', other(ROOT, FIRST_RUN_MS - 11)],
  ['a group can rename', { '/home/bob': directory(ROOT, 0o775, PROJECT), ...other(ADA, 9_000) }],
])('refuses a different directory that %s, until it is accepted by name', (_, layout) => {
  const { disk, enter, visited } = nodeWith(layout);
  expect([enter(), visited()]).toEqual(['none', [TOOL]]);
  disk.swap(TOOL, OTHER);
  expect([enter(), visited()]).toEqual([MOVED, [TOOL]]);
  expect(readText(disk.at(`${TOOL}/file`))).toBe('audit');
  expect([enter('expected', ['item', `item:${OTHER}`]), isMoveAccepted(TOOL)]).toEqual([MOVED, false]);
  expect([enter('suspect', [`item:${TOOL}`]), isMoveAccepted(TOOL)]).toEqual(['none', true]);
  expect(enter('suspect')).toBe('none');
});

it.each<[string, Layout]>([
  ['is empty', { [OTHER]: directory(ADA) }],
  ['belongs to the user', other(BOB, 2_000)],
  ['was created since the first run, within a tick of the clock', other(ROOT, FIRST_RUN_MS - 10)],
  ['has only a new inode number', other(ROOT, 1_000)],
  ['has no time of birth', other(ROOT, 0)],
  ['is a mount point', { ...other(ADA, 0), [OTHER]: { ...directory(ADA), dev: 1 } }],
  ['only root can rename', { '/home/bob': directory(), ...other(ADA, 2_000) }],
  ['the sticky bit protects', { '/home/bob': directory(ROOT, 0o1777), ...other(ROOT, 2_000) }],
])('accepts a different directory that %s', (_, layout) => {
  const { disk, enter } = nodeWith(layout);
  enter();
  enter();
  disk.swap(TOOL, OTHER);
  expect(enter()).toBe('none');
});

it('dates a directory from its own first sight, and not from its predecessor', () => {
  const { disk, enter } = nodeWith({ '/home/bob/empty': directory(), ...other(ROOT, FIRST_RUN_MS + 1_000) });
  enter();
  disk.swap(TOOL, '/home/bob/empty');
  expect(enter()).toBe('none');
  disk.swap(TOOL, OTHER);
  expect(enter()).toBe(MOVED);
});

it("refuses an unknown directory with another owner's files, even if it has passed through it before", () => {
  const { enter } = nodeWith();
  const refusal = `UNSAFE: ${TOOL} has another owner's files, ${ADVICE}`;
  expect([enter('undeclared'), enter('suspect'), enter('suspect')]).toEqual(['none', refusal, refusal]);
});

it('changes no attribute of a renamed directory', () => {
  const { disk, begin, enter } = nodeWith(other(ROOT, 2_000));
  enter();
  disk.swap(TOOL, OTHER);
  begin();
  expect(errorOf(() => changeAttributes(disk.at(TOOL), disk.stat(TOOL), { uid: BOB, gid: BOB }, 0o777))).toBe(
    MOVED,
  );
  expect(disk.permissions(TOOL)).toBe('0:0 755');
});

it('remembers the owner that it has given to a directory', () => {
  const { disk, begin, enter } = nodeWith(other(ROOT, 9_000));
  begin();
  changeAttributes(disk.at(TOOL), disk.stat(TOOL), { uid: ADA, gid: ADA });
  disk.swap(TOOL, OTHER);
  expect(enter()).toBe(MOVED);
});

it("judges neither files nor the way to the node's own directories", () => {
  const { disk, begin } = nodeWith({
    '/etc': directory(BOB),
    '/etc/pact/state': directory(),
    [OTHER]: text(''),
  });
  const guard = begin('suspect');
  listFolder(disk.at('/etc/pact/state'));
  changeAttributes(disk.at(OTHER), disk.stat(OTHER), undefined, 0o600);
  expect(guard.sightings.size).toBe(0);
});
