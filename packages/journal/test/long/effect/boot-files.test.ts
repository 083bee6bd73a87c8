/** For random changes, the effect equals the difference between what the nodes really get before and after. */
import { gunzipSync } from 'node:zlib';
import { BootFiles, VERSION_PATH } from '@pact-journal/boot-files';
import { buildBundle } from '@pact-journal/boot-files/internal/plans';
import { unitOf } from '@pact-journal/boot-files/internal/translation';
import type { Effect, Hosts } from '@pact-journal/journal-state/internal/effect';
import { parseHostList } from '@pact-journal/site-config/internal/host-list';
import { applyPatch } from 'diff';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { untar } from '../../../../boot-files/test/untar.ts';
import { NODES, proposedBy, randomCommand, SECRET, type Pick } from '../../effect/random-changes.ts';
import { Site } from '../../effect/site.ts';

interface Booted {
  /** The archive. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The manifest of `pact-node`, by type and first argument. */
  readonly manifest: ReadonlyMap<
    string,
    { readonly type: string; readonly name: string; readonly jobs: string; readonly args: readonly string[] }
  >;
}

async function boot(site: Site, id: string): Promise<Booted> {
  const boots = new BootFiles({ view: () => site.journal });
  const bundle = untar(gunzipSync(Buffer.concat(await buildBundle(await boots.bundle(id).plan()).read(''))));
  const lines = [...bundle]
    .flatMap(([path, content]) =>
      path.startsWith('/parts/') ? [...untar(content)] : [[path, content] as const],
    )
    .filter(([path]) => path.startsWith('/lists/'))
    .flatMap(([, content]) => content.toString().split('\n').filter(Boolean))
    .map((line) => line.split('\u001F'));
  return {
    files: untar(Buffer.concat(await boots.archive(id).read('tar'))),
    manifest: new Map(
      lines.map(([id = '', type = '', name = '', jobs = '', ...args]) => [id, { type, name, jobs, args }]),
    ),
  };
}

const has = ({ nodes: list }: Hosts, id: string): boolean =>
  list !== '' && parseHostList('nodes', list).includes(id);

function compare(effect: Effect, id: string, before: Booted, after: Booted): number {
  const items = effect.parts
    .filter((part) => has(part, id))
    .flatMap((part) => part.items)
    .filter((item) => item.same_value !== true);
  const shown = new Map(
    items.map((item) => [`${item.kind} ${item.kind === 'services' ? unitOf(item.key) : item.key}`, item]),
  );
  expect(shown.size, 'each key appears once').toBe(items.length);
  expect(has(effect, id)).toBe(items.length > 0);

  const differing = new Set<string>();
  const actions = new Set<string>();
  const omitted = new Set(
    [...after.manifest.values()].filter(({ type }) => type === 'omitted').map(({ name }) => name),
  );
  for (const key of new Set([...before.manifest.keys(), ...after.manifest.keys()])) {
    const [old, now] = [before.manifest.get(key), after.manifest.get(key)];
    const { type = '', name = '', jobs = '', args = [] } = now ?? old ?? {};
    if (name === '' || type === 'omitted' || old?.args.join() === now?.args.join()) continue;
    differing.add(name);
    if (type === 'sysctl')
      expect([shown.get(name)?.previous, shown.get(name)?.value]).toEqual([
        old?.args[1] ?? null,
        now?.args[1] ?? null,
      ]);
    if (
      type === 'unit' &&
      now !== undefined &&
      (old === undefined || [old, now].some((each) => each.args[1] === 'enabled'))
    )
      actions.add(`${args[1] === 'enabled' ? 'start' : 'stop'} ${String(args[0])}`);
    if (omitted.has(name)) {
      if (type === 'interface') actions.add(`reboot ${name}`);
      continue;
    }
    if (/^(?:interface|hostname|cmdline)$/u.test(type) || (type === 'mount' && old && now))
      actions.add(`reboot ${name}`);
    for (const job of jobs.split(' ')) if (/^re/u.test(job)) actions.add(job.replace('/', ' '));
  }
  for (const name of differing) expect([...shown.keys()], id).toContain(name);
  const announced = effect.actions
    .filter((each) => has(each, id))
    .map(({ action, name }) => `${action} ${name}`);
  expect(announced.toSorted(), JSON.stringify([id, items])).toEqual([...actions].sort());

  for (const [name, { kind, key, diff, note, left_out, value, previous, spec, previous_spec }] of shown) {
    const isDeclaredAnew = JSON.stringify([value, spec]) !== JSON.stringify([previous, previous_spec]);
    if (!isDeclaredAnew && left_out === undefined) expect([...differing], id).toContain(name);
    if (kind !== 'files' || key === VERSION_PATH) continue;
    const [old = '', now = ''] = [before, after].map(({ files }) => files.get(key)?.toString());
    if (left_out !== undefined) expect(now).toBe('');
    else if (note !== undefined) expect(note).toContain('secret');
    else if (diff?.[0]?.startsWith('@') === false) {
      const signed = (sign: string): readonly string[] =>
        diff.filter((line) => line.startsWith(sign)).map((line) => line.slice(1));
      const sorted = (text: string, more: readonly string[]): readonly string[] =>
        [...text.split('\n').filter(Boolean), ...more].sort();
      expect(sorted(old, signed('+'))).toEqual(sorted(now, signed('-')));
    } else
      expect(diff === undefined ? old : applyPatch(old, `${diff.join('\n')}\n`), `${id} ${key}`).toBe(now);
  }
  return differing.size;
}

test('the effect of a random change equals the difference between the boot files, before and after its commit', async () => {
  let differences = 0;
  await fc.assert(
    fc.asyncProperty(fc.infiniteStream(fc.noBias(fc.nat())), async (numbers) => {
      const pick: Pick = (...values) => values[(numbers.next().value as number) % values.length] as never;
      const site = new Site();
      for (const id of NODES) site.move(id, id === 'n4' ? 'b' : 'a');
      const effects = new Map<number, Effect>();
      let before = await Promise.all(NODES.map((id) => boot(site, id)));
      for (let step = 0; step < 25; step += 1) {
        const command = randomCommand(site, pick);
        if (site.journal.check(command) !== undefined) continue;
        const effect = site.proposed(proposedBy(command));
        effects.set(site.journal.entryCount, effect);
        expect(site.try(command).result.type).toBe('EntryAppended');
        const after = await Promise.all(NODES.map((id) => boot(site, id)));
        for (const [at, id] of NODES.entries())
          differences += compare(effect, id, before[at] as Booted, after[at] as Booted);
        expect(JSON.stringify(effect)).not.toContain(SECRET);
        before = after;
      }
      // A stored entry shows what its preview showed, whatever has happened since.
      for (const [sequence, effect] of effects) expect(site.stored(sequence)).toEqual(effect);
    }),
    { numRuns: 8 },
  );
  expect(differences).toBeGreaterThan(200);
});
