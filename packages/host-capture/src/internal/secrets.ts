/** Only for the packages of pact-journal. These names can change in any release. */
export { isSecretFile, secretRefusal, secretSteps } from '../secrets/secret-file.ts';
export { hasSecret } from '../secrets/secrets.ts';
