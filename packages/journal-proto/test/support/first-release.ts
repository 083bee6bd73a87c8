/** Values, and the bytes that the first release encodes for them. */
import { deltaOf, type ConfigEntry, type EntrySeq, type NewConfigEntry } from '@pact-journal/journal-state';
import type { BlamedItem } from '../../src/index.ts';

const spec = { fs_type: 'nfs4', source: 'nas:/home', options: 'hard', read_only: false };
const timestamp = '2026-11-24T08:00:00.000Z';
const sequence = 7 as EntrySeq;

export const NEW_ENTRY: NewConfigEntry = {
  author: { principal: 'ada', principal_type: 'Human', role: 'pact-platform-admin' },
  emergency_reason: null,
  entry_type: 'Commit',
  message: 'why',
  parent: null,
  policy_ref: 'p',
  scope: { VCluster: 'old' },
  state_delta: deltaOf({
    kernel: { 'vm.swappiness': { value: '10', previous: '60' } },
    mounts: { '/home': { value: 'nas:/home', spec } },
  }),
  ttl_seconds: 900,
};

export const ENTRY: ConfigEntry = { ...NEW_ENTRY, sequence, timestamp, hash: 'sha256:7' };

export const ITEM: BlamedItem = {
  kind: 'mounts',
  key: '/home',
  value: 'nas:/home',
  spec,
  set_by: sequence,
  set_at: timestamp,
  set_author: NEW_ENTRY.author,
};

export const NEW_ENTRY_BYTES = Buffer.from(
  'CnUYASIFEgNvbGQqIQoDYWRhEgVodW1hbhoTcGFjdC1wbGF0Zm9ybS1hZG1pbjo/CiIKBS9ob21lEAEaFwoEbmZzNBIJbmFzOi9ob21lGgRoYXJkKhkKDXZtLnN3YXBwaW5lc3MQARoCMTAiAjYwQgFwSgMIhAcSA3doeQ==',
  'base64',
);

export const ENTRY_BYTES = Buffer.from(
  'Cn8IBxIGCICIldgGGAEiBRIDb2xkKiEKA2FkYRIFaHVtYW4aE3BhY3QtcGxhdGZvcm0tYWRtaW46PwoiCgUvaG9tZRABGhcKBG5mczQSCW5hczovaG9tZRoEaGFyZCoZCg12bS5zd2FwcGluZXNzEAEaAjEwIgI2MEIBcEoDCIQHEghzaGEyNTY6NxoDd2h5',
  'base64',
);

export const ITEM_BYTES = Buffer.from(
  'CgZtb3VudHMSBS9ob21lGgluYXM6L2hvbWUiFwoEbmZzNBIJbmFzOi9ob21lGgRoYXJkMAc6BgiAiJXYBkIhCgNhZGESBWh1bWFuGhNwYWN0LXBsYXRmb3JtLWFkbWlu',
  'base64',
);
