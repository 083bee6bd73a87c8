/** Only for the packages of pact-journal. These names can change in any release. */
export { Authority, type Issued, type Subject } from '../certs/authority.ts';
export { ADMIN_ROLE, isRole, ROLE_FORMS } from '../role-names.ts';
export { CertsFolder } from '../certs/folder.ts';
export { fillFolder } from '../certs/init.ts';
export { issueUser, userAuthority } from '../certs/users.ts';
