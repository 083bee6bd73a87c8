/** `pact-journal config check`: prints the configuration of a server and the source of each value. */
import type { Command } from 'commander';
import {
  type CliContext,
  CliError,
  printTable,
  type Cell,
} from '@pact-journal/journal-cli/internal/commands';
import {
  addSettingFlags,
  configSources,
  loadConfig,
  settingsReference,
  type EffectiveSetting,
} from '../../../config/index.ts';
import type { Finding } from '../../doctor/finding.ts';
import { listedVotersWarnings } from '../../listed-voters.ts';
import { asUsageError, serverFailure } from '../../server-errors.ts';

export function register(program: Command, context: CliContext): void {
  const config = program
    .command('config')
    .description("check a server's configuration without starting the server");
  config
    .command('reference')
    .description('print all settings as Markdown')
    .action(() => {
      context.out.raw(settingsReference());
    });
  const check = config
    .command('check')
    .description(
      'read the file, the PACT_JOURNAL_* variables, the flags and the certificates like `serve`, try the OpenID provider, ' +
        'the backup store, Loki and the collector of traces, and print the result',
    )
    .option(
      '--settings-only',
      'do not check the certificates, other files and the services that the settings name; use this on another machine',
    );
  addSettingFlags(check).action(async (options: Readonly<Record<string, unknown>>) => {
    const sources = configSources(options, context.env);
    const { config: loaded, settings } = await loadConfig(sources).catch(asUsageError(context));
    const { checkBackupUrl, checkServices } = await import('../../doctor/services.ts');
    let findings = checkBackupUrl(loaded);
    if (options['settingsOnly'] !== true) {
      const { Materials } = await import('@pact-journal/journal-auth/internal/tls');
      (await Materials.load({ config: loaded, onFailure: () => undefined }).catch(serverFailure)).close();
      const { checkCertificates } = await import('../../doctor/machine.ts');
      findings = [...(await checkCertificates(loaded)), ...(await checkServices(loaded))];
    }
    if (findings.some(({ status }) => status === 'problem')) report(findings, context);
    if (context.globals.json) context.out.json(Object.fromEntries(settings.map(described)));
    else
      printTable(
        context.out,
        ['KEY', 'VALUE', 'FROM'],
        settings.map((item) => row(item, context)),
      );
    // The table is longer than a screen, so the warnings follow it.
    report(findings, context);
    for (const warning of listedVotersWarnings(loaded)) context.out.warn(warning);
    if (hasOnlyDefaults(sources))
      context.out.warn('these are only the defaults: for the service, pass --config /etc/pact/journal.toml');
    if (!context.globals.json) context.out.note('the configuration is valid');
  });
}

function hasOnlyDefaults({ file, flags, environment }: ReturnType<typeof configSources>): boolean {
  const hasVariable = Object.keys(environment).some((name) => name.startsWith('PACT_JOURNAL_'));
  return file === undefined && Object.keys(flags).length === 0 && !hasVariable;
}

/** Prints the warnings. Throws if there is a problem. */
function report(findings: readonly Finding[], { out }: CliContext): void {
  for (const { message, status } of findings) if (status === 'warning') out.warn(message);
  const problems = findings.filter(({ status }) => status === 'problem').map(({ message }) => message);
  for (const message of problems.slice(0, -1)) out.failure(message);
  const last = problems.at(-1);
  if (last !== undefined) throw new CliError('refused', last);
}

interface DescribedSetting {
  readonly value: unknown;
  readonly origin: string;
  readonly variable: string;
  readonly flag: string;
}

function described(item: EffectiveSetting): readonly [string, DescribedSetting] {
  const { row } = item;
  return [
    row.key,
    {
      value: row.setting.type.format(item.value),
      origin: item.origin,
      variable: row.variable,
      flag: `--${row.flag}`,
    },
  ];
}

function row(item: EffectiveSetting, { out: { colors } }: CliContext): readonly Cell[] {
  const value = item.row.setting.type.format(item.value);
  const texts = (Array.isArray(value) ? value : [value]).map(String).filter((text) => text !== '');
  const shown = texts.length === 0 ? ['-'] : texts;
  return [item.row.key, item.origin === 'default' ? shown.map(colors.dim) : shown, colors.dim(item.origin)];
}
