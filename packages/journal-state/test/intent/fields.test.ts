/** A change sets only the fields that it names, and never overwrites a field that its author has not seen. */
import { describe, expect, test } from 'vitest';
import { anApproval, anEmergencyStart, node, nodes } from '../../src/testing/index.ts';
import { FILE, INTERFACE, ITEMS, MOUNT, UNIX_GROUP, USER, type Fields, type Item } from './items.ts';
import {
  A,
  change,
  conflictWith,
  GROUP,
  HOUR,
  N1,
  rolledOut,
  set,
  Site,
  unset,
  type AnyScope,
  type Commit,
  type Options,
} from './site.ts';

const BOTH = nodes('n1', 'n2');
const nameOf = (fields: Fields): string => Object.keys(fields).join(', ');

function siteWith(item: Item, fields: Fields, scope: AnyScope = A): Site {
  const site = new Site();
  site.run(item.edit(site, scope, fields));
  return site;
}

describe.each([
  ...ITEMS.flatMap((item) => [A, BOTH].map((scope) => [item.name, scope, item] as const)),
  ...[USER, UNIX_GROUP, INTERFACE].map((item) => [item.name, GROUP, item] as const),
  [USER.name, 'Global', USER] as const,
])('%s in %j', (name, scope, item) => {
  const { granted, revoked, third, other } = item;

  test.each(['committed', 'approved'])(
    'concurrent changes are merged when they are %s, unless they disagree on a field',
    (way) => {
      const site = siteWith(item, granted, scope);
      if (way === 'approved') site.requireApproval();
      const prepared = (fields: Fields) => {
        const command = item.edit(site, scope, fields);
        return way === 'approved' ? anApproval(site.run(command)) : command;
      };
      const [rival, revoke, unrelated, repeat] = [
        prepared(third),
        prepared(revoked),
        prepared(other),
        prepared(revoked),
      ];
      const sequence = site.run(revoke);
      const refusal = site.outcome(rival);
      expect(refusal).toMatch(conflictWith(sequence));
      expect(refusal).toContain(name);
      for (const command of [unrelated, repeat]) {
        site.run(command);
        expect(item.read(site)).toMatchObject({ ...revoked, ...other });
      }
    },
  );
});

describe.each(ITEMS)('$name', (item) => {
  const { kind, key, granted, revoked, third, other } = item;

  test.each([
    ['removed', { [kind]: { [key]: null } }],
    ['unset', unset(kind, key)],
  ])('does not return with a concurrent change after it was %s', (_how, removal) => {
    const site = siteWith(item, granted);
    const stale = item.edit(site, A, other);
    const sequence = site.run(set(A, removal));
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
  });

  test('can be created by two people at once', () => {
    const site = new Site();
    for (const command of [item.edit(site, A, revoked), item.edit(site, A, other)]) site.run(command);
    expect(item.read(site)).toMatchObject({ ...revoked, ...other });
  });

  test('a change of another field cannot outlast a temporary one', () => {
    const site = siteWith(item, revoked);
    const sequence = site.run(item.edit(site, A, granted, { ttl_seconds: HOUR }));
    const cause = `entry ${String(sequence)} by ann has set ${nameOf(granted)} with a TTL until ${site.journal.nextExpiration ?? ''}`;
    for (const ttl_seconds of [null, 2 * HOUR])
      expect(site.outcome(item.edit(site, A, other, { ttl_seconds }))).toContain(
        `previousChanged: ${item.name} (vcluster a): ${cause}`,
      );
    expect(site.outcome(rolledOut(item.edit(site, A, other)))).toContain(cause);
    site.run(item.edit(site, A, other, { ttl_seconds: HOUR / 2 }));
    site.advance(HOUR);
    site.expire();
    expect(item.read(site)).toMatchObject(revoked);
  });

  test('a temporary field becomes permanent if a change names it', () => {
    const site = siteWith(item, { ...revoked, ...other });
    site.run(item.edit(site, A, granted, { ttl_seconds: HOUR }));
    site.run(item.edit(site, A, granted));
    site.advance(HOUR);
    site.expire();
    expect(item.read(site)).toMatchObject({ ...granted, ...other });
  });

  test('a change that is queued behind a rollout must have seen it, and must name its fields', () => {
    const site = siteWith(item, granted);
    const stale = rolledOut(item.edit(site, A, third));
    const id = String(site.run(rolledOut(item.edit(site, A, revoked))));
    expect(site.outcome(stale)).toMatch(
      new RegExp(`^rolloutActive: .*entry ${id} by ann.*abort rollout-${id}"$`, 'u'),
    );
    expect(site.outcome(rolledOut(item.edit(site, A, other)))).toContain(`pass ${nameOf(revoked)} too`);
    expect(site.outcome(rolledOut(item.edit(site, A, { ...third, ...other })))).toBe('accepted');
  });
});

