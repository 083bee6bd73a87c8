/** Generates docs/reference/settings.md from the table of settings. */
import { settingRows, type SettingRow } from './settings.ts';

const INTRODUCTION = `# Settings of \`pact-journal serve\`

Each setting has a key in the TOML file, a variable and a flag. A flag replaces the variable, and a variable replaces the
value in the file. \`--config FILE\` or \`PACT_JOURNAL_CONFIG\` names the file. \`pact-journal config check\` prints each value
and its source. An unknown key or variable is an error.

| type | examples |
|---|---|
| duration | \`500ms\`, \`10s\`, \`5m\`, \`2h\`, \`1d\` |
| size | \`64KiB\`, \`16MiB\`, \`1GiB\` |
| address | \`10.0.0.1:9443\`, \`[::1]:9443\` |
| member | \`ID=RAFT,GRPC[,METRICS][,learner]\`, or a \`[[cluster.members]]\` table with these names |
| list | repeat the flag; separate the values of the variable with \`;\` |
`;

/** Returns Markdown with one table per section. */
export function settingsReference(): string {
  const sections = [...new Set(settingRows.map((row) => row.section))];
  const tables = sections.map((section) => {
    const rows = settingRows.filter((row) => row.section === section).map(tableRow);
    return [
      `## [${section}]`,
      '',
      '| key | default | meaning | variable | flag |',
      '|---|---|---|---|---|',
      ...rows,
      '',
    ].join('\n');
  });
  return [INTRODUCTION, ...tables].join('\n');
}

function tableRow({ key, variable, flag, setting }: SettingRow): string {
  const value = setting.type.format(setting.fallback);
  const shown = Array.isArray(value) ? value.join(', ') : String(value);
  const cells = [
    code(key.slice(key.indexOf('.') + 1)),
    shown === '' ? '' : code(shown),
    setting.description,
    code(variable),
    code(`--${flag}`),
  ];
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}

const code = (text: string): string => `\`${text}\``;
