/** DHCP has offered another address than the declared one. The kernel of the member counts the connections. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MAIN } from '../../../../../tests/launcher/program.ts';
import { PACT_NODE, run } from '../../../../../tests/system/node/image.ts';

it('a node fetches on the connection from its borrowed address, and then returns the address', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-borrow-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const namespaces = ['--net', '--mount-proc', '--pid', '--kill-child'];
  const script = join(import.meta.dirname, 'borrowed-address.sh');
  const { code, output } = await run('unshare', [
    ...namespaces,
    'bash',
    script,
    folder,
    process.execPath,
    PACT_NODE,
    MAIN,
  ]);
  expect(code, output).toBe(0);
  expect(output).toContain('enrolled as n1');
  expect(output).toContain('connections: 2\naddresses: 10.99.9.200/24\n');
  expect(output).toContain('with a network manager: 10.99.9.200/24 10.99.9.5/24\n');
}, 240_000);
