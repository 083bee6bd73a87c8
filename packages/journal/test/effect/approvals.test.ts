/** The judge is the archive of the protected node: it may change only after an approval. */
import { BootFiles } from '@pact-journal/boot-files';
import { RULES_NEWEST, type JournalCommand, type NewConfigEntry } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import {
  aCommit,
  aDelta,
  anApproval,
  anEnvelope,
  anIdentity,
  aPolicy,
  aRollback,
  node,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { expect, it } from 'vitest';
import { hashOf, LIQUID, Site } from './site.ts';

const author = anIdentity();
const append = (entry: NewConfigEntry): JournalCommand => ({ type: 'AppendEntry', entry });
const change = (json: object): JournalCommand => ({
  type: 'CommitChange',
  author,
  change: parseChange(json),
});
const ADDRESS = { network: { eth0: 'ip=10.0.1.9/24' } };
const VARIABLE = { files: { '/etc/pact/variables/rack': hashOf('r1') } };
const SYSCTL = { kernel: { 'vm.swappiness': '1' } };

class ProtectedSite extends Site {
  constructor({
    template = '{{ nodes | json }}',
    policy = { two_person_approval: true },
    isOverridden = false,
  }: { template?: string; policy?: object; isOverridden?: boolean } = {}) {
    super();
    this.move('l1', 'lab');
    this.append(aCommit(node('l1'), { network: { eth0: 'ip=10.0.1.1/24' } }));
    this.append(aCommit(node('l1'), SYSCTL));
    this.append(aCommit(node('loose'), SYSCTL));
    this.move('n1', 'v');
    this.try({ type: 'SetGroup', author, name: 'rack', node_ids: ['l1'] });
    this.store('r1');
    this.append(aCommit('Global', { files: { '/f': { value: this.store(template), spec: LIQUID } } }));
    if (isOverridden) this.append(aCommit(vcluster('v'), { files: { '/f': this.store('own') } }));
    this.setPolicy(aPolicy('v', policy));
  }

  run(command: JournalCommand, rules = RULES_NEWEST) {
    return this.journal.apply({ ...anEnvelope(command, this.time), rules }).result;
  }

  async files(): Promise<string> {
    return String(Buffer.concat(await new BootFiles({ view: () => this.journal }).archive('n1').read('tar')));
  }
}

const VALUES = {
  'an address': append(aCommit(node('l1'), ADDRESS)),
  'a variable of a virtual cluster': append(aCommit(vcluster('lab'), VARIABLE)),
  'a variable of a group': change({ values: [{ scope: { Group: 'rack' }, state_delta: aDelta(VARIABLE) }] }),
  'the first value of a new node': append(aCommit(node('new'), SYSCTL)),
  'the end of the last value': append(
    aCommit(node('loose'), { kernel: { 'vm.swappiness': { action: 'Unset' } } }),
  ),
  'a new group': { type: 'SetGroup', author, name: 'gpu', node_ids: ['l1'] },
} satisfies Record<string, JournalCommand>;

it.each(
  Object.entries<JournalCommand>({
    ...VALUES,
    'a rollback': append(aRollback(node('l1'), 0)),
    'a rollback before the first value': append(aRollback(node('loose'), 0)),
    'a new node': { type: 'AssignNode', author, node_id: 'l2', vcluster_id: 'lab' },
    'a move': change({ moves: [{ from: 'lab', nodes: ['l1'], to: 'other' }] }),
    'a removal': { type: 'AssignNode', author, node_id: 'l1', vcluster_id: null, remove: true },
  }),
)('%s elsewhere changes the files of a protected node only after the approval', async (_, command) => {
  const site = new ProtectedSite();
  const [before, sequence] = [await site.files(), site.journal.entryCount];
  expect(site.run(command)).toMatchObject({ pending: true, sequence });
  expect(await site.files()).toBe(before);
  site.run(anApproval(sequence));
  expect(await site.files()).not.toBe(before);
});

it.each(Object.entries(VALUES))('%s elsewhere needs the required rollout too', (_, command) => {
  expect(new ProtectedSite({ policy: { required_rollout: '1,100%' } }).run(command)).toMatchObject({
    code: 'rolloutRequired',
  });
});

it.each([
  ['no template reads the value', {}, append(aCommit(vcluster('lab'), SYSCTL))],
  ['a rollback restores no such value', {}, append(aRollback(node('l1'), 1))],
  ['the template reads only its node', { template: '{{ node.groups | join }}' }, VALUES['an address']],
  ['the virtual cluster has its own file', { isOverridden: true }, VALUES['an address']],
])('one person is enough if %s', async (_, options, command) => {
  const site = new ProtectedSite(options);
  const [before, sequence] = [await site.files(), site.journal.entryCount];
  expect(site.run(command)).toEqual({ type: 'EntryAppended', sequence });
  expect(await site.files()).toBe(before);
});

it('registers only nodes that the template already lists', () => {
  const site = new ProtectedSite();
  const hardware = { mac_address: '02:00:00:00:00:01', bmc_serial: '' };
  expect(site.run({ type: 'RegisterNode', author, node_id: 'new', hardware })).toMatchObject({
    code: 'policyForbids',
  });
  expect(site.run({ type: 'RegisterNode', author, node_id: 'l1', hardware })).toEqual({ type: 'Ok' });
});

it('a log of feature level 7 keeps its results', () => {
  const site = new ProtectedSite();
  const sequence = site.journal.entryCount;
  expect(site.run(VALUES['an address'], 7)).toEqual({ type: 'EntryAppended', sequence });
});

it.each([vcluster('v'), node('n1')])(
  'a global template that only a rollback of %o keeps needs approvals too',
  (scope) => {
    const site = new ProtectedSite({ policy: {} });
    const target = site.journal.entryCount - 1;
    site.append(aCommit('Global', { files: { '/f': site.store('plain') } }));
    site.append(aRollback(scope, target));
    site.setPolicy(aPolicy('v', { two_person_approval: true }));
    expect(site.run(VALUES['an address'])).toMatchObject({ pending: true });
  },
);
