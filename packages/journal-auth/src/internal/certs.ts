/** Only for the packages of pact-journal. These names can change in any release. */
export { Authority, type Issued, type Subject } from '../certs/authority.ts';
export {
  issueNodeCertificate,
  keyHashOf,
  openIssuer,
  requestedKey,
  serialNumber,
  type NodeIssuer,
} from '../certs/node-certificate.ts';
