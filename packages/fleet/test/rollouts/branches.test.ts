import { expect, test } from 'vitest';
import { branchesOf } from '../../src/rollouts/slurm/branches.ts';

const NODES: readonly (readonly [readonly string[], Record<string, string>])[] = [
  [['n1', 'rack1'], { id: '1', facts: '{"gpus":0,"memory_mib":100}' }],
  [['n2', 'rack2'], { id: '2', facts: '{"gpus":0,"memory_mib":101}' }],
  [['n3', 'rack2', 'gpu'], { id: '3', clean: 'true', facts: '{"gpus":4,"memory_mib":102}' }],
];

test.each([
  ['echo {{ node.name }} {{ variables.id }}', 1],
  ['{% assign all = nodes | group_by: "variables.id" %}{% if n.variables.id %}', 1],
  ['{% if variables.clean %}', 2],
  ['cd {{ variables.clean }} {{ variables.facts.memory_mib }}', 2],
  ['{% if variables.facts.gpus > 0 %}', 2],
  ['{% if node.groups contains "gpu" %}', 2],
  ['{% if groups.gpu contains node.name %}{% elsif node.name == "n1" %}', 3],
])('the nodes take these branches of %s: %d', (template, count) => {
  const branches = NODES.map(([names, variables]) =>
    JSON.stringify(
      branchesOf(template, {
        names,
        variable: (name) => variables[name] ?? '',
        isOwn: (name) => name !== 'clean',
      }),
    ),
  );
  expect(new Set(branches).size).toBe(count);
});
