/** Completes a bundle with the items that follow from the declared ones on this node. */
import type { Bundle } from '../bundle/bundle.ts';
import { withAccounts } from '../kinds/accounts/expand.ts';
import { withCommands } from '../kinds/commands/declared.ts';
import { withEffects } from '../kinds/commands/effects.ts';
import { withResolver } from '../kinds/network/resolver.ts';
import { withPackages } from '../kinds/packages/package.ts';
import { withSysctlsOfFiles } from '../kinds/sysctl-files.ts';
import { isPath } from '../kinds/table.ts';
import { withRecording } from '../sessions/items.ts';
import type { NodeRecords } from '../state/records.ts';
import type { Host } from '../system/host.ts';

export async function derive(host: Host, declared: Bundle, state: NodeRecords): Promise<Bundle> {
  let bundle = withEffects(withCommands(await withRecording(host, declared, state), isPath));
  bundle = withSysctlsOfFiles(withResolver(host, bundle, state));
  return withPackages(host, withAccounts(host, bundle, state), state);
}
