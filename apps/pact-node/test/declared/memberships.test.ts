/** A membership that the node had before its declaration. The journal reports whether a commit has dropped it, or a rollback. */
import { describe, expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { BOB, text } from '../paths/disk.ts';
import { ModelNode } from './node.ts';

const account = (path: string, fields: object): Declared[] => [
  file(path, JSON.stringify(fields)),
  { type: 'account', path },
];
const groups = (members: string) => ({ '/etc/group': text(`bob:x:${BOB}:\nsudo:x:27:${members}\n`) });

describe.each<[string, (isNamed: boolean) => Declared[]]>([
  ['groups', (isNamed) => account('/etc/pact/users/bob', { groups: isNamed ? ['sudo'] : [] })],
  ['members', (isNamed) => account('/etc/pact/groups/sudo', { members: isNamed ? ['bob'] : [] })],
  ['sysusers.d', (isNamed) => [file('/etc/sysusers.d/site.conf', isNamed ? 'm bob sudo\n' : '# none\n')]],
])('a former membership in %s', (_, declaration) => {
  it.each([
    ['ends when a commit drops it', declaration(false), true, undefined, false],
    ['ends although the node has missed the end of a rollout', declaration(false), true, 1, false],
    ['stays in a rollback', declaration(false), false, undefined, true],
    ['stays after an unset', [], true, undefined, true],
  ])('%s', async (_what, items, isDropped, undoes, stays) => {
    const node = new ModelNode(groups('bob'));
    node.respond = (words) => {
      if (words.join(' ').endsWith('--delete bob -- sudo')) node.disk.add(groups(''));
    };
    expect(await node.apply(declaration(true))).toBe('');
    expect(await node.apply(items, { undoes, askJournal: () => Promise.resolve(isDropped) })).toBe('');
    expect(node.disk.read('/etc/group')?.includes('sudo:x:27:bob')).toBe(stays);
  });
});
