import { expect, it } from 'vitest';
import { STAGES } from '../src/kinds/kind.ts';
import { PATH_RULES } from '../src/kinds/paths/rules.ts';
import type { Scene } from '../src/scene.ts';
import { bundleOf, file } from './engine/changes.ts';

it.each([
  ['/etc/needrestart/conf.d/site.conf', true],
  ['/etc/dnf/plugins/needs-restarting.d/site.conf', true],
  ['/etc/sysconfig/services', true],
  ['/etc/motd', false],
])('%s is written before the updates that arrive with it: %s', (path, isFirst) => {
  const bundle = bundleOf(1, [file('/etc/pact/updates', ''), file(path, '')]);
  const scene = { bundle, host: { isBooting: false } } as Scene;
  const items = bundle.items.filter(({ key }) => key === path);
  expect(items.map((item) => PATH_RULES.stageOf(item, scene) < STAGES.packages)).toEqual([isFirst]);
});
