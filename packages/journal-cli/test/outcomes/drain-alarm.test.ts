/** The command that the alarm `drainedAfterChange` offers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sharedJournal } from './shared-journal.ts';

const { folder, journal, pact } = await sharedJournal();
const watch = journal.member.parts.features.find((feature) => 'slurm' in feature);
watch?.start?.();

const commit = async (line: string) =>
  (JSON.parse(await pact(`${line} --json`)) as { sequence: number }).sequence;

/** Slurm has just drained these of its ten nodes. */
async function reportDrained(observer: string, names: readonly string[]) {
  await journal.pass(1);
  const since = journal.member.host.clock.now() / 1_000;
  const drain = { state: 'drained', reason: 'Epilog error', since, isAutomatic: true };
  const outages = names.map((name) => ({ ...drain, name }));
  expect(await journal.post(observer, 'slurm', { total: 10, outages, isStale: false })).toBe(200);
}

async function drainAlarms() {
  await journal.pass(0.1);
  return (watch?.alarms?.() ?? []).map(({ message }) => message);
}

it('offers to revert only the files that can break jobs, to an earlier value, without giving access back', async () => {
  await pact('node assign offer[1-4] offer --create');
  await pact('policy set offer --set observers=["offer1"]');
  const declare = (files: Readonly<Record<string, string>>, isLocked: boolean): Promise<number> => {
    const lines = Object.entries(files).map(([path, text]) => `files."${path}" = { content = "${text}" }`);
    const carol = `users.carol = { uid = 2001, locked = ${String(isLocked)} }`;
    writeFileSync(join(folder, 'change.toml'), [...lines, carol].join('\n'));
    return commit(`commit -f ${folder}/change.toml --vcluster offer`);
  };
  const first = {
    '/etc/slurm/epilog.sh': 'true',
    '/etc/slurm/partitions.conf': 'PartitionName=a AllowGroups=staff,guests',
    '/etc/slurm/nested.conf': '',
    '/etc/pam.d/sshd': 'account sufficient pam_slurm_adopt.so',
    '/etc/sudoers.d/slurm': 'carol ALL=(slurm) ALL',
    '/etc/motd': 'old',
  };
  const second = {
    ...first,
    '/etc/slurm/epilog.sh': 'false',
    '/etc/slurm/partitions.conf': 'PartitionName=a AllowGroups=staff',
    '/etc/slurm/nested.conf': 'Include staff-only.conf',
    '/etc/slurm/staff-only.conf': 'PartitionName=DEFAULT AllowGroups=staff',
    '/etc/slurm/prolog.sh': 'new',
    '/etc/pam.d/sshd': 'account required pam_slurm_adopt.so',
    '/etc/sudoers.d/slurm': '# empty',
    '/etc/motd': 'new',
  };
  const site = await declare({ ...first, '/etc/pact/slurm': 'account=test' }, false);
  await declare(second, true);
  await reportDrained('offer1', ['offer3', 'offer4']);
  const alarms = await drainAlarms();
  expect(alarms).toEqual([expect.stringContaining(`the earlier entry ${String(site)} can break jobs`)]);

  const filesNow = async (): Promise<Readonly<Record<string, string>>> => {
    const texts = Object.keys(second).map(async (path) => [
      path,
      await pact(`file get ${path} --node offer3`),
    ]);
    return Object.fromEntries(await Promise.all(texts)) as Record<string, string>;
  };
  for (const [, command = ''] of alarms.join().matchAll(/"pact-journal (.*?)"/gu)) await pact(command);
  expect(await filesNow()).toEqual({ ...second, '/etc/slurm/epilog.sh': 'true' });
  expect(await pact('get users carol --node offer3')).toContain('locked');
  expect((await drainAlarms()).join()).not.toContain('rollback');
});