describe.each([
  [USER.name, N1, USER],
  [USER.name, GROUP, USER],
  [FILE.name, N1, FILE],
])('%s, which %j inherits', (_name, scope, item) => {
  const { kind, key, granted, revoked, third, other } = item;

  test('is copied as it is at the commit', () => {
    const site = siteWith(item, granted);
    const [rival, unrelated] = [item.edit(site, scope, third), item.edit(site, scope, other)];
    const sequence = site.run(item.edit(site, A, revoked));
    expect(site.outcome(rival)).toMatch(conflictWith(sequence));
    site.run(unrelated);
    expect(item.read(site)).toMatchObject({ ...revoked, ...other });
  });

  test('is not copied with a temporary field', () => {
    const site = siteWith(item, revoked);
    site.run(item.edit(site, A, granted, { ttl_seconds: HOUR }));
    expect(site.outcome(item.edit(site, scope, other))).toContain('with a TTL until');
  });

  test('is not copied with a field that a rollout revokes', () => {
    const site = siteWith(item, granted);
    site.run(item.edit(site, scope, granted));
    site.run(set(scope, unset(kind, key)));
    const override = rolledOut(item.edit(site, scope, third));
    site.run(rolledOut(item.edit(site, A, revoked)));
    expect(site.outcome(rolledOut(item.edit(site, scope, other)))).toContain(`pass ${nameOf(revoked)} too`);
    expect(site.outcome(override)).toBe('accepted');
  });

  test('is not copied from the global scope while a rollout overrides it for the virtual cluster', () => {
    const site = siteWith(item, granted, 'Global');
    site.run(rolledOut(item.edit(site, A, revoked)));
    expect(site.outcome(rolledOut(item.edit(site, scope, other)))).toContain(`pass ${nameOf(revoked)} too`);
  });

  test('no longer depends on the wider scope once it is copied', () => {
    const site = siteWith(item, granted, 'Global');
    const stale = item.edit(site, scope, revoked);
    const sequence = site.run(item.edit(site, scope, third));
    site.run(item.edit(site, 'Global', revoked));
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
    site.run(rolledOut(item.edit(site, 'Global', granted)));
    expect(site.outcome(rolledOut(item.edit(site, scope, other)))).toBe('accepted');
  });
});

describe.each([USER, INTERFACE])('$name, which clients send as a whole', (item) => {
  const { granted, revoked, third, other } = item;

  test('is not replaced by a later request for the same field', () => {
    const site = siteWith(item, granted);
    site.requireApproval();
    const [first, second] = [site.run(item.edit(site, A, revoked)), site.run(item.edit(site, A, third))];
    const sequence = site.run(anApproval(first));
    expect(site.outcome(anApproval(second))).toMatch(conflictWith(sequence));
  });

  test('loses a field that a change names without a value', () => {
    const site = siteWith(item, { ...granted, note: 'x' });
    const removal = item.edit(site, A, { [nameOf(granted)]: undefined });
    site.run(item.edit(site, A, other));
    site.run(removal);
    expect(item.read(site)).toEqual({ ...other, note: 'x' });
  });

  test("does not give one node's other fields to another node", () => {
    const site = siteWith(item, granted, BOTH);
    const stale = item.edit(site, BOTH, other);
    site.run(item.edit(site, node('n2'), revoked));
    expect(site.outcome(stale)).toMatch(/^nothingToModify: .*\(node n2\).*change the nodes separately/u);
  });

  test('is removed as a whole, and only by someone who has seen its last change', () => {
    const site = siteWith(item, granted);
    const removal = (): Commit =>
      set(A, { [item.kind]: { [item.key]: null } }, { intent: { base: site.newest, fields: [] } });
    const stale = removal();
    const sequence = site.run(item.edit(site, A, other));
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
    site.run(removal());
    expect(item.read(site)).toEqual({});
  });
});

