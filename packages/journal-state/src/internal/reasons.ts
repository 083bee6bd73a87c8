/** Only for the packages of pact-journal. These names can change in any release. */
export { isFailure, nameIn, reasonIn, textOf, type Reason, type ReasonCode } from '../reasons.ts';
