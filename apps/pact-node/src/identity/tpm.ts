/** The key of this node in its TPM 2.0. The TPM derives it from its endorsement seed, so nothing is stored. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { messageOf } from '../messages.ts';
import type { Host } from '../system/host.ts';
import { mustRun } from '../system/programs.ts';

const hasOwnTransport = (): boolean => (process.env['TPM2TOOLS_TCTI'] ?? '') !== '';

export const hasTpm = (host: Host): boolean =>
  host.programs.has('tpm2_sign') && (hasOwnTransport() || existsSync(`${host.root}/dev/tpmrm0`));

async function runTpm(
  host: Host,
  program: string,
  options: Readonly<Record<string, string>>,
  ...files: readonly string[]
): Promise<void> {
  const args = Object.entries(options).flat();
  await mustRun(host, program, [...args, ...files]).catch((cause: unknown) => {
    throw new Error(`cannot use the TPM: ${program} failed: ${messageOf(cause)}`, { cause });
  });
  // Without the resource manager of the kernel, each program leaves its objects in the TPM.
  if (hasOwnTransport()) await host.programs.run('tpm2_flushcontext', ['--transient-object']);
}

/** Returns the public key in base64. The caller holds the lock of the identity until `closeTpmKey`. */
export async function openTpmKey(host: Host): Promise<string> {
  const { run } = host;
  const [context, output] = [`${run}/tpm/context`, `${run}/tpm/key`];
  mkdirSync(`${run}/tpm`, { recursive: true });
  await runTpm(host, 'tpm2_createprimary', {
    '--hierarchy': 'e',
    '--key-algorithm': 'ecc256:ecdsa-sha256',
    '--key-context': context,
    '--attributes': 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda|sign',
  });
  await runTpm(host, 'tpm2_readpublic', {
    '--object-context': context,
    '--format': 'der',
    '--output': output,
  });
  return readFileSync(output, 'base64');
}

/** Returns the signature in base64. */
export async function signWithTpm(host: Host, text: string): Promise<string> {
  const { run } = host;
  const [challenge, signature] = [`${run}/tpm/challenge`, `${run}/tpm/signature`];
  writeFileSync(challenge, text);
  const options = {
    '--key-context': `${run}/tpm/context`,
    '--hash-algorithm': 'sha256',
    '--format': 'plain',
    '--signature': signature,
  };
  await runTpm(host, 'tpm2_sign', options, challenge);
  return readFileSync(signature, 'base64');
}

export function closeTpmKey({ run }: Host): void {
  rmSync(`${run}/tpm`, { recursive: true, force: true });
}
