/** Which tokens are valid, which caller they identify, and where their keys come from. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SignJWT, UnsecuredJWT, type JWTPayload } from 'jose';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isAuthError } from '../src/errors.ts';
import { TOKEN_DEFAULTS } from '../src/options.ts';
import { callerOf } from '../src/tokens/claims.ts';
import { IssuerKeys, type IssuerKeysOptions } from '../src/tokens/issuer-keys.ts';
import { KeyFile } from '../src/tokens/key-file.ts';
import { readKeys } from '../src/tokens/provider-keys.ts';
import { TokenVerifier, type TokenVerifierOptions } from '../src/tokens/tokens.ts';
import { aKey, aProvider } from './provider.ts';

const DAY_MS = 86_400_000;
const inSeconds = (seconds: number) => Math.floor(Date.now() / 1000) + seconds;

/** `outcome` returns `accepted`, or the reason of the refusal. */
function verifierOf(
  issuer: string,
  ofKeys: Partial<IssuerKeysOptions> = {},
  options: Partial<TokenVerifierOptions> = {},
) {
  const keys: IssuerKeys = new IssuerKeys({
    issuer,
    onFailure: () => undefined,
    onChange: () => verifier.forget(),
    ...ofKeys,
  });
  const verifier = new TokenVerifier({ ...TOKEN_DEFAULTS, issuer, audience: 'pact', keys, ...options });
  const outcome = async (token: string) => {
    try {
      await verifier.verify(token);
      return 'accepted';
    } catch (error) {
      if (isAuthError(error)) return error.reason;
      throw error;
    }
  };
  return { outcome, verifier };
}

describe('a token', () => {
  it('is valid only in its time, give or take the clock skew, and needs an end and a subject', async () => {
    const { issuer, token } = await aProvider();
    const { outcome } = verifierOf(issuer);
    for (const [claims, expected] of [
      [{ exp: inSeconds(-1) }, 'accepted'],
      [{ exp: inSeconds(-31) }, 'tokenExpired'],
      [{ nbf: inSeconds(20) }, 'accepted'],
      [{ nbf: inSeconds(300) }, 'tokenNotYetValid'],
      [{ exp: undefined }, 'tokenClaims'],
      [{ sub: undefined, pact_node_id: 'n1' }, 'tokenClaims'],
    ] as const)
      expect(await outcome(await token(claims as JWTPayload)), JSON.stringify(claims)).toBe(expected);
  });

  it('expires although it was verified before', async () => {
    const { issuer, token } = await aProvider();
    const { outcome } = verifierOf(issuer);
    const exp = inSeconds(600);
    const signed = await token({ exp });
    expect(await outcome(signed)).toBe('accepted');
    const now = vi.spyOn(Date, 'now').mockReturnValue(exp * 1000 + TOKEN_DEFAULTS.clockSkewMs);
    onTestFinished(() => now.mockRestore());
    expect(await outcome(signed)).toBe('tokenExpired');
  });

  it('needs a signature with an allowed algorithm', async () => {
    const { issuer, published, token } = await aProvider();
    const claims = { iss: issuer, aud: 'pact', sub: 'ada', exp: inSeconds(600) };
    const withPublicKeyAsSecret = await new SignJWT(claims)
      .setProtectedHeader({ alg: 'HS256' })
      .sign(Buffer.from(JSON.stringify(published[0])));
    const { outcome } = verifierOf(issuer);
    expect(await outcome(new UnsecuredJWT(claims).encode())).toBe('tokenAlgorithm');
    expect(await outcome(withPublicKeyAsSecret)).toBe('tokenAlgorithm');
    const onlyRsa = verifierOf(issuer, {}, { algorithms: ['RS256'] });
    expect(await onlyRsa.outcome(await token())).toBe('tokenAlgorithm');
  });

  it('cannot bring its own key', async () => {
    const { issuer, token } = await aProvider();
    const own = await aKey('own');
    const signed = await token({}, own, { jwk: own.published });
    expect(await verifierOf(issuer).outcome(signed)).toBe('tokenKeyUnknown');
  });

  it('is not remembered if the keys change during its verification', async () => {
    const { issuer, token } = await aProvider();
    const signed = await token();
    const { verifier } = verifierOf(issuer);
    const first = verifier.verify(signed);
    verifier.forget();
    await first;
    const second = verifier.verify(signed);
    expect(second).toBeInstanceOf(Promise);
    await second;
  });
});

