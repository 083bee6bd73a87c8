/** The registry of nodes that can get certificates from the journal. */
import { describe, expect, it } from 'vitest';
import {
  JournalState,
  NODE_AUTHORITIES_MAX,
  decodeCommand,
  encodeCommand,
} from '@pact-journal/journal-state';
import type { CommandResult, HardwareIdentity, JournalCommand } from '@pact-journal/journal-state';
import type { EnrollmentProof, IssuedCertificate } from '@pact-journal/journal-state/internal/names';
import { JournalFixture, anEnvelope, anIdentity, at, restoreFrom } from '@pact-journal/journal-state/testing';

const hardware = (mac_address: string, bmc_serial = ''): HardwareIdentity => ({ mac_address, bmc_serial });
const register = (node_id: string, of: HardwareIdentity): JournalCommand => ({
  type: 'RegisterNode',
  node_id,
  hardware: of,
  author: anIdentity(),
});
const enroll = (node_id: string, of: HardwareIdentity, serial: string): JournalCommand => ({
  type: 'EnrollNode',
  node_id,
  hardware: of,
  certificate: { serial, expires_at: at(259_200), key_hash: 'k1' },
});
const renew = (node_id: string, replaces: string, serial: string, key_hash = serial): JournalCommand => ({
  type: 'RenewCertificate',
  node_id,
  replaces,
  certificate: { serial, expires_at: at(400_000), key_hash },
});
const revoke = (node_id: string): JournalCommand => ({ type: 'RevokeNode', node_id, author: anIdentity() });
const mark = (node_id: string, state: 'Active' | 'Inactive', seconds: number): JournalCommand => ({
  type: 'MarkNodes',
  nodes: [{ node_id, last_seen: at(seconds) }],
  state,
});

const reasonOf = (result: CommandResult): string =>
  result.type === 'ValidationError' ? `${result.code}: ${result.reason}` : result.type;
const tried = (fixture: JournalFixture, command: JournalCommand): string =>
  reasonOf(fixture.try(command).result);
const stateOf = ({ journal }: JournalFixture, nodeId: string): string | undefined =>
  journal.registry.get(nodeId)?.state;
const serialsOf = ({ journal }: JournalFixture, nodeId: string): unknown =>
  journal.registry.get(nodeId)?.certificates.map(({ serial }) => serial);

const MAC = hardware('AA:bb:cc:dd:ee:01');

/** Returns a journal in which n1 has the certificate c1. */
function enrolled(): JournalFixture {
  const fixture = new JournalFixture();
  fixture.try(register('n1', MAC));
  fixture.try(enroll('n1', MAC, 'c1'));
  return fixture;
}

describe('a registered node', () => {
  it('is known to the journal, with who registered it and when', () => {
    const fixture = new JournalFixture();
    expect(tried(fixture, register('n1', MAC))).toBe('Ok');
    expect(fixture.journal.nodeState('n1')).toBe('ObserveOnly');
    expect(fixture.journal.registry.get('n1')).toEqual({
      certificates: [],
      hardware: MAC,
      last_seen: null,
      registered_at: at(0),
      registered_by: anIdentity().principal,
      state: 'Registered',
    });
  });

  it('cannot be registered twice, and neither can its hardware', () => {
    const fixture = new JournalFixture();
    fixture.try(register('n1', MAC));
    expect(tried(fixture, register('n1', hardware('aa:02')))).toMatch(
      /^nodeAlreadyEnrolled: NODE_ALREADY_ENROLLED: .* already enrolled/,
    );
    expect(tried(fixture, register('n2', hardware('aa-bb-cc-dd-ee-01')))).toMatch(
      /^hardwareConflict: HARDWARE_IDENTITY_CONFLICT: .* already registered for node n1/,
    );
  });

  it('gets a certificate for its hardware, without regard to case', () => {
    const fixture = new JournalFixture();
    fixture.try(register('n1', hardware('AA:01', 'Serial-7')));
    const { registry } = fixture.journal;
    expect(registry.toEnroll(hardware('aa:01', 'SERIAL-7'))).toBe('n1');
    expect(() => registry.toEnroll(hardware('aa:01', 'other'))).toThrow('NODE_NOT_ENROLLED');
    expect(() => registry.toEnroll(hardware('aa:01'))).toThrow('NODE_NOT_ENROLLED');
    expect(tried(fixture, enroll('n1', hardware('aa:01', 'other'), 'c1'))).toContain('hardwareUnknown');
    expect(tried(fixture, enroll('n1', hardware('aa:01', 'serial-7'), 'c1'))).toBe('Ok');
    expect(stateOf(fixture, 'n1')).toBe('Active');
  });

  it('matches every serial number if none was registered', () => {
    const fixture = new JournalFixture();
    fixture.try(register('n1', MAC));
    expect(tried(fixture, enroll('n1', { ...MAC, bmc_serial: 'any' }, 'c1'))).toBe('Ok');
  });
});

