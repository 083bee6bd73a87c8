/** Only for the packages of pact-journal. These names can change in any release. */
export {
  accountAt,
  GROUPS_FOLDER,
  hasTakeoverField,
  isPasswordHash,
  PASSWORDS,
  problemOfAccount,
  problemOfAccountFile,
  USERS_FOLDER,
  type UnixGroup,
  type UnixUser,
} from '../items/accounts.ts';
export {
  COMMAND_LINE_PATH,
  KERNEL_SETTING_BYTES_MAX,
  problemOfCommandLine,
  wordsIn,
} from '../items/command-line.ts';
export { contentRuleOf, excessOfData, excessOfValues, fileSpecOf, problemOfPattern } from '../items/files.ts';
export { CHECK_OPTION, FstabLine } from '../items/fstab-line.ts';
export { omissionOfSysctl, pathOfSysctl } from '../items/kernel.ts';
export { missingInMount, omissionOfMount, PASSWORD_IN_MOUNT } from '../items/mounts.ts';
export {
  ATTRIBUTES,
  attributesIn,
  BOND_MODES,
  INFINIBAND_MODES,
  isAttributeName,
  isIpv6,
  LABEL,
  listIn,
  NAME,
  PARAMETERS,
  problemOfAttribute,
  problemOfInterface,
  ROUTE_FIELDS,
  TYPES,
  type AttributeName,
  type AttributeType,
  type Parameter,
} from '../items/network.ts';
export { ANY_VERSION, NOT_INSTALLED, problemOfPackage } from '../items/packages.ts';
export { isSystemFolder, omissionOfPath, problemOfDeclaredPath, problemOfPath } from '../items/paths.ts';
export { DECIDED_BY_THE_UNIT, omissionOfService, stateOf, unitOf } from '../items/services.ts';
export { parseSlurmSettings, SLURM_PATH, type SlurmSettings } from '../items/slurm.ts';
export { columnsOf, problemOfSysusers, SYSUSERS_PATH, sysusersIn } from '../items/sysusers.ts';
export { deviceOf, escapePath, isDevice, unitNamed } from '../items/unit-names.ts';
export {
  formatUpdates,
  isExactVersion,
  NO_UPDATES,
  parseUpdates,
  UPDATES_PATH,
  type AdoptedUpdates,
  type AdoptedVersion,
} from '../items/updates.ts';
export { mistakeInItem, validationSteps, type ItemVerdict } from '../items/validate.ts';
export { foldNames } from '../parse/fold-names.ts';