describe('the claims', () => {
  const mapping = {
    ...TOKEN_DEFAULTS,
    groupsClaim: 'realm.groups',
    groupRoles: [
      { group: 'admins', role: 'pact-platform-admin' },
      { group: 'bots', role: 'pact-service-ai' },
    ],
  };
  const callerWith = (claims: JWTPayload) => callerOf({ sub: 'ada', ...claims }, mapping, Infinity);

  it.each<JWTPayload>([
    ...['system:journal', 'node:n1', 'member:1', 'cert:ada', 'root@member-1', ' NODE:n1', '', 'a\nb'].map(
      (sub) => ({ sub }),
    ),
    { pact_node_id: 'n[1-2]' },
    { pact_node_id: ['n1'] },
    { pact_role: [['pact-ops-ml']] },
    { pact_principal_type: 'root' },
  ])('%j are refused', (claims) => {
    expect(() => callerWith(claims)).toThrow(expect.objectContaining({ reason: 'tokenClaims' }));
  });

  it.each<[JWTPayload, string[]]>([
    [{ pact_role: ['pact-ops-ml', 'gardener'] }, ['pact-ops-ml']],
    [{ realm: { groups: ['staff', 'admins'] } }, ['pact-platform-admin']],
    [{ realm: { groups: ['staff', 'Admins', 'pact-ops-ml'] } }, []],
    [{ groups: ['admins'], pact_role: 'admins' }, []],
  ])('%j give the roles %j', (claims, roles) => {
    expect(callerWith(claims)).toMatchObject({ kind: 'user', roles });
  });

  it.each<[JWTPayload, string]>([
    [{ realm: { groups: ['admins'] } }, 'Human'],
    [{ realm: { groups: ['admins', 'bots'] } }, 'Service'],
    [{ realm: { groups: ['bots'] }, pact_role: 'pact-ops-ml' }, 'Service'],
    [{ realm: { groups: ['admins'] }, pact_role: 'pact-service-ai' }, 'Service'],
    [{ pact_principal_type: 'agent' }, 'Agent'],
  ])('%j give the principal type %s', (claims, principalType) => {
    expect(callerWith(claims)).toMatchObject({ principalType });
  });

  it('of a compute node give no role', () => {
    expect(callerWith({ pact_node_id: 'n1', pact_role: 'pact-platform-admin' })).toEqual({
      kind: 'node',
      nodeId: 'n1',
      expiresAtMs: Infinity,
    });
  });

  it.each(['system:journal', 'Bob <bob>', 'B\u043Eb', 'B\u200Bob', '\uFF22ob', 'Bob '])(
    'give no readable name %j, because it could pass for another one',
    (name) => {
      expect(callerWith({ preferred_username: 'Bob' })).toHaveProperty('name', 'Bob');
      expect(callerWith({ preferred_username: name })).not.toHaveProperty('name');
    },
  );
});

describe('the keys of the provider', () => {
  it('replace the earlier ones, which ends the tokens of a removed key', async () => {
    const provider = await aProvider();
    const { outcome } = verifierOf(provider.issuer);
    const old = await provider.token();
    expect(await outcome(old)).toBe('accepted');
    const next = await aKey('next');
    provider.published = [next.published];
    expect(await outcome(await provider.token({}, next))).toBe('accepted');
    expect(await outcome(old)).toBe('tokenKeyUnknown');
  });

  it.each([
    ['are used without the provider', 0, '', 'accepted'],
    ['are not used after a day', DAY_MS + 1000, '', 'issuerUnavailable'],
    ['are not used for another provider', 0, '/other', 'issuerUnavailable'],
  ])('that were stored %s', async (_, ageMs, suffix, expected) => {
    const provider = await aProvider();
    const folder = await mkdtemp(join(tmpdir(), 'pact-keys-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = new KeyFile(join(folder, 'keys.json'));
    const { issuer, published } = provider;
    await file.write({ issuer: issuer + suffix, loadedAtMs: Date.now() - ageMs, keys: published });
    provider.published = [];
    expect(await verifierOf(issuer, { file }).outcome(await provider.token())).toBe(expected);
  });

  it.each<[string, (issuer: string) => object, string]>([
    ['names another issuer', (issuer) => ({ issuer: `${issuer}/other` }), 'set auth.issuer'],
    ['has them at an address without TLS', () => ({ jwks_uri: 'http://keys.invalid/' }), 'not an https'],
    ['redirects to them', (issuer) => ({ jwks_uri: `${issuer}/moved` }), 'HTTP 302'],
  ])('are refused if it %s', async (_, about, reason) => {
    const provider = await aProvider();
    provider.about = about(provider.issuer);
    await expect(readKeys(provider.issuer, '')).rejects.toThrow(reason);
  });

  it('contain neither shared secrets nor keys for encryption', async () => {
    const provider = await aProvider();
    const [usable] = provider.published;
    provider.published.push({ kty: 'oct', k: 'c2VjcmV0' }, { ...usable, use: 'enc' });
    expect(await readKeys(provider.issuer, '')).toEqual({ keys: [usable] });
  });
});