describe('an enrolled node', () => {
  it('cannot enroll again until it is inactive', () => {
    const fixture = enrolled();
    expect(tried(fixture, enroll('n1', MAC, 'c2'))).toMatch(/^nodeActive: ALREADY_ACTIVE/);
    fixture.try(mark('n1', 'Inactive', 60));
    expect(fixture.journal.registry.get('n1')).toMatchObject({ state: 'Inactive', last_seen: at(60) });
    expect(tried(fixture, enroll('n1', MAC, 'c2'))).toBe('Ok');
    expect(serialsOf(fixture, 'n1')).toEqual(['c2']);
  });

  it('renews only its present certificate, and the one before stays valid', () => {
    const fixture = enrolled();
    expect(tried(fixture, renew('n1', 'c1', 'c2'))).toBe('Ok');
    expect(serialsOf(fixture, 'n1')).toEqual(['c2', 'c1']);
    expect(tried(fixture, renew('n1', 'c1', 'c3'))).toContain('certificateReplaced');
    fixture.try(renew('n1', 'c2', 'c3'));
    expect(serialsOf(fixture, 'n1')).toEqual(['c3', 'c2']);
  });

  it('repeats a renewal for the same key, because the node can lose the response', () => {
    const fixture = enrolled();
    fixture.try(renew('n1', 'c1', 'c2', 'new key'));
    expect(tried(fixture, renew('n1', 'c1', 'c3', 'other key'))).toContain('certificateReplaced');
    expect(tried(fixture, renew('n1', 'c1', 'c3', 'new key'))).toBe('Ok');
    expect(serialsOf(fixture, 'n1')).toEqual(['c3', 'c1']);
  });

  it('does not become inactive because of an older observation', () => {
    const fixture = enrolled();
    fixture.try(mark('n1', 'Inactive', 0));
    expect(stateOf(fixture, 'n1')).toBe('Active');
  });

  it('is active again when it connects again', () => {
    const fixture = enrolled();
    fixture.try(mark('n1', 'Inactive', 60));
    fixture.try(mark('n1', 'Active', 90));
    expect(stateOf(fixture, 'n1')).toBe('Active');
  });
});

describe('an enrollment with a proof', () => {
  const TPM = { kind: 'TpmKey', value: 'ab12' } as const;
  const proven = (serial: string, proof: EnrollmentProof): JournalCommand =>
    ({ ...enroll('n1', MAC, serial), proof }) as JournalCommand;
  const pinned = (): JournalFixture => {
    const fixture = new JournalFixture();
    fixture.try(register('n1', MAC));
    expect(tried(fixture, proven('c1', { replaces: '', pin: TPM }))).toBe('Ok');
    return fixture;
  };

  it('replaces the certificate of an active node, but only once', () => {
    const fixture = pinned();
    expect(tried(fixture, proven('c2', { replaces: 'c1', pin: TPM }))).toBe('Ok');
    expect(tried(fixture, proven('c3', { replaces: 'c1', pin: TPM }))).toMatch(/^certificateReplaced/);
  });

  it('pins a TPM key until the node is registered again', () => {
    const fixture = pinned();
    fixture.try(mark('n1', 'Inactive', 900));
    expect(tried(fixture, enroll('n1', MAC, 'c2'))).toContain('WRONG_TPM');
    for (const pin of [
      { ...TPM, value: 'other' },
      { ...TPM, kind: 'Address' },
    ] as const)
      expect(tried(fixture, proven('c2', { replaces: 'c1', pin }))).toContain('WRONG_TPM');
    fixture.try(revoke('n1'));
    fixture.try(register('n1', MAC));
    expect(tried(fixture, enroll('n1', MAC, 'c2'))).toBe('Ok');
  });

  it('keeps its pin in a snapshot', () => {
    expect(restoreFrom(pinned().journal.snapshot()).registry.get('n1')?.pin).toEqual(TPM);
  });

  it('needs version 6 of the rules', () => {
    const { result } = new JournalState().apply({ ...anEnvelope(proven('c1', { replaces: '' })), rules: 5 });
    expect(reasonOf(result)).toBe(
      'malformed: rules: must be at least 6 to enroll a node with a proof, not 5',
    );
  });
});

