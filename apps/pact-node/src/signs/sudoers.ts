/** Reads the rules of sudo, and keeps a probe out of the logs that they configure. */
import { dirname, resolve } from 'node:path';
import { cached } from '../scene.ts';
import { readLocal, withItsFiles } from './access-files.ts';
import type { SignReading } from './sign.ts';

const FILES_MAX = 1_000;
/** A probe has its own /var/log. sudo-rs knows none of these settings, so each is added only if the site uses its subject. */
const OVERRIDES = [
  [/\blogfile\b/u, '!logfile'],
  [/\biolog_dir\b/u, 'iolog_dir=/var/log/sudo-io'],
  [/\blog_servers\b/u, '!log_servers'],
  [/\bmail_al|\bMAIL\s*:/u, '!mailto'],
] as const;

/** Returns /etc/sudoers with the files that it includes, without comments and continuation lines. */
export const sudoersText = cached((reading: SignReading): string => {
  const paths = new Set(['/etc/sudoers', ...withItsFiles(reading, '/etc/sudoers.d').slice(1)]);
  const texts: string[] = [];
  for (const path of paths) {
    const text = readLocal(reading, path) ?? '';
    if (texts.push(text) > FILES_MAX) continue;
    for (const [, isFolder, name = ''] of text.matchAll(
      /^[ \t]*[#@]include(dir)?[ \t]+"?([^"\n]*[^"\s])/gmu,
    )) {
      const target = resolve(dirname(path), name);
      for (const each of isFolder ? withItsFiles(reading, target).slice(1) : [target]) paths.add(each);
    }
  }
  return texts
    .join('\n')
    .replaceAll(/^[ \t]*#.*/gmu, '')
    .replaceAll('\\\n', ' ');
});

/** Returns the lines to append to the probe's copy of /etc/sudoers. Settings for a command take effect last. */
export const withoutLogging = (reading: SignReading): string =>
  OVERRIDES.filter(([subject]) => subject.test(sudoersText(reading)))
    .map(([, setting]) => `\nDefaults ${setting}\nDefaults!ALL ${setting}\n`)
    .join('');

/** Returns the settings that can make sudo refuse a command because it cannot log it. */
export const loggingSettings = (reading: SignReading): string =>
  sudoersText(reading)
    .match(/^[ \t]*Defaults.*(?:log_|logfile).*/gmu)
    ?.join('\n') ?? '';
