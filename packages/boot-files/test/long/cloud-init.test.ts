import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { aCommit, JournalFixture, vcluster } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished } from 'vitest';
import { BootFiles } from '../../src/index.ts';

it('the first boot cancels the start of disabled services, unless other units need them', async () => {
  const root = mkdtempSync(join(tmpdir(), 'cloud-init-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const fixture = new JournalFixture();
  const services = { 'cups.service': 'disabled', 'rpcbind.service': 'disabled', 'sshd.service': 'enabled' };
  fixture.append(aCommit(vcluster('gpu'), { services }));
  fixture.assign('n1', 'gpu');
  const { userData } = await new BootFiles({ view: () => fixture.journal }).cloudInit('n1');
  const { bootcmd } = JSON.parse(userData.replace(/^#.*/u, '')) as { readonly bootcmd: readonly [string] };

  // The test must not change the services of this machine.
  const programs = join(root, 'bin');
  mkdirSync(programs);
  const systemctl = `#!/bin/sh\necho "$*" >>${root}/calls\ncase $* in show*rpcbind*) echo nfs.service ;; esac\n`;
  writeFileSync(join(programs, 'systemctl'), systemctl, { mode: 0o755 });
  for (const name of ['hostname', 'sysctl'])
    writeFileSync(join(programs, name), '#!/bin/sh\n', { mode: 0o755 });
  const script = bootcmd[0].replaceAll(' /etc/', ` ${root}/etc/`).replace('-C /', `-C ${root}`);
  execFileSync('sh', ['-c', script], { env: { PATH: `${programs}:${process.env['PATH'] ?? ''}` } });

  const calls = readFileSync(join(root, 'calls'), 'utf8').split('\n');
  expect(calls.filter((call) => / stop /u.test(call))).toEqual(['--no-block stop cups.service']);
  expect(calls.indexOf('daemon-reload')).toBeLessThan(calls.indexOf('--no-block stop cups.service'));
});

it('a disk does not mount what only its last configuration had', async () => {
  const root = mkdtempSync(join(tmpdir(), 'cloud-init-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const fixture = new JournalFixture();
  const mount = {
    value: 'tmpfs',
    spec: { source: 'tmpfs', fs_type: 'tmpfs', options: '', read_only: false },
  };
  fixture.append(aCommit(vcluster('gpu'), { mounts: { '/kept': mount, '/my-data': mount } }));
  fixture.assign('n1', 'gpu');
  const programs = join(root, 'bin');
  mkdirSync(programs);
  const systemctl = `#!/bin/sh\nprintf '%s\\n' "$*" >>${root}/calls\n[ "$1" != show ] || ls "${root}/etc/systemd/system/$5" 2>/dev/null`;
  writeFileSync(join(programs, 'systemctl'), systemctl, { mode: 0o755 });
  for (const name of ['hostname', 'sysctl', 'restorecon'])
    writeFileSync(join(programs, name), '#!/bin/sh\n', { mode: 0o755 });
  const boot = async (): Promise<void> => {
    const { userData } = await new BootFiles({ view: () => fixture.journal }).cloudInit('n1');
    const { bootcmd } = JSON.parse(userData.replace(/^#.*/u, '')) as { readonly bootcmd: readonly [string] };
    const script = bootcmd[0]
      .replaceAll(' /etc/', ` ${root}/etc/`)
      .replace('-C /', `-C ${root}`)
      .replace('rm -f "$file"', `rm -f "${root}$file"`);
    execFileSync('sh', ['-c', `${script}true`], {
      env: { PATH: `${programs}:${process.env['PATH'] ?? ''}` },
    });
  };
  await boot();
  fixture.append(aCommit(vcluster('gpu'), { mounts: { '/my-data': { action: 'Unset' } } }));
  await boot();
  const calls = readFileSync(join(root, 'calls'), 'utf8').split('\n');
  expect(calls.filter((call) => / stop /u.test(call))).toEqual(['--no-block stop -- my\\x2ddata.mount']);
});