describe('a decommissioned node', () => {
  it('can do nothing until it is registered again, and then needs a new certificate', () => {
    const fixture = enrolled();
    const { changes, result } = fixture.try(revoke('n1'));
    expect(result.type).toBe('Ok');
    expect(changes.revoked).toBe('n1');
    expect(tried(fixture, enroll('n1', MAC, 'c2'))).toMatch(/^nodeRevoked: NODE_REVOKED/);
    expect(tried(fixture, renew('n1', 'c1', 'c2'))).toMatch(/^nodeRevoked: NODE_REVOKED/);
    fixture.try(mark('n1', 'Active', 1_000));
    expect(stateOf(fixture, 'n1')).toBe('Revoked');
    expect(tried(fixture, register('n1', MAC))).toBe('Ok');
    expect(fixture.journal.registry.get('n1')).toMatchObject({ state: 'Registered', certificates: [] });
  });

  it('leaves its hardware to another node', () => {
    const fixture = enrolled();
    fixture.try(revoke('n1'));
    expect(tried(fixture, register('n2', MAC))).toBe('Ok');
    expect(fixture.journal.registry.toEnroll(MAC)).toBe('n2');
    expect(tried(fixture, register('n1', MAC))).toContain('HARDWARE_IDENTITY_CONFLICT');
  });

  it('can be a node with certificates of another authority, but not an unknown one', () => {
    const fixture = new JournalFixture();
    fixture.assign('n1', 'ml');
    expect(tried(fixture, revoke('n9'))).toMatch(/^nodeNotEnrolled: NODE_NOT_ENROLLED/);
    expect(tried(fixture, revoke('n1'))).toBe('Ok');
    expect(stateOf(fixture, 'n1')).toBe('Revoked');
  });

  it('is also one that was removed from the journal', () => {
    const fixture = enrolled();
    fixture.try({ type: 'AssignNode', node_id: 'n1', vcluster_id: null, author: anIdentity(), remove: true });
    expect(stateOf(fixture, 'n1')).toBe('Revoked');
    expect(tried(fixture, register('n1', MAC))).toBe('Ok');
    expect(fixture.journal.nodeState('n1')).toBe('ObserveOnly');
  });
});

describe('the registry', () => {
  it('keeps its data when the state or the virtual cluster of a node changes', () => {
    const fixture = enrolled();
    fixture.setState('n1', 'Drifted');
    fixture.move('n1', 'ml');
    expect(serialsOf(fixture, 'n1')).toEqual(['c1']);
  });

  it('records each change in the audit log, but no renewals', () => {
    const fixture = enrolled();
    fixture.try(renew('n1', 'c1', 'c2'));
    fixture.try(revoke('n1'));
    expect(
      Array.from(fixture.journal.operations(), ({ author, detail }) => [author.principal, detail]),
    ).toEqual([
      [anIdentity().principal, 'registered with MAC address AA:bb:cc:dd:ee:01'],
      ['node:n1', 'enrolled, certificate c1'],
      [anIdentity().principal, 'decommissioned'],
    ]);
  });

  it('survives a snapshot', () => {
    const fixture = enrolled();
    fixture.try(register('n2', { ...hardware('aa:02', 'b'), extra: { rack: '7' } }));
    fixture.try(revoke('n1'));
    fixture.try({ type: 'PublishAuthority', authority: { certificate: 'a', expires_at: at(100) } });
    const restored = restoreFrom(fixture.journal.snapshot());
    expect(restored.digest()).toBe(fixture.journal.digest());
    expect([...restored.registry.all()]).toEqual([...fixture.journal.registry.all()]);
    expect(restored.registry.authorities).toEqual(fixture.journal.registry.authorities);
    expect(restored.registry.toEnroll(hardware('aa:02', 'b'))).toBe('n2');
    expect(() => restored.registry.toEnroll(MAC)).toThrow('NODE_REVOKED');
  });

  it('needs rules that the previous release does not know', () => {
    expect(decodeCommand(encodeCommand(anEnvelope(register('n1', MAC)))).rules).toBe(3);
    const { result } = new JournalState().apply({ ...anEnvelope(register('n1', MAC)), rules: 2 });
    expect(reasonOf(result)).toBe(
      'malformed: rules: must be at least 3 to store the registry of nodes, not 2',
    );
  });
});

