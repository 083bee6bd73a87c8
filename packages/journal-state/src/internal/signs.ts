/** Only for the packages of pact-journal. These names can change in any release. */
export {
  acceptedLossesIn,
  coversSign,
  isSignName,
  SIGN_KINDS,
  SIGN_NAMES_MAX,
  signName,
  withAcceptedLosses,
  type SignKind,
} from '../parse/signs.ts';
