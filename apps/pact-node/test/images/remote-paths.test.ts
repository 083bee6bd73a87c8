/** Paths on a file server. bindfs is the server, and SIGSTOP is its outage. */
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { declaring } from '../../../../tests/system/node/declaring.ts';
import { PACT_NODE, run } from '../../../../tests/system/node/image.ts';

const { applies, commit, ends, image, name, pact } = declaring();
const POLL = { timeout: 90_000, interval: 200 };

const shell = (script: string) =>
  execFileSync('sh', ['-ec', script], { cwd: image().root, encoding: 'utf8' });

/** Serves /export/NAME at /NAME. */
async function serve(directory: string) {
  const point = image().at(directory);
  shell(`mkdir -p export/${directory} ${directory}`);
  const server = spawn('bindfs', [
    '-f',
    '-o',
    'attr_timeout=0,entry_timeout=0',
    image().at(`/export/${directory}`),
    point,
  ]);
  onTestFinished(() => {
    server.kill('SIGKILL');
    execFileSync('umount', ['--lazy', '--no-canonicalize', point]);
  });
  await expect.poll(() => readFileSync('/proc/self/mounts', 'utf8'), POLL).toContain(point);
  return server;
}

it('applies and reverts every kind of path on a remote mount', async () => {
  await serve('home');
  shell(
    'cd export/home; mkdir -p ada/purged/deep; cd ada; for name in file lines gone purged/deep/a; do echo old >$name; done; chown -R 4321:4321 .',
  );
  const listing = () => shell("find export -printf '%p %y %m %U\\n' -type f -exec cat {} + | sort");
  const before = listing();
  const undo = await applies({
    files: {
      '/home/ada/file': { content: 'x'.repeat(500_000) },
      '/home/ada/lines': { lines: ['new'], mode: '0600' },
      '/home/ada/gone': { absent: true },
      '/home/ada/new/link': { link: '../lines' },
      '/home/ada/purged': { directory: true, purge: true },
    },
  });
  expect(shell('cd export/home/ada; wc -c <file; cat new/link; ls -A purged')).toBe('500000\nold\nnew\n');
  await undo();
  expect(listing()).toBe(before);
});

it('reports the items on a mount that hangs, applies all others, and catches up afterward', async () => {
  const [home] = [await serve('home'), await serve('sw')];
  shell('ln -s home/ada linked; mkdir export/home/ada; echo old >export/home/ada/removed');
  const version = (content: string) => ({
    files: Object.fromEntries(
      ['/home/ada/a', '/linked/b', '/sw/c', '/etc/motd'].map((path) => [path, { content }]),
    ),
  });
  await commit({ files: { '/home/ada/removed': { content: 'declared' } } });
  await applies(version('first'));
  home.kill('SIGSTOP');
  await pact('unset', 'files', '/home/ada/removed', `--vcluster=${name()}`);
  await commit(version('second'));
  image().watch();
  await expect.poll(() => pact('node', 'status', name()), POLL).toContain('/home does not answer');
  expect([image().read('/etc/motd'), image().read('/export/sw/c')]).toEqual(['second', 'second']);
  await pact('set', 'files', '/etc/issue', '--content', 'new', `--vcluster=${name()}`, '--wait');
  expect(image().read('/etc/issue')).toBe('new');
  home.kill('SIGCONT');
  await commit(version('third'));
  await expect
    .poll(() => ['a', 'b', 'removed'].map((file) => image().read(`/export/home/ada/${file}`)), POLL)
    .toEqual(['third', 'third', 'old']);
}, 240_000);

it('pact-report continues when a mount stops answering in the middle of a step', async () => {
  const home = await serve('home');
  const paths = ['/home/a', '/home/b', '/home/c', '/srv/d'];
  await commit({ files: Object.fromEntries(paths.map((path) => [path, { content: 'new' }])) });
  const outage = `case $* in */b) kill -STOP ${String(home.pid)} ;; esac`;
  image().put('/programs/mv', `#!/bin/sh\n${outage}\nexec /bin/mv "$@"\n`, 0o755);
  const { code, output } = await run('sh', [
    '-c',
    `cd "$0"; . etc/pact/node.conf; PATH=$0/programs:$PATH sh "$1" --apply --root . --cacert etc/pact/server-ca.pem \\
      --cert etc/pact/node.pem --key etc/pact/node.key https://$MEMBERS`,
    image().root,
    join(import.meta.dirname, '../../../journal-server/deploy/pact-report.sh'),
  ]);
  expect([code, output.match(/(?<=differs: files ).*/gu)], output).toEqual([1, ['/home/b', '/home/c']]);
  expect([image().read('/export/home/a'), image().read('/srv/d')]).toEqual(['new', 'new']);
});

it('takes no path that root cannot read for absent or empty', async () => {
  shell('mkdir -p home/ada; touch home/ada/keys; chown -R 4321 home/ada; chmod 700 home/ada');
  await commit({
    files: {
      '/home/ada/keys': { absent: true },
      '/home/ada': { directory: true, purge: true, owner: '4321:0', mode: '0700' },
    },
  });
  // Without these capabilities, root has the same permissions as with root_squash.
  const squashed = ['--bounding-set=-dac_override,-dac_read_search', 'sh', PACT_NODE];
  for (const command of ['apply', 'diff']) {
    const { code, output } = await run('setpriv', [...squashed, command, '--root', image().root]);
    expect(output).toMatch(/files \/home\/ada\/keys .*permission denied/u);
    expect(output).toMatch(/files \/home\/ada .*permission denied/u);
    expect(code).toBe(1);
  }
  await ends('apply', 0);
  expect(shell('ls -A home/ada')).toBe('');
});