describe('certificates that members have issued alone', () => {
  /** The number in a serial is the second of its issue. */
  const issue = (
    fixture: JournalFixture,
    serial: string,
    replaces: string,
    more: Partial<IssuedCertificate> = {},
  ): IssuedCertificate => ({
    node_id: 'n1',
    registered_at: fixture.journal.registry.get('n1')?.registered_at ?? '',
    issued_at: at(Number(serial.slice(1))),
    kind: 'Enrollment',
    replaces,
    certificate: { serial, expires_at: at(259_200 + Number(serial.slice(1))), key_hash: serial },
    ...more,
  });
  const record = (...issued: readonly IssuedCertificate[]): JournalCommand => ({
    type: 'RecordCertificates',
    issued,
  });

  it('end with the newest one, in any order and with repeats', () => {
    for (const order of [
      ['c2', 'c3'],
      ['c3', 'c2'],
      ['c2', 'c3', 'c2', 'c3'],
    ]) {
      const fixture = enrolled();
      const issued = order.map((serial) => issue(fixture, serial, 'c1'));
      const expected = fixture.journal.registry.after('n1', issued)?.certificates;
      fixture.try(record(...issued));
      expect(serialsOf(fixture, 'n1')).toEqual(['c3']);
      expect(fixture.journal.registry.get('n1')?.certificates).toEqual(expected);
    }
  });

  it('replace the one that the member knew, also if its clock is behind', () => {
    const fixture = enrolled();
    fixture.try(record(issue(fixture, 'c9', 'c1'), issue(fixture, 'c2', 'c9')));
    expect(serialsOf(fixture, 'n1')).toEqual(['c2']);
  });

  it('are renewed only while they are valid', () => {
    const fixture = enrolled();
    fixture.try(record(issue(fixture, 'c2', 'c1', { kind: 'Renewal' })));
    expect(serialsOf(fixture, 'n1')).toEqual(['c2', 'c1']);
    fixture.try(record(issue(fixture, 'c3', 'c2'), issue(fixture, 'c4', 'c2', { kind: 'Renewal' })));
    expect(serialsOf(fixture, 'n1')).toEqual(['c3']);
  });

  it('do not replace a TPM key that the member did not know', () => {
    const fixture = enrolled();
    fixture.try(record(issue(fixture, 'c2', 'c1', { pin: { kind: 'TpmKey', value: 'own' } })));
    const late = issue(fixture, 'c3', 'c1', { pin: { kind: 'Address', value: '10.0.0.5' } });
    expect(fixture.try(record(late)).changes.operation).toMatchObject({
      detail: 'enrolled, certificate c3, address 10.0.0.5, invalid by now',
      occurred_at: at(3),
    });
    expect(serialsOf(fixture, 'n1')).toEqual(['c2']);
  });

  it('stay invalid after a decommission and a new registration', () => {
    const fixture = enrolled();
    const late = record(issue(fixture, 'c9', 'c1'));
    fixture.try(revoke('n1'));
    fixture.try(late);
    expect(stateOf(fixture, 'n1')).toBe('Revoked');
    fixture.advance(1);
    for (const command of [register('n1', MAC), enroll('n1', MAC, 'c2'), late]) fixture.try(command);
    expect(serialsOf(fixture, 'n1')).toEqual(['c2']);
  });

  it('need level 6', () => {
    const { result } = new JournalState().apply({ ...anEnvelope(record()), rules: 5 });
    expect(reasonOf(result)).toContain('must be at least 6');
  });
});

describe('the authorities for certificates of nodes', () => {
  const publish = (certificate: string, seconds: number): JournalCommand => ({
    type: 'PublishAuthority',
    authority: { certificate, expires_at: at(seconds) },
  });

  it('are trusted until they expire', () => {
    const fixture = new JournalFixture();
    expect(fixture.try(publish('a', 50)).changes.authority).toBe(true);
    expect(fixture.try(publish('a', 50)).changes.authority).toBeUndefined();
    fixture.advance(60);
    fixture.try(publish('b', 200));
    expect(fixture.journal.registry.authorities.map(({ certificate }) => certificate)).toEqual(['b']);
  });

  it('have a limit', () => {
    const fixture = new JournalFixture();
    for (let count = 0; count < NODE_AUTHORITIES_MAX; count += 1) fixture.try(publish(String(count), 9_000));
    expect(tried(fixture, publish('one more', 9_000))).toContain('quotaExceeded');
  });
});
