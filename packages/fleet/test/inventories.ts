/** Package inventories, as nodes report them. */
import type { PackageInventory, PendingUpdate } from '@pact-journal/boot-files/internal/protocol';

export const SSL_FIX: PendingUpdate = { name: 'ssl', from: '1', version: '2', security: 'fix' };

export const anInventory = (fields: Partial<PackageInventory> = {}): PackageInventory => ({
  system: 'debian-12-x64',
  installed: 'passwd 1\nslurmd 1\nssl 1\n',
  pending: [],
  marksSecurity: true,
  awaitsRestart: [],
  awaitsReboot: [],
  broken: [],
  ...fields,
});
