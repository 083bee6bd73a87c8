/** `pact-journal init`: writes a complete example of a site. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { CliContext } from '../../context.ts';
import { makeEmptyFolder } from '../../site/write-folder.ts';

const MUNGE_KEY_SIZE_BYTES = 128;
const P256_POINT_BYTES = 65;

/** The build copies the example next to the built files. */
function examplePath(): string {
  const built = join(import.meta.dirname, 'slurm-site');
  return existsSync(built) ? built : join(import.meta.dirname, '../../../../../apps/examples/slurm-site');
}

/** Returns a private key and its line for `authorized_keys`. OpenSSH reads an ECDSA key in PEM, so `init` needs no ssh-keygen. */
function newSshKey(): { readonly secret: string | Buffer; readonly line: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const type = 'ecdsa-sha2-nistp256';
  const point = publicKey.export({ format: 'der', type: 'spki' }).subarray(-P256_POINT_BYTES);
  const fields = [Buffer.from(type), Buffer.from('nistp256'), point].flatMap((field) => [
    Buffer.of(0, 0, 0, field.length),
    field,
  ]);
  return {
    secret: privateKey.export({ format: 'pem', type: 'sec1' }),
    line: `restrict,pty ${type} ${Buffer.concat(fields).toString('base64')} pact-test\n`,
  };
}

async function writeSecret(path: string, content: string | Buffer): Promise<void> {
  await chmod(path, 0o600);
  await writeFile(path, content);
}

export function register(program: Command, { globals, out }: CliContext): void {
  program
    .command('init')
    .description('Write a complete, commented site for a Slurm cluster to start from, with new keys.')
    .argument('[folder]', 'a new or empty directory', 'site')
    .action(async (folder: string) => {
      await makeEmptyFolder(folder);
      await cp(examplePath(), folder, { recursive: true });
      const { secret, line } = newSshKey();
      await writeSecret(join(folder, 'secrets', 'munge.key'), randomBytes(MUNGE_KEY_SIZE_BYTES));
      await writeSecret(join(folder, 'secrets', 'test-account.key'), secret);
      await writeFile(join(folder, 'files', 'test-account.pub'), line);
      await writeFile(join(folder, '.gitignore'), '/secrets/\n');
      if (globals.json) out.json({ folder });
      else
        out.line(`wrote ${join(folder, 'site.toml')}: adapt it, and then run "pact-journal check ${folder}"`);
    });
}
