/** A file that a boot archive has brought is no original: an undo neither restores a secret nor deletes a file of the image. */
import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { text, type Layout } from '../paths/disk.ts';
import { ModelNode } from './node.ts';

const PATH = '/srv/conf';
const GENERATED = '# From the configuration journal.\n';
const secret = (content: string): Declared => ({ ...file(PATH, content), isSecret: true });

/** Returns a node whose archive has brought this path with the content `archive`. Only `packageManager` lists the path. */
function delivered(path: string, layout: Layout = {}, packageManager = ''): ModelNode {
  const node = new ModelNode({
    '/etc/pact/generated': text('/etc/pact/generated\n'),
    '/etc/pact/delivered': text(
      `${JSON.stringify({ path, sha256: hash('sha256', 'archive'), kind: 'files' })}\n`,
    ),
    [path]: text('archive'),
    ...layout,
  });
  node.respond = ([program = '']) => {
    if (['dpkg-query', 'rpm'].includes(program) && program !== packageManager) throw new Error('not found');
  };
  return node;
}

const withSecret = (): ModelNode =>
  new ModelNode({ '/etc/pact/actions': text(`secret - ${PATH}\n`), [PATH]: text('password') });

describe('a file of an archive', () => {
  it('stays after its declaration, because it can have replaced a file of the image', async () => {
    const node = delivered(PATH);
    await node.apply([file(PATH, 'archive')]);
    expect(await node.apply([])).toContain('its former version is unknown');
    expect(node.disk.read(PATH)).toBe('archive');
    node.disk.add({ [PATH]: text('by hand') });
    expect([await node.apply([]), node.disk.read(PATH)]).toEqual(['', 'by hand']);
  });

  it.each([
    ['is removed if no package has it', '', undefined],
    ['stays if dpkg has it', 'dpkg-query', 'archive'],
    ['stays if rpm has it', 'rpm', 'archive'],
  ])('in a folder for additions %s', async (_, owner, content) => {
    const path = '/srv/rules.d/access';
    const node = delivered(path, {}, owner);
    await node.apply([]);
    expect(node.disk.read(path)).toBe(content);
  });

  it('counts as an original once it was changed by hand', async () => {
    const node = delivered(PATH, { [PATH]: text('by hand') });
    await node.apply([file(PATH, 'new')]);
    expect([await node.apply([]), node.disk.read(PATH)]).toEqual(['', 'by hand']);
  });

  it.each([
    [GENERATED, undefined],
    ['by hand', 'by hand'],
  ])('that was generated is removed only while it has its heading: %j', async (content, after) => {
    const node = new ModelNode({ '/etc/pact/generated': text(`${PATH}\n`), [PATH]: text(content) });
    await node.apply([]);
    expect(node.disk.read(PATH)).toBe(after);
  });
});

describe('a secret leaves no copy on the node', () => {
  const expectGone = (node: ModelNode): void => {
    expect([node.disk.read(PATH), node.disk.snapshot('/etc/pact/state').join().includes('password')]).toEqual(
      [undefined, false],
    );
  };

  it('if it came with an archive, and its declaration ends', async () => {
    const node = withSecret();
    await node.apply([secret('next')]);
    await node.apply([]);
    expectGone(node);
  });

  it('if it came with an archive, and its declaration has ended before the first run', async () => {
    const node = withSecret();
    await node.apply([]);
    expectGone(node);
  });

  it('if a file of an archive has become a secret', async () => {
    const node = delivered(PATH);
    for (const items of [[file(PATH, 'archive')], [secret('password')], []]) await node.apply(items);
    expectGone(node);
  });

  it('if it was changed by hand', async () => {
    const node = new ModelNode();
    await node.apply([secret('declared')]);
    node.disk.add({ [PATH]: text('password') });
    await node.apply([]);
    expectGone(node);
  });
});
