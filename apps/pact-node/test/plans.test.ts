import { expect, it } from 'vitest';
import { dnf } from '../src/kinds/packages/dnf.ts';
import { changesOfApt, changesOfDnf, changesOfZypper } from '../src/kinds/packages/plans.ts';
import { modelHost } from './model-host.ts';

const SUMMARY = '0 upgraded, 1 newly installed, 1 to remove and 0 not upgraded.\n';
const INSTALL = 'Inst rival (1-1 localhost [all])\nConf rival (1-1 localhost [all])\n';

it('a purge in the plan of apt is a removal', () => {
  expect(Object.fromEntries(changesOfApt(`${SUMMARY}Purg sudo [1.9]\n${INSTALL}`))).toEqual({
    sudo: '-',
    rival: '1-1',
  });
});

it.each([
  ['an unknown step', `${SUMMARY}Remv a [1]\nDrop sudo [1.9]\n`],
  ['fewer removals than its summary', SUMMARY + INSTALL],
  [
    'another language',
    `0 aktualisiert, 1 neu installiert, 1 zu entfernen und 0 nicht aktualisiert.\n${INSTALL}`,
  ],
])('a plan of apt with %s is refused', (_, output) => {
  expect(() => changesOfApt(output)).toThrow('cannot understand the plan of apt');
});

it.each([
  ['an unknown step', '---> Package sudo.x86_64 1.9-1 will be dropped\n'],
  ['fewer removals than its summary', '---> Package a.noarch 1-1 will be erased\nRemove  2 Packages\n'],
])('a plan of dnf with %s is refused', (_, output) => {
  expect(() => changesOfDnf(output)).toThrow('cannot understand the plan of dnf');
});

it('a plan of zypper with an unknown or a missing step is refused', () => {
  const plan = (count: number, action: string) =>
    `<install-summary download-size="0" packages-to-change="${String(count)}">
    <${action}><solvable type="package" name="sudo" edition="1-1" arch="x86_64"/></${action}></install-summary>`;
  expect(Object.fromEntries(changesOfZypper(plan(1, 'to-remove')))).toEqual({ 'sudo.x86_64': '-' });
  for (const xml of [plan(1, 'to-purge'), plan(2, 'to-remove'), '<stream/>'])
    expect(() => changesOfZypper(xml)).toThrow('cannot understand the plan of zypper');
});

it.each(['exclude', 'modular'])('dnf names the %s filter that hides a declared version', async (filter) => {
  const cause = `All matches were filtered out by ${filter} filtering for argument: kernel-1-1`;
  const output = `Excludes in dnf.conf: kernel*\n${cause}\nError: Unable to find a match: kernel-1-1\n`;
  const host = modelHost({ '/run/pact-node/lock': '' }, () => output);
  const plan = dnf.plan(
    { ...host, programs: { ...host.programs, has: () => true } },
    new Map([['kernel', '1-1']]),
    new Map(),
  );
  await expect(plan).rejects.toMatchObject({
    message: expect.stringContaining(cause) as unknown,
    problems: expect.arrayContaining([cause]) as unknown,
  });
});
