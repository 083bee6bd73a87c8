export function writeTree(tree: string): void;
