/** Runs commands as different users of a secured server. */
import type { JWTPayload } from 'jose';
import { expect } from 'vitest';
import { runHere, type CliResult } from './run-cli.ts';
import type { SecuredCluster } from './secured-cluster.ts';

export class People {
  readonly #cluster: SecuredCluster;
  readonly #tokens: ReadonlyMap<string, string>;

  private constructor(cluster: SecuredCluster, tokens: ReadonlyMap<string, string>) {
    this.#cluster = cluster;
    this.#tokens = tokens;
  }

  /** Issues a token for each person, with these roles. Programs have more claims. */
  static async of(
    cluster: SecuredCluster,
    roles: Readonly<Record<string, readonly string[]>>,
    programs: Readonly<Record<string, JWTPayload>> = {},
  ): Promise<People> {
    const people = Object.entries(roles).map(([subject, pact_role]) => [subject, { pact_role }] as const);
    const tokens = [...people, ...Object.entries(programs)].map(
      async ([subject, claims]) => [subject, await cluster.provider.token(claims, { subject })] as const,
    );
    return new People(cluster, new Map(await Promise.all(tokens)));
  }

  /** Runs a command as this person. */
  as(who: string, ...args: readonly string[]): Promise<CliResult> {
    const token = this.#tokens.get(who) ?? '';
    const ca = this.#cluster.file('server-ca.pem');
    return runHere([...args, '--endpoint', this.#cluster.only.grpc, '--ca', ca, '--token', token]);
  }

  /** Returns the output of a command that must succeed. */
  async done(who: string, ...args: readonly string[]): Promise<string> {
    const result = await this.as(who, ...args);
    expect(result, args.join(' ')).toMatchObject({ code: 0, stderr: '' });
    return result.stdout;
  }

  /** Returns the error of a command that the server must refuse. */
  async refused(who: string, ...args: readonly string[]): Promise<string> {
    const result = await this.as(who, ...args);
    expect(result, args.join(' ')).toMatchObject({ code: 4, stdout: '' });
    return result.stderr;
  }
}
