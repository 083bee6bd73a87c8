/** Checks the commands in all pages of the documentation against the program, without running them. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { Context, createProgram } from '@pact-journal/journal-cli/internal/program';
import { SERVER_COMMANDS } from '../../src/cli/registry.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const PAGES = globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT, exclude: ['docs/api', 'docs/site'] });

/** Returns the words of each command in the code blocks of a page. */
function commandsIn(page: string): readonly (readonly string[])[] {
  const blocks = readFileSync(join(ROOT, page), 'utf8').matchAll(/^ *```(?:sh|console)\n(.*?)^ *```$/gmsu);
  return [...blocks].flatMap(([, block = '']) =>
    [...block.replaceAll(/ *\\\n */gu, ' ').matchAll(/\bpact-journal (?<rest>[^\n#|<>&;)]*)/gu)]
      .filter(({ index, input }) => /(?:^|[\s(])$/u.test(input.slice(0, index)))
      .map(({ groups }) => groups?.['rest']?.match(/(?:'[^']*'|"[^"]*"|\S)+/gu) ?? []),
  );
}

/** Returns what is wrong with a command, or undefined. */
function faultIn(program: Command, words: readonly string[]): string | undefined {
  let command = program;
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at] ?? '';
    if (!word.startsWith('-')) {
      const next = command.commands.find((one) => one.name() === word || one.aliases().includes(word));
      if (next === undefined && command.commands.length > 0) return `unknown command ${word}`;
      command = next ?? command;
      continue;
    }
    const [name = ''] = word.split('=');
    // `updates` alone runs `updates list`.
    if (command.name() === 'updates')
      command = command.commands.find((one) => one.name() === 'list') ?? command;
    const option = [...command.options, ...program.options].find(
      ({ short, long }) => name === short || name === long,
    );
    if (option === undefined && name !== '--help') return `unknown option ${name}`;
    if (option?.required === true && !word.includes('=')) at += 1;
  }
  return undefined;
}

test('every command in the documentation exists, with its options', async () => {
  const context: Context = new Context(process, {}, () => createProgram(context, 'all', SERVER_COMMANDS));
  const program = await createProgram(context, 'all', SERVER_COMMANDS);
  const commands = PAGES.flatMap((page) => commandsIn(page).map((words) => ({ page, words })));
  expect(commands.length).toBeGreaterThan(80);
  const wrong = commands.flatMap(({ page, words }) => {
    const fault = faultIn(program, words);
    return fault === undefined ? [] : [`${page}: pact-journal ${words.join(' ')}: ${fault}`];
  });
  expect(wrong).toEqual([]);
  expect(faultIn(program, ['backup', 'lsit'])).toBe('unknown command lsit');
  expect(faultIn(program, ['log', '--nodee', 'n1'])).toBe('unknown option --nodee');
});
