import { MOUNT_GENERATOR } from '../gen/mount-generator.ts';
import { GENERATED_MARK, type SystemFile } from '../system-file.ts';

/** `generator.sh` explains its purpose. */
export const GENERATOR_FILE: SystemFile = {
  path: '/etc/systemd/system-generators/pact-mounts',
  content: Buffer.from(
    ['#!/bin/sh', GENERATED_MARK, MOUNT_GENERATOR.replace('<mark>', GENERATED_MARK), ''].join('\n'),
  ),
  mode: 0o755,
};

/** Returns the generator if these files have a mount unit. It is no part of any one mount, so a new version of it needs no reboot. */
export const generatorFor = (files: readonly SystemFile[]): readonly SystemFile[] =>
  files.some(({ path }) => path.endsWith('.mount')) ? [GENERATOR_FILE] : [];
