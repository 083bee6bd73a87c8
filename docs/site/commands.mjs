/** Prints a page with the help of every command. It needs `--conditions=@pact-journal/source`. */
import { SERVER_COMMANDS } from '../../apps/journal-server/src/cli/registry.ts';
import { Context, createProgram, EXAMPLES } from '../../packages/journal-cli/src/internal/program.ts';

const context = new Context(process, {}, () => createProgram(context, 'all', SERVER_COMMANDS));
const program = await context.wholeProgram();
const codeBlock = (lines) => ['```sh', ...lines, '```', ''];
const cell = (text) => text.replaceAll('|', String.raw`\|`);

/** Returns the lines for a command, or for all commands of a group. */
function linesOf(command, path) {
  const children = command.commands.filter((child) => child.name() !== 'help');
  if (children.length > 0) return children.flatMap((child) => linesOf(child, [...path, child.name()]));
  const name = path.join(' ');
  const options = command.options.filter((option) => !option.hidden);
  const rows = options.map(
    ({ description, flags }) => `| \`${cell(flags)}\` | ${cell(escaped(description))} |`,
  );
  return [
    `## ${name}`,
    '',
    escaped(command.description()),
    '',
    ...codeBlock((EXAMPLES[name] ?? []).map((example) => `pact-journal ${example}`)),
    ...(rows.length > 0 ? ['| option | meaning |', '| --- | --- |', ...rows, ''] : []),
  ];
}

/** Keeps the website from reading `<name>` as HTML and `{{name}}` as a template. */
function escaped(text) {
  return text.replaceAll('<', '&lt;').replaceAll('{{', '&#123;&#123;');
}

const intro = 'The help of `pact-journal` also shows the options that all commands have.';
const lines = [
  '# All commands',
  '',
  intro,
  '',
  ...program.commands.flatMap((one) => linesOf(one, [one.name()])),
];
process.stdout.write(lines.join('\n'), () => process.exit(0));
