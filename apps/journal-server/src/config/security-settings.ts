/** The settings for TLS and authentication. */
import { TOKEN_DEFAULTS } from '@pact-journal/journal-auth/internal/helpers';
import { setting } from './setting.ts';
import {
  duration,
  groupRoleList,
  oneOf,
  optionalText,
  optionalUrl,
  someOf,
  text,
  textList,
} from './value-types.ts';

/** Algorithms with a private key. HMAC is excluded, because every member would need the secret key of the provider. */
const TOKEN_ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
] as const;

/** `[tls]` */
export const tlsSettings = {
  cert: setting(
    optionalText('FILE'),
    'tls-cert',
    '',
    'PEM file with the certificate chain of the client port; turns on TLS',
  ),
  key: setting(optionalText('FILE'), 'tls-key', '', 'PEM file with the private key of the client port'),
  clientCa: setting(
    optionalText('FILE'),
    'tls-client-ca',
    '',
    'PEM file with the CAs for compute nodes; turns on authentication',
  ),
  userCa: setting(
    optionalText('FILE'),
    'tls-user-ca',
    '',
    'PEM file with the CAs for users; turns on authentication. They must not issue other certificates',
  ),
  spiffePath: setting(
    text('PATH', 256),
    'tls-spiffe-path',
    '/pact-agent/',
    'path in the SPIFFE IDs of compute nodes, before the name of the node',
  ),
  reloadInterval: setting(
    duration(100, 86_400_000),
    'tls-reload-interval',
    10_000,
    'how often all certificates and keys are read again',
  ),
};

/** `[peer]` */
export const peerSettings = {
  cert: setting(
    optionalText('FILE'),
    'peer-cert',
    '',
    'PEM file with the certificate of this member for the Raft port; turns on mutual TLS, together with key and ca',
  ),
  key: setting(optionalText('FILE'), 'peer-key', '', 'PEM file with the private key of this member'),
  ca: setting(
    optionalText('FILE'),
    'peer-ca',
    '',
    'PEM file with the CA for members; it must not issue other certificates',
  ),
};

/** `[auth]` */
export const authSettings = {
  issuer: setting(
    optionalUrl(),
    'auth-issuer',
    '',
    'URL of the OpenID provider, exactly as in the claim iss of its tokens; turns on authentication',
  ),
  issuerCa: setting(
    optionalText('FILE'),
    'auth-issuer-ca',
    '',
    'PEM file with the CA of the provider, if the system does not trust it',
  ),
  audience: setting(
    text('TEXT', 256),
    'auth-audience',
    'pact-journal',
    'required audience: the claim aud of a token must contain it',
  ),
  algorithms: setting(
    someOf(...TOKEN_ALGORITHMS),
    'auth-algorithm',
    [...TOKEN_DEFAULTS.algorithms],
    'accepted signature algorithms',
  ),
  clockSkew: setting(
    duration(0, 60_000),
    'auth-clock-skew',
    TOKEN_DEFAULTS.clockSkewMs,
    'tolerated difference between the clocks of the provider and this member, for exp and nbf',
  ),
  rolesClaim: setting(
    text('NAME', 256),
    'auth-roles-claim',
    TOKEN_DEFAULTS.rolesClaim,
    'claim with the role or the roles of a user; each claim can be a path, such as realm_access.roles',
  ),
  groupsClaim: setting(text('NAME', 256), 'auth-groups-claim', 'groups', 'claim with the groups of a user'),
  groupRoles: setting(
    groupRoleList(),
    'auth-group-role',
    [],
    'gives a role to all users in a group, which must be written exactly as in the token',
  ),
  nameClaim: setting(
    optionalText('NAME'),
    'auth-name-claim',
    TOKEN_DEFAULTS.nameClaim,
    'claim with the readable name of a user, which is shown in place of the subject',
  ),
  nodeClaim: setting(
    text('NAME', 256),
    'auth-node-claim',
    TOKEN_DEFAULTS.nodeClaim,
    'claim with the name of a compute node; a token with this claim belongs to a compute node',
  ),
  metrics: setting(
    oneOf('local', 'open'),
    'auth-metrics',
    'local',
    'with authentication: local serves /metrics only to this machine, open serves it to everyone',
  ),
  discovery: setting(oneOf('local', 'open'), 'auth-discovery', 'local', 'the same for /discovery'),
  idpUrl: setting(
    optionalText('URL'),
    'auth-idp-url',
    '',
    'OpenID provider in /auth/discovery; the default is auth.issuer',
  ),
  clientId: setting(text('ID', 256), 'auth-client-id', 'pact-cli', 'OAuth client id in /auth/discovery'),
  scopes: setting(textList('SCOPE'), 'auth-scope', ['openid', 'profile'], 'OAuth scopes in /auth/discovery'),
};
