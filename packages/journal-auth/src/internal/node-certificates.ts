/** Only for the packages of pact-journal. These names can change in any release. */
export {
  bindingIn,
  issueNodeCertificate,
  keyHashOf,
  openIssuer,
  requestedKey,
  serialNumber,
  type NodeIssuer,
  type NodeSubject,
} from '../certs/node-certificate.ts';