describe('an account', () => {
  const lock = (content: string, scope: AnyScope = A): Commit =>
    set(scope, { files: { [USER.key]: content } }, { intent: { fields: ['locked'] } });
  const LOCKED = '{"locked":true}';

  test('is stored with sorted fields, so that equal accounts have equal hashes', () => {
    const site = siteWith(USER, { uid: 2001 });
    site.run(lock(site.store('{"locked":true,"uid":0}')));
    expect(site.text(USER.key)).toBe('{\n  "locked": true,\n  "uid": 2001\n}\n');
  });

  test.each<readonly [string, string, true | undefined]>([
    ['is secret', '{"uid":2001}', true],
    ['is not JSON', 'uid 2001', undefined],
    ['is a list', '[2001]', undefined],
    ['has a nested field', '{"uid":2001,"more":{}}', undefined],
    ['is declared absent', '{"absent":true}', undefined],
  ])('is not merged if it %s', (_why, text, secret) => {
    const site = new Site();
    const sequence = site.run(set(A, { files: { [USER.key]: site.store(text, secret) } }));
    expect(site.outcome(lock(site.store(LOCKED)))).toMatch(conflictWith(sequence));
  });

  test('does not publish a secret that equals the merged content', () => {
    const site = new Site();
    const secret = site.store('{\n  "locked": true\n}\n', true);
    site.run(lock(site.store(LOCKED)));
    expect([site.value('files', USER.key), site.journal.contentAccess(secret)]).toEqual([secret, 'secret']);
  });

  test('keeps a content that the journal does not have', () => {
    const site = siteWith(USER, USER.granted);
    const content = new Site().store(LOCKED);
    site.run(lock(content));
    expect(site.value('files', USER.key)).toBe(content);
  });

  test('of a group starts from its nodes only if they agree, and if the group declares none', () => {
    const site = siteWith(USER, USER.granted, node('n2'));
    expect(site.outcome(lock(site.store(LOCKED), GROUP))).toContain('change the nodes separately');
    site.run(set(GROUP, { files: { [USER.key]: site.store('{"uid":2001}') } }));
    site.run(lock(site.store(LOCKED), GROUP));
    expect(USER.read(site)).toEqual({ locked: true, uid: 2001 });
  });

  test.each([
    [GROUP, 'Global', A, 16, 'rolloutActive'],
    [GROUP, 'Global', A, 15, 'accepted'],
    [GROUP, A, A, 15, 'rolloutActive'],
    [GROUP, A, 'Global', 15, 'accepted'],
    [GROUP, A, N1, 16, 'accepted'],
    [N1, GROUP, A, 16, 'accepted'],
    [N1, A, GROUP, 16, 'rolloutActive'],
  ] as const)(
    'that %j copies from %j during a rollout in %j, under the rules %i: %s',
    (scope, source, staged, rules, expected) => {
      const site = new Site(rules);
      site.run(USER.edit(site, source, USER.granted));
      site.run(rolledOut(USER.edit(site, staged, USER.revoked)));
      const { result } = site.try(rolledOut(USER.edit(site, scope, USER.other)));
      expect(result.type === 'ValidationError' ? result.code : 'accepted').toBe(expected);
    },
  );

  test('of a group without nodes has only the named fields', () => {
    const site = siteWith(USER, USER.granted);
    site.run(USER.edit(site, { Group: 'new' }, USER.other));
    site.run(change({ groups: [{ name: 'new', nodes: ['n1'] }] }));
    expect(USER.read(site)).toEqual(USER.other);
  });
});

test('a new interface of a node depends neither on the inherited one nor on its TTL', () => {
  const site = siteWith(INTERFACE, INTERFACE.revoked);
  const eth0 = { value: 'gateway=10.0.0.9', previous: 'mtu=1500' };
  const stale = set(N1, { network: { eth0 } }, { intent: { base: site.newest, fields: ['gateway'] } });
  site.run(INTERFACE.edit(site, A, INTERFACE.granted, { ttl_seconds: HOUR }));
  expect(site.outcome(stale)).toBe('accepted');
});

test('a new interface does not drop the attributes that a rollout is about to give it', () => {
  const site = new Site();
  site.run(rolledOut(INTERFACE.edit(site, A, { ip: '10.0.0.2/24', mtu: '1500' })));
  expect(site.outcome(rolledOut(INTERFACE.edit(site, A, INTERFACE.other)))).toContain('pass ip, mtu too');
});

test('a new interface of two nodes does not spread the attributes that one of them has got since', () => {
  const site = new Site();
  const stale = INTERFACE.edit(site, BOTH, INTERFACE.other);
  site.run(INTERFACE.edit(site, N1, INTERFACE.granted));
  expect(site.outcome(stale)).toContain('change the nodes separately');
});

test.each([
  ['network', 'eth0', 'dhcp'],
  ['kernel', 'vm.a', 'a=1'],
])('%s %s = %s has no fields, so a change that names some conflicts with it', (kind, key, value) => {
  const site = new Site();
  const stale = set(A, { [kind]: { [key]: 'mtu=1500' } }, { intent: { base: site.newest, fields: ['mtu'] } });
  const sequence = site.run(set(A, { [kind]: { [key]: value } }));
  expect(site.outcome(stale)).toMatch(conflictWith(sequence));
});

