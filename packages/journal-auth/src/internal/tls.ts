/** The certificates and the TLS settings of a member. These names can change in any release. */
export {
  certificateFacts,
  Security,
  type CertificateFacts,
  type MemberChannel,
  type PortCertificate,
} from '../security.ts';
export { MEMBER_SERVER_NAME, memberUri, nodeUri } from '../tls/certificates.ts';
export { Materials, MaterialsError } from '../tls/materials.ts';
export { peerTransportTls } from '../tls/peer-tls.ts';
