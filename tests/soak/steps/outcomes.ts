/** Checks that the views of whole changes reveal neither secrets nor the changes of other virtual clusters. */
import { demand } from '../promises/ledger.ts';
import type { Entry } from '../promises/model.ts';
import { tagOf } from '../promises/observe.ts';
import { checkPublic } from '../promises/secrecy.ts';
import { sendGrpc, type Message } from './grpc.ts';
import type { Run } from './step.ts';

const DENIED = 7;
const UNIMPLEMENTED = 12;

function isOnlyForW({ change, scope }: Entry): boolean {
  const parts = change?.values ?? [{ scope }];
  return (
    (change === undefined || change.groups.length + change.moves.length === 0) &&
    parts.length > 0 &&
    parts.every((part) => part.scope !== 'Global' && part.scope.VCluster === 'w')
  );
}

/** Reads the views as an administrator, and as the viewer of `v`. The message of each change is unique. */
export async function checkOutcomes(run: Run): Promise<void> {
  const { ledger, site } = run;
  if (site.running.length === 0) return;
  const { entries, failed } = ledger.model;
  const foreign = entries.filter((entry) => tagOf(entry) !== undefined && isOnlyForW(entry));
  const shared = new Set(entries.filter((entry) => !isOnlyForW(entry)).map(tagOf));
  const hidden = new Set(foreign.map(tagOf).filter((tag) => !shared.has(tag)));
  const samples = new Set([
    ...failed.slice(-2),
    ...[foreign, entries.filter(({ rollout }) => rollout?.step === 'complete')].flatMap((list) =>
      list.slice(-2).map(({ sequence }) => sequence),
    ),
  ]);
  const lines = ['status', 'log --changes -n 50', ...Array.from(samples, (at) => `show ${at}`)];
  const calls: readonly (readonly [string, Message])[] = [
    ['RolloutService/GetOverview', {}],
    ['ChangeService/ListWrites', {}],
    ['ConfigService/ListEntries', {}],
    ['ConfigService/ListEntries', { 1: { 2: 'v' } }],
    ...Array.from(samples, (at) => ['ConfigService/GetEntry', { 1: at }] as const),
  ];
  for (const person of ['ann', 'vera']) {
    const check = (view: string, answer: string | Buffer, isServed: boolean): void => {
      checkPublic(ledger, `a view of changes: ${view}`, answer);
      const leaked = String(answer)
        .match(/step-\d+(?:\.\d+)?/gu)
        ?.find((tag) => person === 'vera' && hidden.has(tag));
      demand(
        leaked === undefined,
        `a view has a change of another virtual cluster: ${view}: ${leaked ?? ''}`,
      );
      if (isServed) ledger.count('views of changes');
    };
    for (const line of [...lines, 'log --changes -n 50 --json']) {
      const { code, output } = await site.run(line.split(' '), person);
      check(line, output, code === 0);
    }
    for (const [method, message] of calls) {
      const headers = { authorization: `Bearer ${site.token(person)}` };
      const { body, reason, status } = await sendGrpc(run, `journal.${method}`, message, { headers });
      demand(status !== UNIMPLEMENTED || site.beganWithLastRelease, `a method is missing: ${method}`);
      check(method, Buffer.concat([body, Buffer.from(reason)]), status === 0);
      if (person !== 'vera' || !method.endsWith('/ListWrites')) continue;
      demand(status !== 0 && body.length === 0, `a viewer gets the writes of all scopes: ${status}`);
      if (status === DENIED) ledger.count('refused lists of writes');
    }
  }
}
