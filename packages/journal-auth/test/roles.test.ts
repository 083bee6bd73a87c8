/** Tests the rights of every role for every call. */
import { assert, expect, it } from 'vitest';
import type { Caller } from '../src/caller.ts';
import { CALLS, mayAt, methods, OTHERWISE, shortName, type Who } from './role-calls.ts';
import { ADMIN as ONLY_ADMIN, PLACES } from './role-places.ts';
import { ADMIN, computeNode, Site, STRANGER, user } from './site.ts';

const CALLERS: readonly (readonly [Who, Caller])[] = [
  ['admin', ADMIN],
  ['opsMl', user('pact-ops-ml')],
  ['viewerMl', user('pact-viewer-ml')],
  ['ai', user('pact-service-ai')],
  ['agent', user('pact-service-agent')],
  ['roleless', user('gardener')],
  ['node1', computeNode('node-1')],
  ['anonymous', STRANGER],
];

/** Of the tested calls, only these are open to `pact-ops-V` and closed to `pact-regulated-V`. */
const MOVES = /\/(?:Assign|Unassign|Move)Nodes?$/u;

it('every call has expected rights', () => {
  expect(new Set([...Object.keys(CALLS), ...OTHERWISE])).toEqual(
    new Set(methods.map(({ path }) => shortName(path))),
  );
});

it.each(Object.entries(CALLS))(
  '%s is open to each role only in its scopes',
  (name, [requestAt, expected]) => {
    const method = methods.find(({ path }) => shortName(path) === name);
    assert(method !== undefined);
    const site = new Site();
    site.setState('node-9', 'Committed');
    site.assign('node-1', 'ml');
    site.assign('node-2', 'hpc');
    const placesOf = (caller: Caller): readonly string[] =>
      PLACES.filter((place) =>
        site.allows(caller, {
          path: method.path,
          request: method.requestDeserialize(method.requestSerialize(requestAt(place))),
        }),
      );
    for (const [who, caller] of CALLERS)
      expect(placesOf(caller), who).toEqual(PLACES.filter((place) => mayAt(who, place, expected)));
    expect(placesOf(user('pact-regulated-ml'))).toEqual(
      MOVES.test(name) ? [] : placesOf(user('pact-ops-ml')),
    );
  },
);

it('a call that only administrators can make tells others which role it needs', () => {
  const site = new Site();
  for (const { path } of methods.filter((method) => CALLS[shortName(method.path)]?.[1] === ONLY_ADMIN))
    expect(site.refusal(user('pact-ops-ml'), { path, request: {} })).toContain(
      'this needs the role pact-platform-admin',
    );
});
