/** Parses the registry of nodes. */
import {
  HARDWARE_FACTS_MAX,
  HARDWARE_TEXT_SIZE_BYTES_MAX,
  IDENTITY_SIZE_BYTES_MAX,
  LISTED_NODES_MAX,
  NODE_AUTHORITY_SIZE_BYTES_MAX,
} from '../limits.ts';
import { ENROLLMENT_STATES } from '../types.ts';
import type { Enrollment, HardwareIdentity, NodeAuthority, NodeCertificate, SeenNode } from '../types.ts';
import type { EnrollmentPin, EnrollmentProof, IssuedCertificate } from '../registry-types.ts';
import { id, isRecord, oneOf, refuse, refuseSize, text, timestamp } from './fields.ts';
import { arrayOf, objectOf, orNull, textOf } from './object.ts';

const CERTIFICATES_MAX = 2;
const SERIAL_SIZE_BYTES_MAX = 64;

const hardwareText = textOf(HARDWARE_TEXT_SIZE_BYTES_MAX);

/** Sorts the names, so that the same facts are always the same text. */
function parseFacts(json: unknown, path: string): Readonly<Record<string, string>> | undefined {
  if (json === undefined) return undefined;
  if (!isRecord(json)) return refuse(path, 'an object of texts', json);
  const names = Object.keys(json).sort();
  if (names.length > HARDWARE_FACTS_MAX) refuseSize(path, `${String(HARDWARE_FACTS_MAX)} facts`);
  if (names.length === 0) return undefined;
  return Object.fromEntries(
    names.map((name) => [hardwareText(name, path), hardwareText(json[name], `${path}.${name}`)]),
  );
}

export const parseHardware = objectOf<HardwareIdentity>({
  bmc_serial: hardwareText,
  extra: parseFacts,
  mac_address: (json, path) => text(id(json, path), path, HARDWARE_TEXT_SIZE_BYTES_MAX),
});

export const parseCertificate = objectOf<NodeCertificate>({
  expires_at: timestamp,
  key_hash: textOf(SERIAL_SIZE_BYTES_MAX),
  serial: (json, path) => text(id(json, path), path, SERIAL_SIZE_BYTES_MAX),
});

const pin = objectOf<EnrollmentPin>({
  kind: (json, path) => oneOf(json, path, ['Address', 'TpmKey']),
  value: hardwareText,
});

const parsePin = (json: unknown, path: string): EnrollmentPin | undefined =>
  json === undefined ? undefined : pin(json, path);

const proof = objectOf<EnrollmentProof>({ pin: parsePin, replaces: textOf(SERIAL_SIZE_BYTES_MAX) });

export const parseProof = (json: unknown, path: string): EnrollmentProof | undefined =>
  json === undefined ? undefined : proof(json, path);

const issued = arrayOf(
  objectOf<IssuedCertificate>({
    certificate: parseCertificate,
    issued_at: timestamp,
    kind: (json, path) => oneOf(json, path, ['Enrollment', 'Renewal']),
    node_id: id,
    pin: parsePin,
    registered_at: timestamp,
    replaces: textOf(SERIAL_SIZE_BYTES_MAX),
  }),
  'an array of certificates',
);

export function parseIssued(json: unknown, path: string): readonly IssuedCertificate[] {
  const all = issued(json, path);
  return all.length > LISTED_NODES_MAX ? refuseSize(path, `${String(LISTED_NODES_MAX)} certificates`) : all;
}

export const parseAuthority = objectOf<NodeAuthority>({
  certificate: textOf(NODE_AUTHORITY_SIZE_BYTES_MAX),
  expires_at: timestamp,
});

const seenNodes = arrayOf(objectOf<SeenNode>({ last_seen: timestamp, node_id: id }), 'an array of nodes');

export function parseSeenNodes(json: unknown, path: string): readonly SeenNode[] {
  const nodes = seenNodes(json, path);
  return nodes.length > LISTED_NODES_MAX ? refuseSize(path, `${String(LISTED_NODES_MAX)} nodes`) : nodes;
}

const certificates = arrayOf(parseCertificate, 'an array of certificates');

/** Parses the record of a node in a snapshot. */
export const parseEnrollment = objectOf<Enrollment>({
  certificates: (json, path) => certificates(json, path).slice(0, CERTIFICATES_MAX),
  hardware: orNull(parseHardware),
  last_seen: orNull(timestamp),
  pin: parsePin,
  registered_at: timestamp,
  registered_by: textOf(IDENTITY_SIZE_BYTES_MAX),
  state: (json, path) => oneOf(json, path, ENROLLMENT_STATES),
});