describe('a Modify', () => {
  const modify = ({ kind, key }: Item, item: object, options: Options): Commit =>
    set(A, { [kind]: { [key]: { action: 'Modify', ...item } } }, options);
  const value = `sha256:${'1'.repeat(64)}`;
  const link = { spec: { type: 'link', target: '/y' } };

  test.each([
    ['a content', 'a mode', FILE, { value }, { spec: FILE.revoked }, false],
    ['a mode', 'a content', FILE, { spec: FILE.revoked }, { value }, false],
    ['a content', 'a template', FILE, { value }, { spec: { template: true } }, true],
    ['a content', 'a directory', FILE, { value }, { spec: { type: 'directory' } }, true],
    ['a content', 'a link', FILE, { value }, link, true],
    ['a directory', 'a content', FILE, { spec: { type: 'directory' } }, { value }, true],
    ['a link', 'a mode', FILE, link, { spec: FILE.revoked }, true],
    ['a source', 'options', MOUNT, { value: 'b:/home' }, { spec: MOUNT.revoked }, false],
    ['a source', 'a source', MOUNT, { value: 'b:/home' }, { value: 'c:/home' }, true],
    ['no options', 'options', MOUNT, { cleared: ['options'] }, { spec: MOUNT.revoked }, true],
  ])(
    'that sets %s conflicts with one that has set %s only if it would replace it',
    (_late, _early, item, late, early, isConflict) => {
      const site = siteWith(item, item.granted);
      const { seen } = site;
      const sequence = site.run(modify(item, early, seen));
      expect(site.outcome(modify(item, late, seen))).toMatch(
        isConflict ? conflictWith(sequence) : 'accepted',
      );
    },
  );

  test.each([
    ['syntax', { value, spec: { template: true } }, { value, spec: { syntax: 'liquid', template: true } }],
    ['target', link, { spec: { type: 'link', target: '/z' } }],
    ['type', { spec: { type: 'directory' } }, { spec: { type: 'absent' } }],
  ])('that sets a content does not replace a new %s', (_field, before, meanwhile) => {
    const site = new Site();
    site.run(modify(FILE, before, {}));
    const stale = modify(FILE, { value }, site.seen);
    const sequence = site.run(modify(FILE, meanwhile, {}));
    expect(site.outcome(stale)).toMatch(conflictWith(sequence));
  });

  test('without fields can extend a TTL, but not remove it', () => {
    const site = siteWith(FILE, FILE.revoked);
    site.run(FILE.edit(site, A, FILE.granted, { ttl_seconds: HOUR }));
    expect(site.outcome(modify(FILE, {}, site.seen))).toContain('with a TTL until');
    expect(site.outcome(modify(FILE, {}, { ...site.seen, ttl_seconds: 2 * HOUR }))).toBe('accepted');
  });

  test('can make a temporary override permanent, if its other fields are inherited', () => {
    const site = siteWith(FILE, { ...FILE.revoked, ...FILE.other });
    site.run(FILE.edit(site, N1, FILE.granted, { ttl_seconds: HOUR }));
    expect(site.outcome(FILE.edit(site, N1, FILE.granted))).toBe('accepted');
  });

  test('in an emergency is not held up by the TTL of the previous repair', () => {
    const site = siteWith(FILE, FILE.revoked);
    site.append(anEmergencyStart(N1));
    for (const fields of [FILE.granted, FILE.other])
      expect(site.outcome(FILE.edit(site, N1, fields))).toBe('accepted');
  });

  describe.each([FILE, MOUNT])('of $name without a base', (item) => {
    const items = { [item.kind]: { '/old': null, [item.key]: { action: 'Modify', spec: item.other } } };

    test('does not outlast a temporary field, unless it comes from an older client, which sends no intent', () => {
      const site = siteWith(item, item.revoked);
      site.run(item.edit(site, A, item.granted, { ttl_seconds: HOUR }));
      expect(site.outcome(set(A, items, { intent: {} }))).toContain('with a TTL until');
      expect(site.outcome(set(A, items))).toBe('accepted');
    });

    test('does not bring back a field that a rollout revokes', () => {
      const site = siteWith(item, item.granted);
      site.run(rolledOut(item.edit(site, A, item.revoked)));
      expect(site.outcome(rolledOut(set(A, items, { intent: {} })))).toContain(
        `pass ${nameOf(item.revoked)} too`,
      );
    });
  });
});
