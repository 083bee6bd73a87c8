/** Gives each test of a file a node with an image, in a virtual cluster of the same name. */
import { afterAll, beforeAll, beforeEach, expect } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from './image.ts';

export function declaring(tests = 30) {
  const unused = Array.from({ length: tests }, (_, at) => `n${String(at)}`);
  let [cluster, name, image] = [] as unknown as [SecuredCluster, string, Image];
  const pact = (...args: string[]) => admin(cluster, ...args);
  const ends = async (command: string, code: number) => {
    const result = await image.run(command);
    expect(result.code, result.output).toBe(code);
    return result.output;
  };
  const commit = async (values: object, scope = `--vcluster=${name}`) => {
    image.put('/run/values.json', JSON.stringify(values));
    const output = await pact('commit', '-f', image.at('/run/values.json'), scope);
    const before = Number(/committed (\d+)/u.exec(output)?.[1]) - 1;
    return async () => {
      await pact('rollback', scope, '--to', String(before));
      await ends('apply', 0);
    };
  };

  beforeAll(async () => {
    cluster = await SecuredCluster.start({ computeNodes: [...unused] });
  }, 90_000);
  afterAll(() => cluster.stop());
  beforeEach(async () => {
    name = unused.shift() ?? '';
    await pact('node', 'assign', name, name, '--create');
    image = new Image(cluster, name);
    await commit({ files: { '/etc/motd': { content: name } } });
  });

  return {
    pact,
    /** Like `pact`, for a command that can fail. */
    attempt: (...args: string[]) => runHere(['--endpoint', cluster.localSocket(1), ...args]),
    /** Runs a command of pact-node that must end with this status. */
    ends,
    /** Returns a function that rolls the commit back, and applies that. */
    commit,
    /** Like `commit`, and applies it. */
    applies: async (values: object, scope?: string) => {
      const undo = await commit(values, scope);
      await ends('apply', 0);
      return undo;
    },
    name: () => name,
    image: () => image,
  };
}
