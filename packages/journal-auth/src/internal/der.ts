/** Only for the packages of pact-journal. These names can change in any release. */
export { der, readDer, TAG, type DerValue } from '../certs/der.ts';
