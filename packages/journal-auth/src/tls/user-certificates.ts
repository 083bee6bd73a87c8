/** The names in the certificate of a user: one URI for the user, and one for each role. */
import { certifiedPrincipal, USER_NAME } from '@pact-journal/journal-state/internal/names';
import type { TlsPeer } from '@pact-journal/rpc-server/internal/network';
import type { User } from '../caller.ts';
import { AuthError } from '../errors.ts';
import { alternativeNames, foreign, fromUri, pactUri, type AlternativeName } from './certificates.ts';

export function userUris(clusterId: string, name: string, roles: readonly string[]): readonly string[] {
  return [pactUri(clusterId, 'user', name), ...roles.map((role) => pactUri(clusterId, 'role', role))];
}

const isRoleUri = ({ value }: AlternativeName): boolean => /^pact:\/\/[^/]+\/role\//u.test(value);

/**
 * Returns the user of a certificate. The caller must have checked that an authority for users has issued it.
 * `clusterIds`: the present cluster, and earlier ones. Throws {@link AuthError}.
 */
export function userOf(certificate: TlsPeer['certificate'], clusterIds: readonly string[]): User {
  const uris = alternativeNames(certificate.subjectAltName).filter(
    ({ type, value }) => type === 'URI' && value.startsWith('pact:'),
  );
  const user = fromUri(
    uris.filter((uri) => !isRoleUri(uri)),
    'user',
  );
  const granted = uris.filter(isRoleUri).map((uri) => fromUri([uri], 'role'));
  for (const { clusterId } of [user, ...granted])
    if (!clusterIds.includes(clusterId)) throw foreign(clusterId, clusterIds[0] ?? '');
  if (!USER_NAME.test(user.id))
    throw new AuthError('certificateUnbound', 'the certificate does not identify a user');
  if (granted.length === 0)
    throw new AuthError('noRole', `the certificate of ${user.id} has no role: issue it again with one`);
  const roles = granted.map(({ id }) => id);
  return {
    kind: 'user',
    principal: certifiedPrincipal(user.id),
    principalType: roles.some((role) => role.startsWith('pact-service-')) ? 'Service' : 'Human',
    roles,
    origin: 'client certificate',
    expiresAtMs: certificate.validToDate.getTime(),
  };
}
