/** Explains why a member does not respond. */
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { parseAddress } from './address.ts';

/** Messages of OpenSSL for a certificate whose authority is unknown. */
export const UNKNOWN_AUTHORITY = /self[- ]signed|unable to (?:verify|get (?:local )?issuer)/iu;

/** Messages of OpenSSL, Node, grpc-js and the clients in this project. */
const EXPLANATIONS: readonly (readonly [RegExp, (address: string) => string])[] = [
  [/(?<!client )certificate has expired/iu, () => 'its certificate has expired: renew it'],
  [/not yet valid/iu, () => 'its certificate is not valid yet: check the clocks of both machines'],
  [/altnames/iu, (address) => `its certificate is not for ${hostOf(address)}: issue one for this name`],
  [
    UNKNOWN_AUTHORITY,
    () => 'its certificate is from an unknown authority: use the same authority for all members',
  ],
  [/wrong version number/iu, () => 'it does not use TLS: give it the same settings as the other members'],
  [
    /ECONNREFUSED|connection refused/iu,
    (address) => `no program listens on ${address}: start it with "sudo systemctl start pact-journal"`,
  ],
  [/ENOTFOUND|EAI_AGAIN/u, (address) => `the name ${hostOf(address)} is unknown: correct the DNS`],
  [
    /EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|deadline|no response within|\(no response\)/iu,
    (address) => `${address} does not respond: start its machine, or open this port in the firewall`,
  ],
];

/** Returns the reason and what to do. `address` is the address of the member to which the connection failed. */
export function noAnswerReason(error: unknown, address: string): string {
  const message = reasonOf(error);
  return EXPLANATIONS.find(([pattern]) => pattern.test(message))?.[1](address) ?? message;
}

const hostOf = (address: string): string => parseAddress(address)?.host ?? address;
