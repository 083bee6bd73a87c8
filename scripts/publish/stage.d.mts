export const PUBLISHED: readonly string[];
export function stagePackages(directory: string, options: { readonly raisesVersion: boolean }): void;
