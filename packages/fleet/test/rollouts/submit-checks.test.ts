/** The checks of a submitted policy, of a template and of the member that gets the request. */
import { journal, policy, policyToWire } from '@pact-journal/journal-proto';
import { aCommit, aPolicy } from '@pact-journal/journal-state/testing';
import { describe, expect, test } from 'vitest';
import { ADMIN, aSite, SYSCTL } from '../site.ts';
import { DESCRIBE, entry, LAB, notesOf, NOW, send, sysctl, values, type Subject } from './requests.ts';

describe('a policy', () => {
  const policyOf = (fields: object, over = {}): Subject => ({
    $case: 'policy',
    value: policy.UpdatePolicyRequest.create({
      vclusterId: 'lab',
      policy: { ...policyToWire(aPolicy('lab', { rollout: '1,100%' })), ...fields },
      ...over,
    }),
  });

  test('from an older client keeps the fields that this client does not know', async () => {
    const newer = {
      ignored_signs: ['port'],
      manage_packages: true,
      observers: ['login'],
      record_sessions: ['root'],
      required_checks: ['observer:job'],
      rollout: '2,100%',
    };
    const site = await aSite({ policy: newer });
    const names = [
      'ignoredSigns',
      'managePackages',
      'observers',
      'recordSessions',
      'requiredChecks',
      'rollout',
    ];
    await send(
      site,
      policyOf({ ...Object.fromEntries(names.map((name) => [name, undefined])), emergencyAllowed: false }),
      NOW,
    );
    expect(site.state.policy('lab')).toMatchObject({ ...newer, emergency_allowed: false });
  });

  test('is refused if it names another virtual cluster than its request', async () => {
    const site = await aSite();
    await expect(send(site, policyOf({ vclusterId: 'ml' }))).rejects.toThrow(
      'is ml, but the request is for lab',
    );
    expect(await send(site, policyOf({ vclusterId: '' }))).toMatchObject({ outcome: 'commit' });
  });

  test.each([{}, { fields: { texts: ['manage_packages'] } }])(
    'is refused if nodes would install packages without a canary: %j',
    async (over) => {
      const site = await aSite();
      await site.submit({ packages: { htop: '3' } }, NOW);
      await expect(send(site, policyOf({ managePackages: true }, over))).rejects.toThrow(
        'pass --now to accept that',
      );
    },
  );
});

test('a template with a syntax error is refused', async () => {
  const site = await aSite();
  const item = {
    value: await site.store('{% for n in nodes %}'),
    spec: { syntax: 'liquid', template: true },
  } as const;
  await expect(send(site, entry(aCommit(LAB, { files: { '/etc/hosts': item } })))).rejects.toThrow(
    '/etc/hosts',
  );
});

test('a follower plans nothing, but refers to the leader', async () => {
  const { group } = await aSite({ members: 3 });
  const request = journal.SubmitChangeRequest.create({ subject: sysctl('1'), dryRun: true });
  for (const member of group.members.filter(({ host }) => !host.leads()))
    await expect(
      group.run(member.call(ADMIN, journal.ChangeServiceDefinition.submitChange, request)),
    ).rejects.toThrow('leader');
});

describe('the forecast of a plan', () => {
  const nodes = Array.from({ length: 10 }, (_, at) => `n${at}`);

  test.each([
    [{}, 'about 2 min, plus any wait for jobs and observers'],
    [{ drain: true, max_down: '2' }, 'about 5 min'],
    [{ reboot: true, max_down: '1' }, 'about 10 min, plus any wait for jobs, reboots and observers'],
    [{ reboot: true, reboot_nodes: ['n1', 'n2', 'n3'], max_down: '1' }, 'about 3 min'],
  ])('with %j expects %s', async (options, words) => {
    const site = await aSite({ nodes });
    expect(
      notesOf(await send(site, entry(aCommit(LAB, SYSCTL)), { ...options, healthy_seconds: 50 }, DESCRIBE)),
    ).toContain(words);
  });

  test('shortens a long list of waves', async () => {
    const site = await aSite({ nodes });
    const planned = await send(site, sysctl('1'), { waves: '1,2,3,4,5,6,7,8,9,100%' }, DESCRIBE);
    expect(notesOf(planned)).toContain('after each wave: 1, 2, 3, 4, 5, 6, 7, …, 10');
  });
});

test('an entry with a change is refused, because the journal would drop that field', async () => {
  const site = await aSite();
  const both = entry({ ...aCommit(LAB, SYSCTL), change: { groups: [], moves: [], ...values() } });
  await expect(send(site, both)).rejects.toThrow('entry.change: only the journal sets this');
});
