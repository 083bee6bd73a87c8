/** `pact-journal convert`: translates Ansible's templates into Liquid. */
import { existsSync, statSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Command } from 'commander';
import { isSiteConfigError } from '@pact-journal/site-config';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { formatCount } from '../../output/tables.ts';
import { makeEmptyFolder } from '../../site/write-folder.ts';

export function register(program: Command, { globals, out }: CliContext): void {
  program
    .command('convert')
    .description(
      'Convert Jinja templates of Ansible into Liquid templates with the same output. It needs no server, and refuses what it cannot convert, with the line.',
    )
    .argument('<source>', 'a template, or a directory such as a role')
    .argument(
      '[target]',
      'a new or empty directory for the results, without .j2 in their names (default: print one template)',
    )
    .action(async (source: string, target: string | undefined) => {
      const { convertFile, templatesIn } = await import('@pact-journal/site-config/internal/readers');
      const convert = (path: string): string => {
        const { liquid, warnings } = convertFile(path);
        for (const warning of warnings) out.warn(`${path}, ${warning}`);
        return liquid;
      };
      const isFolder = existsSync(source) && statSync(source).isDirectory();
      if (target === undefined) {
        if (isFolder)
          throw new CliError('usage', `${source} is a folder: also pass a new folder for the results`);
        const liquid = convert(source);
        return globals.json ? out.json({ liquid }) : out.content(Buffer.from(liquid));
      }
      const names = isFolder ? templatesIn(source) : [basename(source)];
      if (names.length === 0)
        throw new CliError('usage', `${source} has no templates: pass a role, or a folder with .j2 files`);
      await makeEmptyFolder(target);
      const [converted, refused] = [new Array<string>(), new Array<string>()];
      for (const name of names) {
        const short = name.replace(/(?<=[^/])\.j2$/iu, '');
        const isTaken = names.some((other) => other === short || other.startsWith(`${short}/`));
        const path = join(target, isTaken ? name : short);
        try {
          const liquid = convert(isFolder ? join(source, name) : source);
          await mkdir(dirname(path), { recursive: true });
          await writeFile(path, liquid);
          converted.push(path);
        } catch (error) {
          if (!isSiteConfigError(error)) throw error;
          refused.push(error.message);
          out.failure(error.message);
        }
      }
      if (globals.json) out.json({ converted, refused });
      else
        out.line(`converted ${formatCount(converted.length)} of ${formatCount(names.length)} into ${target}`);
      if (refused.length > 0)
        throw new CliError(
          'usage',
          'some templates were refused: change the lines above, and convert them again',
        );
    });
}
