/** "Restarts and reboots" in docs/guides/updates.md. */
import { expect, it } from 'vitest';
import { takeInventory } from '../../src/kinds/updates/inventory.ts';
import { directory, ROOT, text } from '../paths/disk.ts';
import { adopted, AptNode } from './apt.ts';

const NEEDS_REBOOT = 'files /etc/pact/updates: needs reboot';
const UPDATE = adopted({ may: 'lib=2' });

/** Returns a node on which these services use the package lib, and the version that each service has loaded. */
function running(...names: readonly string[]) {
  const node = new AptNode('lib=1', { 'lib=2': '' });
  const loaded = Object.fromEntries(names.map((name) => [name, node.installed]));
  const pidOf = (name: string): number => 100 + names.indexOf(name);

  function searchProc(path = ''): string[] {
    if (path.endsWith('/cgroup'))
      return [
        '1/cgroup:0::/init.scope',
        ...names.map((name) => `${pidOf(name)}/cgroup:0::/system.slice/${name}.service`),
      ];
    const outdated = path.endsWith('/maps') ? names.filter((name) => loaded[name] !== node.installed) : [];
    return outdated.map((name) => `${pidOf(name)}/maps:7f00-7f10 r-xp 0 fe:00 7 /usr/lib/lib.so (deleted)`);
  }

  function systemctl(command: string): string[] {
    const named = names.filter((name) => command.includes(` ${name}.service`));
    if (command.includes('restart ')) for (const name of named) loaded[name] = node.installed;
    if (command.includes('list-units')) return names.map((name) => `${name}.service loaded active running`);
    return named.map(
      (name) => `Id=${name}.service\nLoadState=loaded\nActiveState=active\nMainPID=${pidOf(name)}\n`,
    );
  }

  const apt = node.respond;
  node.respond = (words, input) => {
    if (words.includes(node.host.kernel.proc)) return searchProc(words.at(-1)).join('\n');
    return words[0] === 'systemctl' ? systemctl(words.join(' ')).join('\n') : apt(words, input);
  };
  node.host = { ...node.host, hasSystemd: true };
  return { node, loaded };
}

it('an update and its revert restart the services that use a replaced library', async () => {
  const { node, loaded } = running('cron');
  expect([await node.apply([UPDATE]), loaded]).toEqual(['', { cron: 'lib=2' }]);
  expect([await node.apply([]), loaded]).toEqual(['', { cron: 'lib=1' }]);
});

it.each(['dbus', 'containerd', 'lustre'])(
  '%s keeps running, and its node needs a reboot instead',
  async (name) => {
    const { node, loaded } = running('cron', name);
    const differences = await node.apply([UPDATE]);
    expect(loaded).toEqual({ cron: 'lib=2', [name]: 'lib=1' });
    expect(differences).toBe(NEEDS_REBOOT);
  },
);

it('no service restarts if the site has disabled restarts', async () => {
  const { node, loaded } = running('cron');
  node.disk.add({ '/etc/sysconfig/services': text('DISABLE_RESTART_ON_UPDATE="yes"\n') });
  expect(await node.apply([UPDATE])).toBe(NEEDS_REBOOT);
  expect(loaded).toEqual({ cron: 'lib=1' });
});

it("no service restarts if the site's exclusions cannot be read", async () => {
  const { node, loaded } = running('cron');
  const others = node.respond;
  node.programs.add('needrestart');
  node.respond = (words, input) => (words.join().includes('needrestart') ? '' : others(words, input));
  expect([await node.apply([UPDATE]), loaded]).toEqual([NEEDS_REBOOT, { cron: 'lib=1' }]);
});

it.each([
  ['replaces the running one', 'linux-image-6.1=2', '6.1'],
  ['is installed next to the running one', 'linux-image-amd64=2', '6.2'],
])('a node needs a reboot until it runs a kernel that %s', async (_, may, release) => {
  const node = new AptNode('linux-image-6.1=1 linux-image-amd64=1', {
    'linux-image-6.1=2': '',
    'linux-image-6.2=2': '',
    'linux-image-amd64=2': 'linux-image-6.2=2',
  });
  node.disk.add({ '/proc/sys/kernel/osrelease': text('6.1\n') });
  expect(await node.apply([adopted({ may })])).toBe(NEEDS_REBOOT);
  expect(await node.apply([adopted({ may })])).toBe(NEEDS_REBOOT);
  node.disk.remove('/run/pact-node');
  node.disk.add({
    '/run/pact-node': directory(ROOT, 0o700),
    '/proc/sys/kernel/osrelease': text(`${release}\n`),
  });
  expect(await node.apply([adopted({ may })])).toBe('');
});

const inventoryOf = (node: AptNode) => takeInventory(node.host, node.bundle([UPDATE]));

it.each([
  ['names the package', { '/run/reboot-required.pkgs': text('lib\nlib\n') }, 'lib'],
  ['names none', {}, '/run/reboot-required'],
])('a node needs a reboot until it has had one, if a script asks for it and %s', async (_, files, reason) => {
  const node = new AptNode('lib=1', { 'lib=2': '' });
  node.disk.add({ '/proc/sys/kernel/osrelease': text('6.1\n') });
  node.afterTransaction = () => node.disk.add({ '/run/reboot-required': text(''), ...files });
  expect([await node.apply([UPDATE]), await node.apply([UPDATE])]).toEqual([NEEDS_REBOOT, NEEDS_REBOOT]);
  expect(await inventoryOf(node)).toMatchObject({ awaitsReboot: [reason], failedRebootCheck: undefined });
  node.disk.remove('/run');
  node.disk.add({ '/run/pact-node': directory(ROOT, 0o700) });
  expect([await node.apply([UPDATE]), (await inventoryOf(node)).awaitsReboot]).toEqual(['', []]);
});

it.each([
  ['other', ''],
  ['lib', NEEDS_REBOOT],
])(
  'an earlier request for a reboot, for the package %s, counts only if that is updated',
  async (name, result) => {
    const node = new AptNode('lib=1', { 'lib=2': '' });
    node.disk.add({
      '/proc/sys/kernel/osrelease': text('6.1\n'),
      '/run/reboot-required': text(''),
      '/run/reboot-required.pkgs': text(`${name}\n`),
    });
    expect([await node.apply([UPDATE]), (await inventoryOf(node)).awaitsReboot]).toEqual([result, [name]]);
  },
);

it('a node reports what it could not check until the tool answers', async () => {
  const { node, loaded } = running('cron');
  const others = node.respond;
  let answer = '';
  node.respond = (words, input) => {
    if (words[0] === 'sh' && words.join().includes('needrestart')) return 'answered\n';
    if (!words.includes('needrestart')) return others(words, input);
    if (answer === '') throw new Error('not found');
    return answer;
  };
  expect([await node.apply([UPDATE]), loaded]).toEqual(['', { cron: 'lib=2' }]);
  expect(node.printed).toContain('cannot ask needrestart: not found');
  expect(await inventoryOf(node)).toMatchObject({
    failedRestartCheck: 'needrestart',
    failedRebootCheck: undefined,
  });
  node.programs.add('needrestart');
  expect(await inventoryOf(node)).toMatchObject({ failedRebootCheck: 'needrestart' });
  answer = 'NEEDRESTART-SVC: cron.service\nNEEDRESTART-UCSTA: 2\n';
  expect(await inventoryOf(node)).toMatchObject({
    awaitsRestart: ['cron.service'],
    awaitsReboot: ['microcode'],
    failedRestartCheck: undefined,
    failedRebootCheck: undefined,
  });
});
