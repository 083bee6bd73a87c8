/** Only for the packages of pact-journal. These names can change in any release. */
export * from '../items/accounts.ts';
export * from '../items/command-line.ts';
export * from '../items/files.ts';
export * from '../items/fstab-line.ts';
export * from '../items/kernel.ts';
export * from '../items/mounts.ts';
export * from '../items/network.ts';
export * from '../items/packages.ts';
export * from '../items/paths.ts';
export * from '../items/services.ts';
export * from '../items/sysusers.ts';
export * from '../items/text.ts';
export * from '../items/unit-names.ts';
export * from '../items/updates.ts';
export * from '../items/validate.ts';
