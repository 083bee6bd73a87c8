import type { SpawnOptions, SpawnSyncOptions } from 'node:child_process';

export const root: string;
export function fail(message: string, code?: number): never;
export function capture(
  name: string,
  args: readonly string[],
  options?: SpawnSyncOptions,
): { readonly code: number; readonly stdout: string; readonly output: string };
export function command(name: string, args: readonly string[], options?: SpawnSyncOptions): string;
export function run(name: string, args: readonly string[], options?: SpawnOptions): Promise<number>;
export function workspaceEnv(extra?: NodeJS.ProcessEnv): NodeJS.ProcessEnv;
export function scriptArgs(): string[];
export function quoted(path: string): string;
export function pinnedNode(): string;
export function sourceArgs(entry: string, ...args: readonly string[]): string[];
