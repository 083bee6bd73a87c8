/**
 * `lint-tarballs.ts FILE...`: checks npm tarballs with publint and "Are the types wrong?", and prints their findings.
 * It calls their libraries, because starting two programs per tarball takes longer than the checks.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename } from 'node:path';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';

interface TypesChecker {
  createPackageFromTarballData(tarball: Uint8Array): unknown;
  checkPackage(unpacked: unknown): Promise<{
    readonly packageName: string;
    /** Is missing if the package has no types. */
    readonly problems?: readonly { readonly resolutionKind?: string }[];
  }>;
}

const ESM_ONLY = ['@pact-journal/journal-cli'];

// This is the version that `attw FILE` uses, which explains a finding in more detail.
const requireFromCli = createRequire(import.meta.resolve('@arethetypeswrong/cli/internal/getExitCode'));
const attw = requireFromCli('@arethetypeswrong/core') as TypesChecker;

for (const file of process.argv.slice(2)) {
  const tarball = new Uint8Array(readFileSync(file));
  for (const finding of [...(await lintManifest(tarball.buffer)), ...(await lintTypes(tarball))]) {
    console.error(`${basename(file)}: ${finding}`);
    process.exitCode = 1;
  }
}

async function lintManifest(tarball: ArrayBuffer): Promise<string[]> {
  const { messages, pkg } = await publint({ pack: { tarball }, level: 'warning', strict: true });
  return messages.map((message) => `publint: ${formatMessage(message, pkg) ?? message.code}`);
}

async function lintTypes(tarball: Uint8Array): Promise<string[]> {
  const { packageName, problems } = await attw.checkPackage(attw.createPackageFromTarballData(tarball));
  if (problems === undefined) return ['attw: the package has no types'];
  const unsupported = ESM_ONLY.includes(packageName) ? ['node10', 'node16-cjs'] : ['node10'];
  return problems
    .filter(({ resolutionKind = '' }) => !unsupported.includes(resolutionKind))
    .map((problem) => `attw: ${JSON.stringify(problem)}`);
}
